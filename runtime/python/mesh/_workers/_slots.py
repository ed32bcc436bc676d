"""Gives each claimed task a slot: a thread for a plain handler, or a task on the event loop for an async one."""

from __future__ import annotations

import contextvars
import functools
import queue
import sys
import threading
import time
import traceback
from typing import Any, Callable, Coroutine, Iterator

from .._clients._client import Client
from .._clients._task_calls import _own_worker
from .._core._background import _start_thread, _Threads
from .._core._blocks import _block
from .._core._errors import _log, _refusal
from .._core._modes import _finish
from .._core._values import Json
from .._core._waiting import _call_on, _start_task
from .._replay._handlers import _Handler
from .._replay.flow._tries import _current_try
from .._replay.host._cache import _HistoryCache
from .._replay.host._kept import _Home, _KeptRuns
from .._replay.host._run import _Run
from ._claims import _Claimed, _Claims


class _Slots:
    """The slots that some kinds of a worker share, with their claims. Thread-safe.

    new_run: makes the run of a claimed task, given the time of the claim
    work_on: executes a run, and reports its end
    """

    MAX_LENT = 256

    def __init__(self, client: Client, count: int, lease: float, stopping: threading.Event,
                 handlers: dict[str, _Handler], new_run: Callable[[Json, float], _Run],
                 work_on: Callable[[_Run, _Slots], Coroutine[Any, Any, None]], cache: _HistoryCache,
                 kept: _KeptRuns) -> None:
        self.home = _Home(cache, kept, self._stays_known, self._may_park, self._vacate)
        self.claims = _Claims(client, count, lease, stopping, self._take)
        self.runs: dict[_Run, _Claimed] = {}
        self.kept_kinds = {kind for kind, it in handlers.items() if it.rules.keep_alive or it.serves_exact_kind}
        self._count = count
        self._moved_at = time.monotonic()  # when a run has last taken a slot, ended or parked
        self._handlers = handlers
        self._new_run = new_run
        self._work_on = work_on
        self._has_threads = not all(it.is_async for it in handlers.values())
        self._plain_runs: queue.SimpleQueue[_Run | None] = queue.SimpleQueue()
        self._step_threads = _Threads("mesh-step")  # for the plain steps of async handlers
        self._threads: dict[_Run, int] = {}
        self._hanging: set[_Run] = set()  # the runs that have lost their slots
        self._thread_owners: set[_Run] = set()  # the runs that have been parked, whose threads serve no other run
        self._lock = threading.Lock()
        self._lent = self._spare_threads = 0
        self._is_claiming = True

    def start(self, claim: Json, instance: str) -> None:
        for _ in range(self._count if self._has_threads else 0):
            self._add_thread()
        if any(it.rules.keep_alive for it in self._handlers.values()):
            self.claims.warn_unless_sessions_last()
        self.claims.start({**claim, "kinds": list(self._handlers)}, instance)

    def is_busy(self, besides: object) -> bool:
        """Returns whether tasks may still come, or a run other than the given one has a slot."""
        return self._is_claiming or any(it is not besides and it not in self._hanging for it in self.runs.copy())

    def full_since(self) -> float | None:
        """Returns since when the same runs have had all slots; None if a slot is free."""
        with self._lock:
            return self._moved_at if len(self.runs) - len(self._hanging) >= self._count + self._lent else None

    def _take(self, tasks: list[_Claimed] | None) -> None:
        if tasks is None:
            self._is_claiming = False
            self._plain_runs.put(None)
            self._close_if_done()
            return
        runs = [run for it in tasks if (run := self._admit(it))]
        if runs and not _call_on(runs[0].move_to_loop(), self._start_async, runs):
            for run in runs:  # fails their attempts
                run.do_chore(functools.partial(contextvars.Context().run, _finish, self._serve_async(run)))

    def _admit(self, claimed: _Claimed) -> _Run | None:
        """Gives a task its slot. Returns a new async run, because all of one claim share a wake-up of their loop."""
        self._moved_at = time.monotonic()
        if self.home.kept.resume(claimed.task, functools.partial(self._seat, claimed)):
            return None
        run = self._new_run(claimed.task, claimed.asked_at)
        self.runs[run] = claimed
        handler = self._handlers[claimed.task["kind"]]
        run.acts_as_0_4 &= not handler.serves_exact_kind
        if not handler.is_async:
            self._plain_runs.put(run)
            return None
        run.step_threads = _Threads("mesh-step") if run.acts_as_0_4 else self._step_threads
        run.move_to_loop()
        return run

    def _start_async(self, runs: list[_Run]) -> None:
        for run in runs:
            _start_task(self._serve_async, run)

    def _stays_known(self, run: _Run) -> bool:
        claimed = self.runs.get(run)
        return claimed is not None and self.claims.is_lasting(claimed.session)

    def _may_park(self, run: _Run) -> bool:
        """Lets a plain run keep its thread, and gives the slots another."""
        if (own := _own_worker.get()) and own.locks:
            return False
        if not (run.is_async or run in self._thread_owners):
            try:
                self._add_thread()
            except RuntimeError:
                return False
            self._thread_owners.add(run)
        self._moved_at = time.monotonic()
        return True

    def _vacate(self, run: _Run) -> None:
        run.release_lease()
        if claimed := self.runs.pop(run, None):
            claimed.session.end(claimed.task, is_released=True)
            self.claims.free()

    def _seat(self, claimed: _Claimed, run: _Run) -> None:
        self._vacate(run)  # the claim may have come before the answer to the run's report
        run.take_claim(claimed.task, claimed.asked_at)
        self.runs[run] = claimed

    def _close_if_done(self) -> None:
        if not (self._is_claiming or self.runs):
            self._step_threads.close()

    async def _serve_async(self, run: _Run) -> None:
        try:
            await self._work_on(run, self)
        finally:
            if run.step_threads and run.step_threads is not self._step_threads:
                run.step_threads.close()
            self._end(run)

    def _add_thread(self) -> None:
        _start_thread("mesh-worker", self._serve_plain)

    def _serve_plain(self) -> None:
        for run in iter(self._plain_runs.get, None):
            self._threads[run] = threading.get_ident()
            try:
                contextvars.copy_context().run(_finish, self._work_on(run, self))
            finally:
                is_replaced = not self._end(run) or run in self._thread_owners
                self._thread_owners.discard(run)
            if is_replaced:
                return
        self._plain_runs.put(None)

    def _end(self, run: _Run) -> bool:
        """Frees the slot of a run. Returns False if the run hangs, and so has lost it."""
        if run.is_forked():
            return False
        with self._lock:
            claimed, hangs = self.runs.pop(run, None), run in self._hanging
            self._hanging.discard(run)
            self._threads.pop(run, None)
            if claimed:
                self._moved_at = time.monotonic()
        if claimed:
            claimed.session.end(claimed.task, run.is_released)
            if not hangs:
                self.claims.free()
        self._close_if_done()
        return not hangs

    def evict(self, run: _Run) -> None:
        """Frees the slot of a lost run whose handler hangs. At most as many runs hang as there are slots."""
        with self._lock:
            if run not in self.runs or run in self._hanging or len(self._hanging) >= self._count:
                return
            self._hanging.add(run)
            thread = self._threads.get(run)
        frame = sys._current_frames().get(thread or 0)
        where = " at\n" + "".join(traceback.format_stack(frame, 3)) if frame else ""
        _log.warning("the run of task '%s' is over, but its handler goes on%s", run.id, where)
        if not (run.is_async or run in self._thread_owners):
            self._add_thread()
        self.claims.free()

    def give_up(self, run: _Run) -> None:
        """Gives back a run that its closed event loop will never finish."""
        _log.warning("task '%s' is left to other workers; stop the worker before its event loop", run.id)
        run.is_lost = True
        run.give_back()
        self._end(run)

    @_block
    def lend(self, run: _Run, awaited: Json, is_request: bool) -> Iterator[None]:
        """Has one more slot while a run waits for a task that needs one of these slots."""
        current = _current_try.get()
        if is_request and awaited["id"] == run.id and current and not current.step.blocks_handler:
            yield  # the handler can reply while its step waits
            return
        key, is_lent = run.claimed.get("serialKey"), awaited["kind"] in self._handlers
        is_open = awaited["status"] in ("queued", "awarded", "running")
        needs_run = awaited["id"] == run.id or (is_open and key is not None and key == awaited.get("serialKey"))
        with self._lock:
            if needs_run or (is_lent and self._lent == self.MAX_LENT):
                raise _refusal(f"a handler blocks on task '{awaited['id']}', which may need its slot or its"
                               " key; start that task with child(), and wait with get()")
            if is_lent and self._has_threads and self._lent == self._spare_threads:
                self._add_thread()
                self._spare_threads += 1
            self._lent += is_lent
        self.claims.free(is_lent)
        try:
            yield
        finally:
            self.claims.free(-is_lent)
            with self._lock:
                self._lent -= is_lent
                if is_lent:
                    self._moved_at = time.monotonic()
