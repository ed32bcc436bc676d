"""Claims tasks, and reports their ends."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import itertools
import logging
import os
import re
import signal
import socket
import sys
import threading
import time
import traceback
import weakref
from typing import Any, Callable, Iterable, Iterator, TypeVar

from ._background import _running_loop, _start_thread
from ._claims import _Claims
from ._client import AsyncClient, Client
from ._entries import _EntryKind
from ._errors import MeshError, PermanentFailure, _log
from ._handlers import _Handler
from ._kinds import _BUILT_IN_KINDS, Kind, _handled_kinds
from ._leases import _LeaseKeeper
from ._old_releases import _Feature
from ._reports import _Reports
from ._routes import _path
from ._run import _Run
from ._task_calls import _own_worker, _OwnWorker
from ._transport import _Call
from ._values import Json, Seconds, _duration_text, _seconds

_Function = TypeVar("_Function", bound=Callable[..., Any])

_workers: weakref.WeakSet[Worker] = weakref.WeakSet()


def _leave_workers_to_parent() -> None:
    """Lets go of all running workers after a fork. Takes no lock, and sends nothing."""
    for worker in list(_workers):
        worker._keeper.leave_to_parent()
        worker._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_workers_to_parent)


class Worker:
    """Claims tasks, and runs up to `concurrency` handlers at a time.

    Async handlers and steps run on the loop of `async with worker` or serve(), or else on one in the background.

    name: shown with its tasks; by default that of the token, or else the host and the process id
    lease: 1 second to 1 hour; so long after the worker has died, others get its tasks
    grace: how long stop() waits for running handlers
    lease_process: whether a child process renews the leases while a call holds the interpreter's lock
    sticky_cancel: the default for all handlers, see handle()
    """

    _MAX_SPARE_SLOTS = 256

    def __init__(self, client: Client | AsyncClient | None = None, *, name: str | None = None,
                 concurrency: int = 8, capabilities: Iterable[str] = (), lease: Seconds = 15,
                 grace: Seconds = 30, lease_process: bool = True, sticky_cancel: bool = False) -> None:
        if isinstance(client, (str, list, tuple)):
            raise TypeError("a worker needs a client, and not its addresses; write mesh.Worker(mesh.Client(urls))")
        if concurrency < 1:
            raise ValueError(f"the concurrency is {concurrency}; choose 1 or more")
        self.client: Client = client._plain if isinstance(client, AsyncClient) else client or Client()
        self._name = name
        self._claim: Json = {"capabilities": list(capabilities), "lease": _duration_text(lease)}
        self._wants_lease_process = lease_process
        self._concurrency = concurrency
        self._lease = _seconds(lease)
        self._grace = _seconds(grace)
        self._sticky_cancel = sticky_cancel
        self._handlers: dict[str, _Handler] = {}
        self._reset()
        _workers.add(self)

    def _reset(self) -> None:
        """Makes this a worker that has not started, which it also is in a forked process."""
        self._keeper = _LeaseKeeper(self.client, self._lease, self._wants_lease_process)
        self._slots: set[threading.Thread] = set()
        self._runs: dict[threading.Thread, _Run] = {}
        self._stopping = threading.Event()
        self._stopped = threading.Event()
        self._claims = _Claims(self.client, self._concurrency, self._lease, self._stopping)
        self._reports = _Reports(self.client)
        self._lending = threading.Lock()
        self._lent_slots = self._spare_threads = 0
        self._declared: set[str] = set()
        self._loop: asyncio.AbstractEventLoop | None = None

    def handle(self, kind: Kind[Any, Any] | str, *,
               sticky_cancel: bool | None = None) -> Callable[[_Function], _Function]:
        """Registers the decorated function for a kind of tasks. What it returns is the result.

        A plain function gets a Task, and an async one an AsyncTask. A second parameter gets the payload,
        as the type that the Kind or else the annotation names.

        sticky_cancel: whether each new call outside uncancellable() raises Cancelled, and not only the first;
            true for a Kind
        """
        if not isinstance(kind, (Kind, str)):
            raise TypeError(f"the kind is {kind!r:.120}; write @worker.handle(\"name\"), or give it a mesh.Kind")
        name, typed = (kind.name, kind) if isinstance(kind, Kind) else (kind, None)
        if sticky_cancel is None and self._sticky_cancel:
            sticky_cancel = True

        def register(handler: _Function) -> _Function:
            if (self._slots and not self._stopped.is_set()) or name in self._handlers:
                raise ValueError(f"register one handler for kind '{name}', before the worker starts")
            self._handlers[name] = _Handler(handler, sticky_cancel, typed)
            _handled_kinds[name] = typed
            if name in _BUILT_IN_KINDS:
                _log.warning("'%s' is a built-in kind, so peers may run its tasks without your handler; choose"
                             " another name", name)
            return handler
        return register

    async def serve(self) -> None:
        """Works on this event loop until a cancel or stop(), or a SIGTERM that the program does not handle."""
        terminations: list[int] = []
        with contextlib.ExitStack() as undo:
            is_main = threading.current_thread() is threading.main_thread()
            if is_main and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
                signal.signal(signal.SIGTERM, lambda number, frame: terminations.append(number))
                undo.callback(signal.signal, signal.SIGTERM, signal.SIG_DFL)
            async with self:
                while not (terminations or self._stopping.is_set()):
                    await asyncio.sleep(0.1)

    def run(self) -> None:
        """Works until SIGTERM, Ctrl-C or stop(). Raises MeshError if the mesh refuses the worker."""
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, signal.default_int_handler)
        with self:
            with contextlib.suppress(KeyboardInterrupt):
                self._stopping.wait()
            if self._runs:
                _log.warning("the worker stops, and gives its running tasks up to %g s", self._grace)

    def start(self) -> Worker:
        """Works in the background until stop(), like `with worker:`. A worker that has stopped can start again."""
        return self._start(None)

    def _start(self, loop: asyncio.AbstractEventLoop | None) -> Worker:
        if self._slots and self._stopped.is_set():
            self._reset()
        if not self._handlers or self._slots or self._stopping.is_set():
            raise ValueError("start a worker after handle() has given it a handler, and again only after its stop")
        self._loop = loop
        name = self._name
        if name is None and not self.client._has_named_token:
            name = re.sub(r"[^A-Za-z0-9._-]", "-", f"{socket.gethostname()[:80]}-{os.getpid()}")
        self._keeper.start()
        for _ in range(self._concurrency):
            self._add_slot()
        self._claims.start({**self._claim, "worker": name, "kinds": list(self._handlers)})
        _start_thread("mesh-leases", functools.partial(self._keep_leases, self._stopped))
        return self

    def stop(self) -> None:
        """Claims nothing more, waits for the running handlers, and gives back what outlasts the grace.

        On the handlers' event loop, it only begins with that.
        """
        self._stopping.set()
        self._claims.interrupt()
        if (loop := _running_loop()) and (loop is self._loop or threading.current_thread().name == "mesh-loop"):
            _start_thread("mesh-stop", self.stop)
            return
        end = time.monotonic() + self._grace
        for thread in self._slots - {threading.current_thread()}:
            while thread.is_alive() and time.monotonic() < end:
                self._claims.interrupt()
                thread.join(0.05)
        self._stopped.set()
        self._keeper.stop("the worker has stopped")
        unfinished = [run for thread, run in list(self._runs.items())
                      if thread is not threading.current_thread() and not run.is_lost]
        for run in unfinished:
            _log.warning("task '%s' still runs, and is left to other workers", run.id)
            run.is_lost = True
        for run in unfinished:
            if not run.give_back():
                break  # the leases of the others end, too
        if self._claims.refusal:
            raise self._claims.refusal

    def __enter__(self) -> Worker:
        return self.start()

    def __exit__(self, *error: object) -> None:
        self.stop()

    async def __aenter__(self) -> Worker:
        return self._start(asyncio.get_running_loop())

    async def __aexit__(self, *error: object) -> None:
        self._stopping.set()
        await asyncio.to_thread(self.stop)

    def _add_slot(self) -> None:
        thread = threading.Thread(target=self._serve, name="mesh-worker", daemon=True)
        self._slots.add(thread)
        thread.start()

    def _serve(self) -> None:
        for claimed, asked_at in self._claims.tasks():
            run = _Run(self.client, claimed, self._keeper, asked_at)
            run.reports, run.loop = self._reports, self._loop
            _own_worker.set(_OwnWorker(self._handlers, functools.partial(self._lend_slot, run)))
            self._work_on(run)
            if threading.current_thread() not in self._slots:
                return
            self._claims.free()

    @contextlib.contextmanager
    def _lend_slot(self, run: _Run, awaited: Json) -> Iterator[None]:
        """Has one more slot while a run waits for a task of this worker."""
        key, claims = run.claimed.get("serialKey"), self._claims
        is_open = awaited["status"] in ("queued", "awarded", "running")
        needs_run = awaited["id"] == run.id or (is_open and key is not None and key == awaited.get("serialKey"))
        with self._lending:
            if needs_run or self._lent_slots == self._MAX_SPARE_SLOTS:
                raise PermanentFailure(f"a handler blocks on task '{awaited['id']}', which may need its slot or its"
                                       " key; start that task with child(), and wait with get()")
            if self._lent_slots == self._spare_threads:
                self._add_slot()
                self._spare_threads += 1
            self._lent_slots += 1
        claims.free()
        try:
            yield
        finally:
            claims.free(-1)
            with self._lending:
                self._lent_slots -= claims is self._claims  # the worker may have started again

    def _declare(self, kind: Kind[Any, Any]) -> None:
        """Tells the mesh the retention of a typed kind. After a passing failure, the next run tries again."""
        body = {} if kind.retention is None else {"retention": _duration_text(kind.retention)}
        try:
            self.client._send(_Call("POST", "/v1/work/kinds/" + kind.name, body, timeout=5))
        except MeshError as error:
            _log.warning("the mesh has not taken the retention of '%s': %s", kind.name, error)
            if error.is_passing:
                return
        self._declared.add(kind.name)

    def _work_on(self, run: _Run) -> None:
        """Runs a task and reports its end."""
        runs, keeper, handler = self._runs, self._keeper, self._handlers[run.claimed["kind"]]
        runs[threading.current_thread()] = run
        try:
            keeper.hold(run)
            if self._stopped.is_set() and run.has(_Feature.RETURNS):
                run.is_lost = True  # nothing would renew its lease
            elif time.monotonic() - run.renewed_at > self._lease / 2:
                run.renew()  # the answer may have lain unread for longer than its lease
            policy = handler.rules.policy
            if policy and policy.name not in self._declared and run.has(_Feature.POLICIES):
                self._declare(policy)
            end = None if run.is_lost else handler.execute(run)
            run.has_returned = True
            if end:
                self._report(run, end)
        except MeshError as error:
            level = logging.INFO if error.status == 409 else logging.WARNING
            _log.log(level, "the run of task '%s' is dropped: %s", run.id, error)
            if error.status == 409:
                keeper.explain_loss(run)
            if error.status == 409 or error.is_passing:
                run.is_lost = True  # gives it back, because other runs may keep its lease alive
        finally:
            keeper.release(run)
            run.let_go()
            del runs[threading.current_thread()]

    def _report(self, run: _Run, end: Json) -> None:
        result = {"token": run.token, **end}
        try:
            if not run.report_with_others("results", result):
                run.outlast_gateway(self.client._repeat, _Call("POST", _path(run.id, "result"), result))
        except MeshError as error:
            valid = [it for it in _before_children(end["steps"]) if it["name"] != _EntryKind.NEXT_KEY_STATE.entry()]
            if error.status not in (400, 413) or (end.get("permanent") and valid == end["steps"]):
                raise
            # A child or the result is invalid. The steps that have finished before it are kept.
            self._report(run, {"error": str(error), "permanent": True, "steps": valid})

    def _keep_leases(self, stopped: threading.Event) -> None:
        known: dict[threading.Thread, _Run] = {}
        while not stopped.wait(self._lease / 4):
            self._keeper.restart_if_ended()
            for thread, run in known.items():
                if self._runs.get(thread) is not run:
                    continue
                if not run.is_lost:
                    run.renew()
                elif not run.has_returned and thread in self._slots:
                    self._replace(thread, run)
            known = dict(self._runs)

    def _replace(self, thread: threading.Thread, run: _Run) -> None:
        """Frees the slot of a handler that hangs. At most `concurrency` threads hang outside slots."""
        if len(set(self._runs) - self._slots) < self._concurrency and not self._stopping.is_set():
            frame = sys._current_frames().get(thread.ident or 0)
            _log.warning("the run of task '%s' is over, but its handler goes on at\n%s", run.id,
                         "".join(traceback.format_stack(frame, 3)))
            self._slots.discard(thread)
            self._add_slot()
            self._claims.free()


def _before_children(requests: list[Json]) -> list[Json]:
    return list(itertools.takewhile(lambda it: "task" not in it, requests))
