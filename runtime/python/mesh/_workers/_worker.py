"""Claims tasks, and reports their ends."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import itertools
import logging
import os
import re
import signal
import socket
import threading
import time
import weakref
from typing import Any, Callable, Iterable, TypeVar

from .._checks._dry_replay import _DryReplay, _is_check_chosen
from .._clients._client import AsyncClient, Client
from .._clients._task_calls import _own_worker, _OwnWorker
from .._codec._kinds import _BUILT_IN_KINDS, Kind, _handled_kinds
from .._codec._losses import _log_once
from .._core._background import _running_loop, _start_thread
from .._core._errors import MeshError, _flat_name, _log
from .._core._values import Json, Seconds, _duration_text, _seconds
from .._http._interceptors import _interceptors_of
from .._http._transport import _Call
from .._replay._handlers import _Handler
from .._replay.host._cache import _HistoryCache
from .._replay.host._kept import _KeptRuns
from .._replay.host._leases import _LeaseKeeper
from .._replay.host._reports import _Reports
from .._replay.host._run import _Line, _Run
from .._stored._entries import _EntryKind, _kind_of
from .._stored._old_releases import _Compat, _Feature
from ._evictions import _Evictions
from ._sigterm import _Interrupt, _Sigterm
from ._slots import _Slots

_Function = TypeVar("_Function", bound=Callable[..., Any])

_workers: weakref.WeakSet[Worker] = weakref.WeakSet()


def _leave_workers_to_parent() -> None:
    """Lets go of all running workers after a fork. Takes no lock, and sends nothing."""
    for worker in list(_workers):
        worker._keeper.leave_to_parent()
        worker._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_workers_to_parent)


def _exact_call(kind: str) -> _Call:
    return _Call("PUT", f"/v1/work/kinds/{kind}/exact", {}, timeout=5)


class Worker:
    """Claims tasks, and runs up to `concurrency` handlers at a time, besides those of kinds with their own.

        worker = mesh.Worker()

        @worker.handle(mesh.Kind.workflow("order", int, str))
        def order(task: mesh.Task, cents: int) -> str:
            return task.step("charge", lambda: charge(cents, key=task.idempotency_key()))

        worker.run()

    Async handlers and steps run on the loop of `async with worker` or serve(), or else on one in the background.
    Only plain handlers need a thread for each slot.

    name: shown with its tasks; by default that of the token, or else the host and the process id
    lease: 1 second to 1 hour; so long after the worker has died, others get its tasks
    grace: how long stop() waits for running handlers
    lease_process: whether a child process renews the leases while a call holds the interpreter's lock
    sticky_cancel: the default for all handlers, see handle()
    history_cache_bytes: for the histories of waiting tasks, whose next claims then bring only what is new; 0 for none
    """

    __module__ = _flat_name(__name__)

    def __init__(self, client: Client | AsyncClient | None = None, *, name: str | None = None,
                 concurrency: int = 8, capabilities: Iterable[str] = (), lease: Seconds = 15,
                 grace: Seconds = 30, lease_process: bool = True, sticky_cancel: bool = False,
                 history_cache_bytes: int = 256 * 1024 * 1024) -> None:
        if isinstance(client, (str, list, tuple)):
            raise TypeError("a worker needs a client, and not its addresses; write mesh.Worker(mesh.Client(urls))")
        if concurrency < 1:
            raise ValueError(f"the concurrency is {concurrency}; choose 1 or more")
        if not (type(history_cache_bytes) is int and history_cache_bytes >= 0):
            raise ValueError(f"the history cache has {history_cache_bytes!r} bytes; choose a whole number from 0 on")
        self.client: Client = client._plain if isinstance(client, AsyncClient) else client or Client()
        self._compat = _Compat.of_environment()
        self._checks_runs = _is_check_chosen()
        self._name = name
        self._claim: Json = {"capabilities": list(capabilities), "lease": _duration_text(lease)}
        self._wants_lease_process = lease_process
        self._concurrency = concurrency
        self._lease = _seconds(lease)
        self._grace = _seconds(grace)
        self._sticky_cancel = sticky_cancel
        self._cache_bytes = history_cache_bytes
        self._handlers: dict[str, _Handler] = {}
        self._reset()
        _workers.add(self)

    def _reset(self) -> None:
        """Makes this a worker that has not started, which it also is in a forked process."""
        self._keeper = _LeaseKeeper(self.client, self._lease, self._wants_lease_process)
        self._slots: list[_Slots] = []
        self._cache, self._kept = _HistoryCache(self._cache_bytes), _KeptRuns()
        self._stopping = threading.Event()
        self._stopped = threading.Event()
        self._line = self._loop_line = _Line(self.client, _Reports(self.client))
        self._declared: set[tuple[str, str]] = set()  # the kinds, each with what the mesh knows of it
        self._loop: asyncio.AbstractEventLoop | None = None

    def handle(self, kind: Kind[Any, Any] | str, *,
               sticky_cancel: bool | None = None) -> Callable[[_Function], _Function]:
        """Registers the decorated function for a kind of tasks. What it returns is the result.

        A plain function gets a Task, and an async one an AsyncTask; for a Kind.job(), both get a Job. A second
        parameter gets the payload, as the type that the Kind or else the annotation names.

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
            self._handlers[name] = _Handler(handler, sticky_cancel, typed, _interceptors_of(self.client))
            _handled_kinds[name] = typed
            if name in _BUILT_IN_KINDS:
                _log.warning("'%s' is a built-in kind, so peers may run its tasks without your handler; choose"
                             " another name", name)
            return handler
        return register

    async def serve(self) -> None:
        """Works on this event loop until a cancel or stop(), or a SIGTERM that the program does not handle."""
        sigterm = _Sigterm()
        with contextlib.ExitStack() as undo:
            is_main = threading.current_thread() is threading.main_thread()
            if is_main and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
                signal.signal(signal.SIGTERM, sigterm)
                undo.callback(signal.signal, signal.SIGTERM, signal.SIG_DFL)
            async with self:
                while not (sigterm.has_come or self._stopping.is_set()):
                    await asyncio.sleep(0.1)

    def run(self) -> None:
        """Works until SIGTERM, Ctrl-C or stop(). Raises MeshError if the mesh refuses the worker."""
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, _Interrupt())
        with self:
            with contextlib.suppress(KeyboardInterrupt):
                self._stopping.wait()
            if self._runs():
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
        if any(it.is_async for it in self._handlers.values()):
            self._loop_line = _Line(loop_client := self.client._sibling(AsyncClient), _Reports(loop_client))
        self._keeper.start()
        if exact := [kind for kind, it in self._handlers.items() if it.serves_exact_kind]:
            _start_thread("mesh-kinds", lambda: self._declare_exact(exact))
        self._slots = [_Slots(self.client, count, self._lease, self._stopping, handlers, self._new_run, self._work_on,
                              self._cache, self._kept) for count, handlers in self._shares()]
        instance = os.urandom(4).hex()
        for slots in self._slots:
            slots.start({**self._claim, "worker": name}, instance)
        _Evictions(self.client, self._kept, self._stopping).start(self._slots)
        _start_thread("mesh-leases", functools.partial(self._keep_leases, self._stopped))
        return self

    def _shares(self) -> list[tuple[int, dict[str, _Handler]]]:
        """Returns each number of slots, with the handlers that share them."""
        own = {kind: count for kind, it in self._handlers.items()
               if it.rules.policy and (count := it.rules.policy.concurrency)}
        shares = [(count, {kind: self._handlers[kind]}) for kind, count in own.items()]
        shared = {kind: it for kind, it in self._handlers.items() if kind not in own}
        return [(self._concurrency, shared), *shares] if shared else shares

    def _runs(self) -> dict[_Run, _Slots]:
        return {run: slots for slots in self._slots for run in slots.runs.copy()}

    def _interrupt_claims(self) -> None:
        for slots in self._slots:
            slots.claims.interrupt()

    def stop(self) -> None:
        """Claims nothing more, evicts the kept runs, waits for the others, and gives back what outlasts the grace.

        An exact run begins no further step, and is handed over when its working steps have ended.
        On the handlers' event loop, it only begins with that.
        """
        self._stopping.set()
        self._interrupt_claims()
        self._kept.close()
        if (loop := _running_loop()) and (loop is self._loop or threading.current_thread().name == "mesh-loop"):
            _start_thread("mesh-stop", lambda: contextvars.Context().run(self.stop))
            return
        end, caller = time.monotonic() + self._grace, (own := _own_worker.get()) and own.run
        while time.monotonic() < end and (any(it.is_busy(besides=caller) for it in self._slots)
                                          or self._kept.is_unwinding(besides=caller)):
            time.sleep(0.01)
            self._interrupt_claims()
        self._stopped.set()
        self._keeper.stop("the worker has stopped")
        if self._loop_line is not self._line:
            self._loop_line.client._close_all_idle()
        unfinished = [run for run in self._runs() if run is not caller and not run.is_lost]
        for run in unfinished:
            _log.warning("task '%s' still runs, and is left to other workers", run.id)
            run.is_lost = True
        for run in unfinished:
            if not run.give_back():
                break  # the leases of the others end, too
        for slots in self._slots:
            if slots.claims.refusal:
                raise slots.claims.refusal

    def __enter__(self) -> Worker:
        return self.start()

    def __exit__(self, *error: object) -> None:
        self.stop()

    async def __aenter__(self) -> Worker:
        return self._start(asyncio.get_running_loop())

    async def __aexit__(self, *error: object) -> None:
        self._stopping.set()
        await asyncio.to_thread(self.stop)

    def _new_run(self, claimed: Json, asked_at: float) -> _Run:
        run = _Run(self.client, claimed, self._keeper, asked_at)
        run.line, run.loop_line, run.loop = self._line, self._loop_line, self._loop
        run.acts_as_0_4, run.is_worker_stopping = self._compat.is_0_4, self._stopping.is_set
        self._keeper.hold(run)
        return run

    def _declare_exact(self, kinds: list[str]) -> None:
        """Lets the mesh queue the signals that come before a kind's first run. An older mesh refuses that."""
        for kind in kinds:
            with contextlib.suppress(MeshError):
                self.client._repeat(_exact_call(kind).briefly(), patience=0)
                self._declared.add((kind, "option exact"))

    async def _declare_kind(self, run: _Run, policy: Kind[Any, Any] | None) -> None:
        """Tells the mesh the retention of a typed kind, that a kind is exact, and MESH_COMPAT."""
        kind = run.claimed["kind"]
        if policy and (kind, "retention") not in self._declared and run.has(_Feature.POLICIES):
            body = {} if policy.retention is None else {"retention": _duration_text(policy.retention)}
            await run.aside(self._declare, kind, "retention", _Call("POST", f"/v1/work/kinds/{kind}", body))
        if (policy and policy.exact and (kind, "option exact") not in self._declared and run.has(_Feature.EXACT_RUNS)
                and (run.has(_Feature.SETTLED_CHILDREN)
                     or any("serialTtl" in it for it in (run.claimed, *run.claimed.get("batch", ()))))):
            await run.aside(self._declare, kind, "option exact", _exact_call(kind))
        if self._compat is _Compat.UNSET or (kind, "MESH_COMPAT") in self._declared:
            return
        if run.has(_Feature.COMPAT_KINDS):
            release = _Compat.RELEASE_0_5 if policy and policy.exact else self._compat
            call = _Call("PUT", f"/v1/work/kinds/{kind}/compat", {"release": release.value})
            await run.aside(self._declare, kind, "MESH_COMPAT", call)
        elif run.acts_as_0_4 and run.has(_Feature.STATES_OF_CLEANUPS):  # an older ledger has the rules of 0.4 anyway
            _log_once("MESH_COMPAT is 0.4, but the ledger's rules of 0.4 need feature level 4; finish the upgrade of"
                      " the mesh")

    def _declare(self, kind: str, subject: str, call: _Call) -> None:
        """Sends a declaration once. After a passing failure, the next run tries again."""
        if (kind, subject) in self._declared:  # by another run, while this one has waited for a thread
            return
        try:
            self.client._send(call._replace(timeout=5))
        except MeshError as error:
            _log.warning("the mesh has not taken the %s of '%s': %s", subject, kind, error)
            if error.is_passing:
                return
        self._declared.add((kind, subject))

    async def _work_on(self, run: _Run, slots: _Slots) -> None:
        """Runs a task and reports its end. For a plain handler, this never suspends."""
        keeper, handler = self._keeper, self._handlers[run.claimed["kind"]]
        _own_worker.set(_OwnWorker(run, self._handlers, functools.partial(slots.lend, run), set()))
        try:
            keeper.flush()
            if self._stopped.is_set() and run.has(_Feature.RETURNS):
                run.is_lost = True  # nothing would renew its lease
            elif time.monotonic() - run.renewed_at > self._lease / 2:
                await run.aside(run.renew)  # the answer may have lain unread for longer than its lease
            await self._declare_kind(run, handler.rules.policy)
            replay = _DryReplay(run, handler) if self._checks_runs else None
            end = None if run.is_lost else await handler.execute(run, slots.home)
            run.has_returned = True
            if end and replay and (finding := await run.aside(replay.check, end)):
                _log.warning("%s", finding)
            if end:
                await self._report(run, end)
        except MeshError as error:
            level = logging.INFO if error.status == 409 else logging.WARNING
            _log.log(level, "the run of task '%s' is dropped: %s", run.id, error)
            if error.status == 409:
                keeper.explain_loss(run)
            if error.status == 409 or error.is_passing:
                run.is_lost = True  # gives it back, because other runs may keep its lease alive
        except asyncio.CancelledError:  # the loop shuts down
            run.is_lost = True
            raise
        finally:
            run.release_lease()
            if run.is_lost:
                await run.aside(run.let_go)  # a stop waits until the task is given back
            else:
                run.let_go()

    async def _report(self, run: _Run, end: Json) -> None:
        try:
            await run.report_end(end)
        except MeshError as error:
            of_end = (_EntryKind.NEXT_KEY_STATE, _EntryKind.CACHED, _EntryKind.BATCH, _EntryKind.BATCHED,
                      _EntryKind.SETTLED, _EntryKind.TRY)
            valid = [it for it in _before_children(end["steps"]) if _kind_of(it["name"]) not in of_end]
            refusal = run.refusal(str(error))
            is_repeated = all(map(end.get, refusal.keys() - {"error"})) and valid == end["steps"]
            if error.status not in (400, 413) or is_repeated:
                raise
            # A child or the result is invalid. The steps that have finished before it are kept.
            self._cache.take(run.id)
            await self._report(run, {**refusal, "steps": valid})

    def _keep_leases(self, stopped: threading.Event) -> None:
        known: dict[_Run, _Slots] = {}
        while not stopped.wait(self._lease / 4):
            self._keeper.restart_if_ended()
            self._keeper.flush(is_forced=True)
            for run, slots in known.items():
                if run not in slots.runs:
                    continue
                if run.is_async and run.loop and run.loop.is_closed():
                    slots.give_up(run)
                elif not run.is_lost:
                    run.renew()
                elif not (run.has_returned or self._stopping.is_set()):
                    slots.evict(run)
            known = self._runs()


def _before_children(requests: list[Json]) -> list[Json]:
    return list(itertools.takewhile(lambda it: "task" not in it, requests))
