"""The kit, with the clients and the runs that talk to it."""

from __future__ import annotations

import asyncio
import contextvars
import copy
import math
import os
import queue
from datetime import datetime, timezone
from typing import Any, Callable, Iterable

from .. import AsyncClient, Client, Interceptor, Worker
from .._core._errors import _describe
from .._core._modes import _finish
from .._core._values import Json, Seconds, _millis, _seconds
from .._core._waiting import _Outcome, _outcome_of
from .._http._interceptors import _Interceptors, _interceptors_of
from .._http._transport import _Answer, _Call
from .._replay._handlers import _Handler
from .._replay.host._run import _Run
from .._stored._old_releases import _Compat
from ._door import _Door
from ._exports import ReplayResult, _replay_export
from ._ledger import _Ledger
from ._record import _unmodelled
from ._scheduler import _Scheduler

_NO_ADDRESS = "http://test-kit.invalid"


class WorkflowKit:
    """A mesh in memory for one test, and one thread.

        kit = WorkflowKit()
        kit.use(worker)
        trial = kit.client.submit("trial", "Ada")
        kit.run_for(timedelta(days=29))
        assert kit.client.result(trial) == "closed"

    Tasks run while `client` or `async_client` waits for a result, a reply or a chunk. Such a wait raises
    AssertionError if it can never end. Whatever the kit does not model raises NotImplementedError.
    `worker` takes handlers, and needs no start. Async handlers run on an event loop in the background.

    replay_every_step: runs each handler again from its top after every step, and fails if it goes another way
    interceptors: those of the kit's clients and of all its handlers; without any, use() takes those of its worker
    """

    def __init__(self, *, replay_every_step: bool = False, interceptors: Iterable[Interceptor] = ()) -> None:
        self._ledger = _Ledger(_Compat.of_environment().is_0_4)
        self._scheduler = _Scheduler(self._ledger, lambda: self.worker._handlers, self._execute, replay_every_step)
        door = _Door(self._ledger, self._scheduler)
        self.client: Client = _KitClient(door)
        self.async_client: AsyncClient = _AsyncKitClient(door)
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

    def _intercept_clients(self, interceptors: _Interceptors) -> None:
        for client in (self.client, self.async_client, self.async_client._plain):
            client._interceptors = interceptors

    def replay(self, export: str | os.PathLike[str]) -> ReplayResult:
        """Replays the tasks in a file of `mesh export` without running a step. The result names the unchecked ones.

        Raises an AssertionError that names each task that would stop with the kit's handlers, and why.
        """
        return _replay_export(export, self.worker)

    def now(self) -> datetime:
        """Returns the kit's time, which starts at the present."""
        return datetime.fromtimestamp(self._ledger.now / 1000, timezone.utc)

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
        end = run.execute(self.worker._handlers[claimed["kind"]])
        run.has_returned = True
        if end and end.get("error") == _describe(KeyboardInterrupt()):  # Ctrl-C ends the test, not only the attempt
            raise KeyboardInterrupt
        return end


class _KitClient(Client):
    def __init__(self, door: _Door) -> None:
        super().__init__(_NO_ADDRESS)
        self._door, self._team_prefix = door, ""

    async def _try(self, call: _Call) -> _Answer:
        return self._door.answer(call)


class _AsyncKitClient(AsyncClient):
    def __init__(self, door: _Door) -> None:
        super().__init__(_NO_ADDRESS)
        self._door, self._plain, self._team_prefix = door, _KitClient(door), ""

    async def _try(self, call: _Call) -> _Answer:
        return self._door.answer(call)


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
        self._chores: queue.SimpleQueue[Callable[[], object] | None] = queue.SimpleQueue()

    def execute(self, handler: _Handler) -> Json | None:
        """Blocks until the run has ended. The steps of an async handler work on the test's thread, too."""
        # A test of interceptors must not pass because the kit shows a handler its caller's context.
        context = contextvars.Context() if handler.interceptors.all else contextvars.copy_context()
        if not handler.is_async:
            return context.run(_finish, handler.execute(self))
        end = context.run(asyncio.run_coroutine_threadsafe, handler.execute(self), self.move_to_loop())
        end.add_done_callback(lambda _: self._chores.put(None))
        for chore in iter(self._chores.get, None):
            chore()
        return end.result()

    def do_chore(self, work: Callable[[], object]) -> None:
        self._chores.put(work)

    def now(self) -> datetime:
        return self._kit.now()

    def clock(self) -> float:
        return self._kit._ledger.now / 1000

    def within(self, seconds: float, work: Callable[[], Any]) -> _Outcome | None:
        """Measures the work by the kit's clock, which the work may move."""
        began, outcome = self.now(), _outcome_of(work)
        return outcome if (self.now() - began).total_seconds() < seconds else None

    def renew(self, note: str | None = None) -> None:
        self._task.progress = note

    def confirm(self) -> None:
        """Asks nothing, because the kit tells a run of its loss at once."""

    def spawn(self, work: Callable[[], None]) -> None:
        work()

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Leaves each request for the handler's next report."""
