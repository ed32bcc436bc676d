"""Runs the async handler of an exact run, from its first turn to the end of its last branch."""

from __future__ import annotations

import asyncio
from typing import Any, Callable

from ..._core._errors import _is_cancel, _Left
from ..._core._waiting import _Outcome, _outcome_of, _settle
from ..calls._awaiting import _NO_BRANCH, AsyncPending
from ..flow._flow import _Flow
from ..flow._tries import _awaited_value_of, _Step
from ._event_loop import _RULE_5, _HandlerLoop
from ._exact_host import _ExactHost
from ._loop_tasks import _LoopTask


class _ExactDriver:
    """The _AsyncDriver that needs no guess, because the handler has an event loop of its own.

    The queue and the refusal of I/O are in _HandlerLoop, the cancels of branches in _LoopTask, timers and the clock in
    _DurableTimers, and the turns in _ExactHost.
    """

    TURNS_IN_A_ROW = 100  # after so many, a replay lets the worker's loop serve other runs

    _host: _ExactHost

    def __init__(self, flow: _Flow) -> None:
        self.flow = flow
        self.unawaited: dict[AsyncPending[Any], None] = {}
        self._run = flow.run
        self._loop = _HandlerLoop(flow.run)  # type: ignore[abstract]  # nobody starts or stops it
        self._main: _LoopTask | None = None
        self._end: _Outcome | None = None  # of the handler itself
        self._has_cancelled_rest = False

    async def call(self, handler: Callable[[], Any]) -> _Outcome:
        """Gives the handler its turns until it has ended. The undos of an ending get a call of their own."""
        if self._loop.now and not self.flow.values.choices.keeps_clock():
            self._loop.now = 0.0
        self._host, self._has_cancelled_rest = _ExactHost(self.flow, self._loop), False
        self.unawaited.clear()
        flow, host = self.flow, self._host
        flow.host, flow.is_handler, flow.note_call = host, host.is_handler, self._note_call
        flow.refuse_caller = lambda: self.refuse(_NO_BRANCH)
        host.loop.inject(self._start, handler)
        try:
            with self._run.cancelled_by_loss(host.own_task):
                end = await self._give_turns()
            if end.error is None or _is_cancel(end.error):
                self.raise_failure_of_branch()
            return end
        except asyncio.CancelledError:
            flow.may_drain = False
            if not self._run.is_lost:
                self._run.leave({"error": "asyncio has cancelled the handler; stop the worker before its loop"})
            raise _Left() from None
        finally:
            self._report_mistakes()
            host.close(self._main)
            self._main = self._end = None
            await flow.history.unsent.upload()

    def _report_mistakes(self) -> None:
        """Judges only a handler that has come to its end, because any other one might still read its signal."""
        run, losers = self._run, self._host.losers
        has_ended = (self._end and self._end.error is None) or "continueAsNew" in (run.end or ())
        if losers and run.on_mistake and has_ended and not self.flow.cancels.is_seen:
            for mistake in losers.mistakes():
                run.on_mistake(mistake)

    def _start(self, handler: Callable[[], Any]) -> None:
        self._main = _LoopTask(self._host.tasks, self._run_main(handler))

    async def _run_main(self, handler: Callable[[], Any]) -> None:
        try:
            self._end = _Outcome(await _awaited_value_of(await handler()))
        except BaseException as error:
            self._end = _Outcome(None, error)
            self.unawaited.clear()
        self.flow.mailbox.end()

    async def _give_turns(self) -> _Outcome:
        host, turns = self._host, 0
        while True:
            await host.until_idle()
            self._check_awaited()
            turns += 1
            if turns % self.TURNS_IN_A_ROW == 0:
                await asyncio.sleep(0)
            if host.mailbox.running:  # each end waits for the listener
                host.timers.follow(host.calls)
                await host.take_turn()
                continue
            is_unwinding = self.flow.cancels.is_unwinding
            end = self._outcome()
            if host.may_leave and (end or is_unwinding):
                host.loop.inject(_settle, host.may_leave, _Outcome(None, asyncio.CancelledError() if end else None))
                continue
            if host.may_leave:
                end = _Outcome(None)  # for the other branches, the handler has returned
            if end and not is_unwinding and self._drop_leftovers(end.error is None):
                continue
            has_timers = bool(host.timers.open or host.loop.new_timers)
            if end and not (is_unwinding or host.calls or (has_timers and self._outlasts_handler())):
                if self._cancel_rest():
                    continue
                if not host.may_leave:
                    return end
                self._has_cancelled_rest = False
                host.loop.inject(_settle, host.may_leave, _outcome_of(self.raise_failure_of_branch))
                continue
            if has_timers:
                host.timers.follow(host.calls)
            if is_unwinding and host.stop_branches():
                continue
            if not host.turns.open:
                raise self._stall()
            await host.take_turn()

    def _outcome(self) -> _Outcome | None:
        """Returns the handler's end. A branch that continues as new may have dropped the handler, and then decides."""
        end, host = self._end, self._host
        if end and isinstance(end.error, asyncio.CancelledError):
            return None if host.leaver else host.failed_leave or end
        return None if end and end.error is None and host.leaver else end

    def _drop_leftovers(self, has_returned: bool) -> bool:
        """Ends the waits of an ended handler, except inside uncancellable(), or after a success for a step."""
        dropped = [it for it in self._host.calls if not (
            it.scope.is_shielded or self.flow.cancels.is_sticking()
            or (has_returned and any(isinstance(source, _Step) for source in it.sources)))]
        for wait in dropped:
            self._host.drop(wait, has_returned)
        return bool(dropped)

    def _cancel_rest(self) -> bool:
        """Cancels the branches that await no call, once, while they can still clean up. Returns whether it has."""
        rest = [] if self._has_cancelled_rest else [it for it in self._host.tasks.open if it is not self._host.leaver]
        self._has_cancelled_rest = True
        for branch in rest:
            self._host.loop.inject(branch.cancel)
        return bool(rest)

    def _outlasts_handler(self) -> bool:
        """Returns whether a branch sleeps inside uncancellable(), or has yet to get Cancelled in its sleep."""
        timers, tasks = self._host.timers, self._host.tasks
        return timers.has_shielded() or any(map(tasks.awaits_cancel, tasks.open))

    def _stall(self) -> BaseException:
        """Returns what to raise if nothing can wake the handler. A branch may have failed that should have done so."""
        for branch, error in self._host.tasks.failed:
            if not branch.is_seen:
                return error
        return self._host.loop.refuse(
            "the handler waits for something that no call of its task can end", _RULE_5,
            "wait for a listener with task.until(condition)" if self.flow.mailbox.listeners else
            "move the wait for a thread, or for a lock, an event or a queue from outside the handler, into a step")

    def _check_awaited(self) -> None:
        if self.unawaited and not self._run.end:
            raise self.refuse(f"the handler goes on without waiting for {next(iter(self.unawaited))._what}; await it")

    # -- for the calls

    def _note_call(self) -> None:
        branch = asyncio.current_task()
        if self._host.loop.is_ending:
            raise _Left() if branch is self._main else asyncio.CancelledError()
        if branch is not self._main and branch is not self._host.listener:
            self.flow.has_branches = True
            if isinstance(branch, _LoopTask):
                branch.has_called = True

    def has_certain_order(self) -> bool:
        return True

    def refuse(self, why: str) -> _Left:
        return self._run.refuse(why)

    def fail_for_good(self, why: str) -> _Left:
        return self._run.fail_for_good(why)

    def begin_wait(self, calls: list[AsyncPending[Any]]) -> None:
        self.flow.check_call()
        if self.unawaited:
            for call in calls:
                self.unawaited.pop(call, None)
            if not self._host.loop.ready:
                self._check_awaited()

    async def relay(self, call: AsyncPending[Any]) -> None:
        """Lets each asyncio task around a call wait by itself."""

    def abandon(self, call: AsyncPending[Any]) -> None:
        self.unawaited.pop(call, None)
        self._host.abandon([call._pending] if call._pending else [])

    def raise_failure_of_branch(self) -> None:
        """Spares an asyncio task around a call that is no step, because such a call may fail without an await."""
        for branch, error in self._host.tasks.failed:
            call = branch.watched.inner
            if branch.is_seen or _is_cancel(error) or (
                    isinstance(call, AsyncPending) and not isinstance(call._pending, _Step)):
                continue
            if branch.has_called:
                raise error
            self.flow.steps.stacks.log(f"nobody has retrieved an exception of a branch of task '{self._run.id}'", error)
