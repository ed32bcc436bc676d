"""Joins the waits on a run's own loop with the requests and the steps on the worker's loop."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any, Awaitable, Callable, ContextManager, cast

from ..._core._background import _running_loop
from ..._core._errors import _Left
from ..._core._values import Seconds, T, _millis
from ..._core._waiting import _awaited_outcome, _LoopBell, _Outcome, _outcome_of, _settle
from ..flow._flow import _Flow
from ..flow._host import _Host
from ..flow._mailbox import _Hearing
from ..flow._pending import Pending, _Effect
from ..flow._tries import _Step
from ..flow._turns import _Wait
from ._event_loop import _RULE_5, _HandlerLoop
from ._loop_tasks import _LoopTask, _LoopTasks
from ._loop_timers import _DurableTimers
from ._race_losers import _RaceLosers


class _ExactHost(_Host):
    """Lets one wait end, and then the handler run until the queue of its loop is empty."""

    MAX_SLICES = 1000  # in one turn; a branch that needs more polls for something that only a later turn can bring
    MAX_UNWINDINGS = 100  # for branches that catch their cancels, and wait again

    def __init__(self, flow: _Flow, loop: _HandlerLoop) -> None:
        super().__init__(flow.mailbox)
        self.tasks = _LoopTasks(loop, self._awaits_cancel)
        self.loop = flow.run.handler_loop = loop
        self.timers = _DurableTimers(flow, self.loop)
        self.calls: dict[_Wait, asyncio.Future[_Outcome]] = {}  # the open waits of the branches
        self.own_task = cast("asyncio.Task[Any]", asyncio.current_task())  # that of the run, on the worker's loop
        self.leaver: asyncio.Task[Any] | None = None  # the branch that continues as new
        self.may_leave: asyncio.Future[_Outcome] | None = None  # while that branch waits for the others
        self.failed_leave: _Outcome | None = None
        self.listener: _LoopTask | None = None  # the branch of the latest one
        self.losers = _RaceLosers() if flow.run.on_mistake else None
        if self.losers:
            self.tasks.new_branch = self.losers.new_branch
        self._flow = flow
        self._run = flow.run
        self._request: tuple[Awaitable[Any], asyncio.Future[_Outcome]] | None = None
        self._is_time_out = False  # whether a timer of the loop has begun this turn
        self._bell: _LoopBell | None = None
        self._alone: asyncio.Future[None] | None = None  # ends when no branch waits beside the one that unwinds
        self._joined: list[asyncio.Future[_Outcome]] = []  # the further calls of unwind(), which end with the first
        self._unwinders: list[_LoopTask] = []  # the branches of all those calls

    # -- for the branches

    def is_handler(self) -> bool:
        return _running_loop() is self.loop

    async def wait(self, wait: _Wait) -> None:
        if self.loop.is_ending:
            if self.is_handler():
                raise asyncio.CancelledError()
            return await super().wait(wait)  # the run itself waits for the steps that its handler has left
        self.mailbox.check_unheard(wait)
        self.turns.open.append(wait)
        future = self.calls[wait] = asyncio.Future(loop=self.loop)
        try:
            (await future).get()
        except asyncio.CancelledError:
            if self.calls.pop(wait, None) is not None:
                self.turns.open.remove(wait)
                self.abandon(wait.sources)
            raise

    def abandon(self, sources: list[Pending[Any]]) -> None:
        """Follows asyncio, which has cancelled a wait."""
        for source in () if self.loop.is_ending else sources:
            if isinstance(source, _Effect) and not any(source in it.sources for it in self.calls):
                source.is_wanted = False
                if isinstance(source, _Step):
                    source.is_drained = source.is_at_most_once or not self._is_time_out
                    self._flow.steps.abandon(source, has_grace=not self._is_time_out)

    async def perform(self, request: Awaitable[T]) -> T:
        """Stops all branches during the request. So they keep their order in a run that needs no such request."""
        if not self.is_handler():
            return await request
        future: asyncio.Future[_Outcome] = asyncio.Future(loop=self.loop)
        self._request, self.loop.is_paused = (request, future), not self.loop.is_ending
        result: T = (await future).get()
        return result

    def holding_cancels(self) -> ContextManager[None]:
        branch = asyncio.current_task() if self.is_handler() else None
        if isinstance(branch, _LoopTask) and not branch.block:
            return branch.holding_cancels()
        return contextlib.nullcontext()

    async def unwind_alone(self, unwind: Callable[[], Awaitable[None]]) -> None:
        async def lead() -> None:
            self._alone = asyncio.Future(loop=self.loop)
            await self._alone
            await unwind()

        cancels = self._flow.cancels
        if self.mailbox.running and self.listener:
            await asyncio.wait([self.listener])
        if isinstance(branch := asyncio.current_task(), _LoopTask):
            self._unwinders.append(branch)
        if cancels.is_unwinding:
            self._joined.append(asyncio.Future(loop=self.loop))
            outcome = await self._joined[-1]
        else:
            cancels.is_unwinding = True
            outcome = await _awaited_outcome(lead())
            cancels.is_unwinding = False
            self._unwinders.clear()
            while self._joined:
                _settle(self._joined.pop(0), outcome)
        outcome.get()

    async def leave_alone(self, leave: Callable[[], Awaitable[_Left]]) -> _Left:
        if self.leaver:
            raise asyncio.CancelledError()
        self.leaver, self.may_leave = asyncio.current_task(), asyncio.Future(loop=self.loop)
        try:
            with self.holding_cancels():
                (await self.may_leave).get()
                self.may_leave = None
                return await leave()
        except Exception as error:
            self.failed_leave = _Outcome(None, error)
            raise
        finally:
            self.leaver = self.may_leave = None

    def _awaits_cancel(self, branch: _LoopTask) -> bool:
        return self._flow.cancels.is_sticking() and not branch.block and (self.timers.has_unshielded(branch) or any(
            future is branch.watched.awaited and not wait.scope.is_shielded for wait, future in self.calls.items()))

    def note_timer(self, entry: str, span: Seconds) -> None:
        self.timers.note_start(entry, _millis(span) / 1000)

    def note_outcome(self, entry: str) -> None:
        self.timers.note_outcome(entry)

    # -- for _Turns

    async def start(self, due: list[_Step], awaited: list[Pending[Any]]) -> None:
        if not (due := await self.turns.confirm(due)):
            return
        if self._run.HAS_PARALLEL_STEPS:
            self._flow.steps.start(due, False)
        else:
            await self._run.aside(self._flow.steps.start, due, False)

    async def await_work(self, poll: float | None) -> None:
        steps, history = self._flow.steps, self._flow.history
        if not self._bell:
            self._bell = _LoopBell(self.loop.outer)
            steps.on_end = self._bell.ring
        if not (steps.has_ends() or self._run.end or steps.goes_ahead):
            await history.flush()
        if not steps.has_ends():
            await self._bell.wait(poll)
        steps.record_ends(await steps.read_before_ends(poll))

    # -- for the driver

    async def until_idle(self) -> None:
        loop, slices = self.loop, 0
        while True:
            loop.run_ready(self.own_task)
            if self._request:
                (request, future), self._request = self._request, None
                outcome = await _awaited_outcome(request)
                if isinstance(outcome.error, asyncio.CancelledError):
                    raise outcome.error
                loop.resume(future, outcome)
            elif loop.ready:
                slices += 1
                if slices == self.MAX_SLICES:
                    raise loop.refuse("a branch of the handler spins, so no wait of its task can end", _RULE_5,
                                      "await an asyncio.Event, and do not poll with asyncio.sleep(0)")
                await asyncio.sleep(0)
            else:
                self.tasks.release_cancels()
            self._run.check_goes_on()
            if not loop.ready:
                return

    def stop_branches(self) -> bool:
        """Stops the waits outside uncancellable() for an unwind(). Returns whether that call may now go on."""
        for wait in self.calls:
            wait.is_unwound = not wait.scope.is_shielded
        if self.calls or not self._alone or self._alone.done() or self.timers.stop_newest(self._unwinders):
            return False
        self.loop.inject(self._alone.set_result, None)
        return True

    async def take_turn(self) -> None:
        """Works until a wait can end or a listener is due, and wakes the handler. Raises _Left if the run ends."""
        turns, self._is_time_out = self.turns, False
        if len(self.calls) > 1:
            turns.check_no_rivals()
        if self.losers:
            self.losers.note_turn({it: wait.signals[0]._name for wait, it in self.calls.items() if wait.signals})
        await (self._take_turn_of_listener() if self.mailbox.running else self._wake())
        self.loop.begin_turn()

    async def _take_turn_of_listener(self) -> None:
        turns, waits, is_paused = self.turns, self.turns.open, self.mailbox.is_paused
        turns.open = [it for it in waits if not is_paused(it)]
        try:
            if not turns.open:
                raise self.loop.refuse("a listener waits for another branch, which pauses until that listener returns",
                                       _RULE_5, "let it await only its own calls; it needs no lock")
            await self._wake()
        finally:
            turns.open = [it for it in waits if is_paused(it) or it in turns.open]

    async def _wake(self) -> None:
        turns, poll = self.turns, self.FIRST_POLL
        if wait := next((it for it in turns.open if it.holds and it.holds()), None):
            turns.open.remove(wait)
            turns.begin_again()
            return self.loop.inject(_settle, self.calls.pop(wait), _Outcome(None))
        while not (hearing := await self.mailbox.sort()):
            if wait := turns.choose():
                return self._finish(wait)
            await turns.advance(self, poll, self.mailbox.listened())
            poll = min(2 * poll, self.LONGEST_POLL)
        hearing.scope.call(self.loop.inject, self._start_listener, hearing)

    def _start_listener(self, hearing: _Hearing) -> None:
        async def hear() -> None:
            if (error := await self.mailbox.hear(hearing)) is not None and not self.loop.is_ending:
                self.mailbox.fail(hearing, error)

        self.listener = cast(_LoopTask, self.loop.create_task(hear()))

    def _finish(self, wait: _Wait) -> None:
        outcome = _outcome_of(self.turns.finish, wait)
        self._run.check_goes_on()
        self._is_time_out = wait not in self.calls
        if self._is_time_out:
            self.timers.finish(wait, outcome.error)
        else:
            self.loop.inject(_settle, self.calls.pop(wait), outcome)

    def drop(self, wait: _Wait, has_returned: bool) -> None:
        """Cancels the wait of a call. After a return, its children are losers; otherwise its work goes on."""
        for source in wait.sources:
            if has_returned and isinstance(source, _Effect):
                source.is_wanted = False
        self.turns.open.remove(wait)
        self.loop.inject(self.calls.pop(wait).cancel)

    def close(self, main: _LoopTask | None) -> None:
        """Takes the handler out of its wait, cancels its other branches, and closes the loop."""
        loop = self.loop
        loop.is_ending, loop.is_paused = True, False
        if main and main.watched.awaited and main.watched.awaited in (self.may_leave, *self.calls.values()):
            loop.inject(_settle, main.watched.awaited, _Outcome(None, _Left()))
        self.calls.clear()
        self.turns.open.clear()
        for _ in range(self.MAX_UNWINDINGS + len(self.tasks.open)):
            if not loop.ready:
                for branch in filter(None, (main, *self.tasks.open)):
                    if not branch.done():
                        loop.inject(branch.cancel)
            if not loop.ready:
                break
            _outcome_of(loop.run_ready, self.own_task)  # the end of the run is decided
        self.tasks.close()
        self._run.handler_loop = None

    def release(self) -> None:
        self._flow.use_plain_host()
