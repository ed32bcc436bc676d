"""The kit, with the clients and the runs that talk to it."""

from __future__ import annotations

import asyncio
import contextvars
import copy
import functools
import math
import os
import queue
from datetime import datetime, timezone
from typing import Any, Awaitable, Callable, ContextManager, Iterable

from .. import AsyncClient, Client, Interceptor, Worker
from .._checks._dry_replay import _DryReplay
from .._core._background import _running_loop
from .._core._errors import _describe
from .._core._modes import _finish
from .._core._values import Json, Seconds, T, _millis, _seconds
from .._core._waiting import _Outcome, _outcome_of
from .._http._interceptors import _Interceptors, _interceptors_of
from .._http._transport import _Answer, _Call
from .._replay._handlers import _Handler
from .._replay.flow._tries import _current_try
from .._replay.host._cache import _CachedClaim, _HistoryCache
from .._replay.host._kept import _Home, _KeptRuns
from .._replay.host._run import _Run
from .._stored._entry_values import _CacheNote
from .._stored._old_releases import _Compat
from ._async_tests import _TestLoop
from ._clocks import _later_clock, _shift
from ._door import _Door
from ._exports import ReplayResult, _replay_export
from ._fixes import _FixLedger
from ._new_process import _Recording, _replay_in_new_process
from ._record import _Record, _unmodelled
from ._scheduler import _Scheduler

_NO_ADDRESS = "http://test-kit.invalid"
_ONLY_STRAIGHT = ("the test passes straight, but fails with a replay after each step, so a handler may break rule 1"
                  " or rule 2 of runtime/docs/start/rules.md")


class WorkflowKit:
    """A mesh in memory for one test, and one thread.

        kit = WorkflowKit()
        kit.use(worker)
        trial = kit.client.start(TRIAL, "Ada")  # a Kind.workflow() for which the worker has a handler
        kit.run_for(timedelta(days=29))
        assert trial.result() == "closed"

    Tasks run while `client` or `async_client` waits for a result, a reply or a chunk. Such a wait raises
    AssertionError if it can never end. Whatever the kit does not model raises NotImplementedError.
    A task that begins to wait for a fix raises AssertionError, too, and is tried again when the clock moves on.
    `worker` takes handlers, and needs no start. Async handlers run on an event loop in the background.
    While `async_client` waits, the async steps of an exact async handler run on the loop of its caller.

    replay_every_step: runs each handler again from its top after every step, and fails if it goes another way
    keep_runs: keeps the run of a checked kind through its waits, for as long as the test itself waits
    checks: whether the kit replays each run dryly, and fails if the handler breaks a rule; by default for exact kinds
    interceptors: those of the kit's clients and of all its handlers; without any, use() takes those of its worker
    """

    def __init__(self, *, replay_every_step: bool = False, interceptors: Iterable[Interceptor] = (),
                 keep_runs: bool = False, checks: bool | None = None) -> None:
        if keep_runs and replay_every_step:
            raise ValueError("a kit cannot both keep its runs and replay every step; use both_ways()")
        self.checks = checks
        self._keeps_runs = keep_runs
        self._has_checked = False
        self._exempt: set[tuple[str, str]] = set()
        self._recordings: dict[str, _Recording] = {}  # of the latest run of each task
        self._ledger = _FixLedger(_Compat.of_environment().is_0_4)
        self._scheduler = _Scheduler(self._ledger, lambda: self.worker._handlers, self._execute, replay_every_step)
        self._step_hints: dict[str, Json] = {}  # by task
        self._test_loop = _TestLoop(self._scheduler.give_up)
        door = _Door(self._ledger, self._scheduler, self._is_exact_kind)
        self.client: Client = _KitClient(door)
        self.async_client: AsyncClient = _AsyncKitClient(door, self._test_loop)
        self.worker: Worker = _KitWorker(self.client, lease_process=False)
        self._interceptors = _Interceptors(interceptors)
        self._intercept_clients(self._interceptors)

    def use(self, worker: Worker) -> None:
        """Takes the handlers that a worker has now. They replace those of the same kinds, like a deploy."""
        interceptors = self._interceptors if self._interceptors.all else _interceptors_of(worker.client)
        for kind, handler in worker._handlers.items():
            own = self.worker._handlers[kind] = copy.copy(handler)
            own.interceptors = interceptors
        if interceptors.all:
            self._intercept_clients(interceptors)

    def _is_exact_kind(self, kind: str) -> bool:
        handler = self.worker._handlers.get(kind)
        return bool(handler and handler.serves_exact_kind)

    def _uses_test_loop(self, kind: str) -> bool:
        """Any other handler may share a thread or a loop with its steps."""
        return self._is_exact_kind(kind) and self.worker._handlers[kind].is_async

    def _intercept_clients(self, interceptors: _Interceptors) -> None:
        for client in (self.client, self.async_client, self.async_client._plain):
            client._interceptors = interceptors

    def replay(self, export: str | os.PathLike[str]) -> ReplayResult:
        """Replays the tasks in a file of `mesh export` without running a step. The result names the unchecked ones.

        Raises an AssertionError that names each task that would stop with the kit's handlers, and why.
        """
        return _replay_export(export, self.worker)

    def exempt(self, call: str, path: str = "") -> None:
        """Lets the inputs of the steps or children with this name differ in a replay. path: only this input"""
        self._exempt.add((call, path))

    def replay_in_new_process(self, worker: str) -> int:
        """Replays the checked tasks dryly in a process with another hash seed, and returns their number.

        worker: names a Worker that is not started, like "shop.tasks:worker", or a function that returns one
        """
        return _replay_in_new_process(worker, list(self._recordings.values()))

    def now(self) -> datetime:
        """Returns the kit's time, which starts at the present."""
        return datetime.fromtimestamp(self._ledger.now / 1000 + _shift.get(), timezone.utc)

    def run_for(self, span: Seconds) -> None:
        """Moves the clock, and runs each task when it is due. Inside a step, it only moves the clock."""
        millis = _millis(span)
        if not 0 <= _seconds(span) < math.inf:
            raise ValueError(f"the time is {span}; give 0 or more, or call run_until_idle()")
        self._scheduler.run_for(millis)

    def run_until_idle(self) -> None:
        """Runs until each task has ended or needs a call, such as a signal."""
        self._scheduler.run_until(None, lambda: False)

    def vote(self, task_id: str, voter: str, approves: bool) -> None:
        """Runs the tasks that are due, and answers the vote PARENT:NAME."""
        self.run_for(0)
        self._ledger.vote(self._ledger.find(task_id), voter, approves)

    def _execute(self, claimed: Json) -> Json | None:
        run = self._scheduler.run = _KitRun(self, claimed)
        execute = functools.partial(run.execute, self.worker._handlers[claimed["kind"]])
        end = execute() if self._uses_test_loop(claimed["kind"]) else self._test_loop.on_thread(execute)
        run.has_returned = True
        if end and end.get("error") == _describe(KeyboardInterrupt()):  # Ctrl-C ends the test, not only the attempt
            raise KeyboardInterrupt
        return end


def both_ways(test: Callable[[WorkflowKit], object], *, interceptors: Iterable[Interceptor] = ()) -> None:
    """Calls a test twice: with a kit that keeps its runs, and with one that replays every step. Both check all kinds.

    The test should make its own mocks, so that each pass has fresh ones.
    """
    interceptors = list(interceptors)
    for replays in (False, True):
        kit = WorkflowKit(replay_every_step=replays, keep_runs=not replays, checks=True, interceptors=interceptors)
        try:
            if asyncio.iscoroutine(rest := test(kit)):
                asyncio.run(rest)
        except AssertionError as error:
            if replays:
                raise AssertionError(f"{_ONLY_STRAIGHT}: {error}") from error
            raise


class _KitClient(Client):
    def __init__(self, door: _Door) -> None:
        super().__init__(_NO_ADDRESS)
        self._door, self._team_prefix = door, ""

    def _limit_runs(self, timeout: Seconds | None) -> ContextManager[None]:
        return self._door._scheduler.limit_runs(timeout)

    async def _try(self, call: _Call) -> _Answer:
        return self._door.answer(call)


class _AsyncKitClient(AsyncClient):
    def __init__(self, door: _Door, test_loop: _TestLoop) -> None:
        super().__init__(_NO_ADDRESS)
        self._test_loop = test_loop
        self._door, self._plain, self._team_prefix = door, _KitClient(door), ""

    def _limit_runs(self, timeout: Seconds | None) -> ContextManager[None]:
        return self._door._scheduler.limit_runs(timeout)

    async def _try(self, call: _Call) -> _Answer:
        """Answers at once during a run, but lets a second wait of the test follow the first one."""
        test = self._test_loop
        is_of_test = test.call and _running_loop() is test.loop and not _current_try.get()
        if not _running_loop() or (self._door._scheduler.running and not (is_of_test and "wait=" in call.path)):
            return self._door.answer(call)
        return await test.drive(lambda: self._door.answer(call))


class _KitWorker(Worker):
    def _start(self, loop: object) -> Worker:
        raise _unmodelled("the start of a worker, because it runs the handlers itself")


class _KitRun(_Run):
    """Does the work of parallel steps one after the other, and has no lease."""

    HAS_PARALLEL_STEPS = False

    def __init__(self, kit: WorkflowKit, claimed: Json) -> None:
        super().__init__(kit.client, claimed, kit.worker._keeper, math.inf)
        self._task = kit._ledger.find(self.id)
        self._kit = kit
        self.acts_as_0_4 = kit._ledger.acts_as_0_4
        self.step_hints = kit._step_hints.setdefault(self.id, {})
        self._loop_of_test = kit._test_loop.usable_loop() if kit._uses_test_loop(self._task.kind) else None
        self.holds_results = not kit._scheduler._replays_every_step
        self._chores: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()
        self._test_context = contextvars.copy_context()
        self._replay: _DryReplay | None = None
        self._kept = _KeptRuns()
        self._alarms: dict[Callable[[], None], float] = {}  # each with its time by the kit's clock

    def execute(self, handler: _Handler) -> Json | None:
        """Blocks until the run has ended. The steps of an async handler work on the test's thread, too."""
        kit, kind, home = self._kit, handler.rules.policy, None
        self._task.has_exact_kind = handler.serves_exact_kind
        if (kind and kind.exact) if kit.checks is None else kit.checks:
            kit._has_checked, self._replay = True, _DryReplay(self, handler, kit._exempt, _later_clock)
        keeps_all = bool(self._replay and kit._keeps_runs)
        if kind and not kind.only_state and (keeps_all or (kind.exact and not kit._scheduler._replays_every_step)):
            home = _Home(_HistoryCache(0), self._kept, lambda _: True, lambda it: keeps_all or it.undoes_many,
                         lambda _: None, min_kept=1)
        if end := self._call(handler, home):
            self._check(end)
        return end

    def _new_context(self) -> contextvars.Context:
        """A test of interceptors must not pass because the kit shows a handler its caller's context."""
        has_interceptors = self._kit.worker._handlers[self._task.kind].interceptors.all
        return contextvars.Context() if has_interceptors else self._test_context.copy()

    def _check(self, end: Json) -> None:
        if self._replay and (finding := self._new_context().run(self._replay.check, end)):
            self._kit._scheduler.fault = AssertionError(finding)
        elif self._replay and self._replay.replayed:
            self._kit._recordings[self.id] = _Recording.of(self._replay.replayed, self._replay)

    async def report_end(self, end: Json) -> None:
        """Takes the report of a run that parks. Returns when that run is resumed or evicted."""
        await self.aside(self._test_context.copy().run, self._outlast, end)

    def _outlast(self, wait: Json) -> None:
        def seat(run: _Run) -> None:
            self.claimed, self.token, self.is_parked = claimed, task.token, False

        task, length = self._task, _CacheNote.parse(wait["steps"].pop()["value"]).length  # the last request is CACHED
        known = list(task.history)[:length]
        if not self.undoes_many:  # a check for each undo would be quadratic
            self._check(wait)
        if self._kit._scheduler.outlast(task, wait, self._may_nest) and known == list(task.history)[:length]:
            steps = _CachedClaim(self.token, length, {}, task.page(length)).steps()
            claimed = {**self.claimed, "tags": {}, **task.summary(), "token": task.token, "steps": steps}
            if self._kept.resume(claimed, seat):
                return
        self._kept.close()

    def _may_nest(self, other: _Record) -> bool:
        return not (self._kit._test_loop.is_blocked_by_plain_work() and self._kit._uses_test_loop(other.kind))

    def _call(self, handler: _Handler, home: _Home | None) -> Json | None:
        context = self._new_context()
        if not handler.is_async:
            return context.run(_finish, handler.execute(self, home))
        end = context.run(asyncio.run_coroutine_threadsafe, handler.execute(self, home), self.move_to_loop())
        end.add_done_callback(lambda _: self._chores.put(None))
        for chore in iter(self._chores.get, None):
            chore()
        return end.result()

    def loop_of_steps(self) -> asyncio.AbstractEventLoop:
        return self._loop_of_test if self._loop_of_test and self.mode.is_exact else super().loop_of_steps()

    def call_work(self, work: Callable[[], T]) -> T:
        return self._kit._test_loop.on_thread(work)

    def await_on_loop(self, work: Awaitable[Any], is_cancellable: bool = True,
                      on_start: Callable[[asyncio.Task[Any]], object] = bool) -> Any:
        with self._kit._test_loop.running():
            return super().await_on_loop(work, is_cancellable, on_start)

    def do_chore(self, work: Callable[[], object]) -> None:
        self._chores.put(work)

    def now(self) -> datetime:
        return self._kit.now()

    def clock(self) -> float:
        return self._kit._ledger.now / 1000

    def within(self, seconds_left: Callable[[], float], work: Callable[[], Any]) -> _Outcome | None:
        """Measures the work by the kit's clock, which the work may move."""
        outcome = _outcome_of(work)
        return outcome if seconds_left() > 0 else None

    def set_alarm(self, seconds: float, action: Callable[[], None]) -> Callable[[], object]:
        """Rings by the kit's clock or by the real one, whichever comes first."""
        self._alarms[action], turn_off = self._kit._ledger.now + _millis(seconds), super().set_alarm(seconds, action)
        return lambda: (turn_off(), self._alarms.pop(action))

    def note_stopping(self) -> None:
        """Is also called whenever a step of a stopping task has moved the clock."""
        super().note_stopping()
        for action, due in self._alarms.copy().items():
            if due <= self._kit._ledger.now:
                action()

    def renew(self, note: str | None = None) -> None:
        self._task.progress = note

    def confirm(self) -> None:
        """Asks nothing, because the kit tells a run of its loss at once."""

    def spawn(self, work: Callable[[], None]) -> None:
        work()

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Leaves each request for the handler's next report."""
