"""Runs an async handler on an event loop that it shares with other code."""

from __future__ import annotations

import asyncio
import types
from typing import Any, Callable, Coroutine, Generator, cast

from .._core._background import _running_loop
from .._core._errors import _is_cancel, _Left
from .._core._waiting import _Outcome, _settle
from .._replay.calls._awaiting import _NO_BRANCH, AsyncPending
from .._replay.calls._joins import _all_outcomes
from .._replay.flow._flow import _Flow
from .._replay.flow._tries import _awaited_value_of, _Step
from .._stored._entries import _EntryKind
from ._branches import _Awaits, _Branch, _gathered, _owner_of_branch, _OwnFuture
from ._guessed_names import _GuessedNames
from ._loop_host import _LoopHost


@types.coroutine
def _pass_on(future: Any) -> Generator[Any, None, None]:
    yield future


class _Driver:
    """Runs an async handler on the event loop, beside the _LoopHost that gives its waits their turns.

    The driver sees all that the handler itself awaits. There, asyncio.gather() over calls is one all(), and a
    begun call in an asyncio task waits only once the handler awaits it. Release 0.4 has stored them that way.
    """

    _host: _LoopHost

    def __init__(self, flow: _Flow) -> None:
        self.flow = flow
        self.unawaited: dict[AsyncPending[Any], None] = {}
        self._run = flow.run
        self._names = cast(_GuessedNames, flow.names)
        self._relays: dict[Any, _OwnFuture] = {}  # by the asyncio task around a call
        self._dormant: dict[Any, AsyncPending[Any]] = {}  # the same, until that task waits
        self._released: set[Any] = set()  # those tasks that wait by themselves
        self._callers: set[Any] = set()
        self._stalled_since: float | None = None

    async def call(self, handler: Callable[[], Coroutine[Any, Any, Any]]) -> _Outcome:
        """Gives the handler its turns until it has ended."""
        flow = self.flow
        flow.host = self._host = _LoopHost(flow, self._names)
        try:
            with self._run.cancelled_by_loss(self._host.own_task):
                outcome = await self._drive(handler)
                return _Outcome(await _awaited_value_of(outcome.value)) if outcome.error is None else outcome
        finally:
            self._names.rivals_of = None
            await flow.history.unsent.upload()

    # -- for the calls

    def _is_branch(self) -> bool:
        return _running_loop() is self._host.loop and _owner_of_branch.get() is self._host.branches

    def _note_call(self) -> None:
        host = self._host
        if self._is_branch():
            if not self.is_main():
                self._note_caller(asyncio.current_task())
                self.flow.has_branches = self._names.has_branches = host.may_have_branches = True
            if host.is_over:  # the run has ended without this branch
                raise _Left() if self.is_main() else asyncio.CancelledError()
            host.note_call()

    def _note_caller(self, branch: asyncio.Task[Any] | None) -> None:
        if branch and not (branch in self._callers or isinstance(branch, _Branch)):
            self.flow.values.warn("the worker's task factory has not made a branch, so the sets of asyncio.wait() have"
                                  " another order in each run; go through your own list of the tasks")
        self._callers.add(branch)
        if branch:
            self._host.branches.add(branch)

    def is_main(self) -> bool:
        return asyncio.current_task() is self._host.branches.main

    has_certain_order = is_main

    def refuse(self, why: str) -> _Left:
        return self._wake(self._run.refuse(why))

    def fail_for_good(self, why: str) -> _Left:
        return self._wake(self._run.fail_for_good(why))

    def _wake(self, left: _Left) -> _Left:
        self._host.wake()
        return left

    def begin_wait(self, calls: list[AsyncPending[Any]]) -> None:
        self.flow.check_call()
        for call in calls:
            self.unawaited.pop(call, None)
        if self.unawaited and not self._host.branches.is_stirring():
            self._check_awaited()

    def _check_awaited(self) -> None:
        if self.unawaited and not self._run.end:
            raise self.refuse(f"the handler goes on without waiting for {next(iter(self.unawaited))._what}; await it")

    async def relay(self, call: AsyncPending[Any]) -> _Outcome | None:
        wrapper = asyncio.current_task()
        self.unawaited.pop(call, None)
        if self._host.is_over:
            raise asyncio.CancelledError()
        if wrapper not in self._relays:
            self._relays[wrapper], self._dormant[wrapper] = _OwnFuture(), call
            self._host.wake()
        try:
            outcome: _Outcome | None = await self._relays[wrapper]
            return outcome
        except asyncio.CancelledError:
            if self._dormant.pop(wrapper, None) is not None:
                self.abandon(call)
            raise

    def abandon(self, call: AsyncPending[Any]) -> None:
        self.unawaited.pop(call, None)
        self._host.abandon(call._what, [call._pending] if call._pending else [])

    def raise_failure_of_branch(self) -> None:
        """Raises the first exception that nobody has retrieved from a branch with calls, and warns of other such."""
        for branch in self._failed_branches():
            if branch in self._callers or isinstance(branch.get_coro(), AsyncPending):
                branch.result()
            self.flow.values.warn("an asyncio task of the handler has raised an exception that nobody has retrieved,"
                                  " so a part of its work is not done; await that task")

    def _failed_branches(self) -> list[asyncio.Task[Any]]:
        """Leaves out an asyncio task around a call that is no step, because such a call may fail without an await."""
        return [it for it in self._host.branches.failed()
                if not isinstance(call := it.get_coro(), AsyncPending) or isinstance(call._pending, _Step)]

    # -- the turns

    async def _drive(self, handler: Callable[[], Coroutine[Any, Any, Any]]) -> _Outcome:
        flow, host = self.flow, self._host
        flow.is_handler, flow.refuse_caller = self._is_branch, lambda: self.refuse(_NO_BRANCH)
        flow.note_call = self._note_call
        flow.steps.on_end, self._names.rivals_of = host.wake, host.rivals_of
        main = host.branches.main = host.branches.context.run(host.loop.create_task, self._run_main(handler))
        try:
            await self._give_turns(main)
            if (error := main.result().error) is None or _is_cancel(error):
                self.raise_failure_of_branch()
            flow.has_result = error is None
        except asyncio.CancelledError:
            flow.may_drain = False
            if not self._run.is_lost:
                self._run.leave({"error": "asyncio has cancelled the handler; stop the worker before its loop"})
        finally:
            host.close()
            for relay in self._relays.values():
                relay.cancel()
            for caller in filter(None, self._callers) if self._run.end or self._run.is_lost else ():
                caller.add_done_callback(_take_exception)
            outcome: _Outcome = await main
        return outcome

    async def _give_turns(self, main: asyncio.Task[_Outcome]) -> None:
        host, poll = self._host, self._host.FIRST_POLL
        while True:
            await host.until_idle(lambda: bool(host.has_calls() or self._dormant) and not main.done())
            has_woken = self._drop_leftovers(main.result().error is None) if main.done() else self._release_wrappers()
            if has_woken or host.branches.release_cancels():
                host.resume_turn()
                continue
            if host.follow_time_limits():
                continue
            if host.has_calls():
                self._check_awaited()
                self._stalled_since = None
                poll = host.FIRST_POLL if await host.take_turn(poll) else min(2 * poll, host.LONGEST_POLL)
            elif main.done():
                return
            else:
                await host.await_call(self._check_stall())

    def _check_stall(self) -> float | None:
        """Fails a handler that seems to wait for a dead branch. Returns the seconds until the next check."""
        host, failed = self._host, self._failed_branches()
        if not failed or (self._callers.isdisjoint(failed) and _Awaits.LOOKUP in host.branches.suspended().values()):
            self._stalled_since = None  # a handler may await such a task after a long lookup
        elif self._stalled_since is None:
            self._stalled_since = host.loop.time()
        elif host.loop.time() - self._stalled_since >= host.PATIENCE:
            failed[0].result()
        return host.PATIENCE / 10 if failed else None

    def _release_wrappers(self) -> bool:
        """Lets the asyncio tasks around calls wait by themselves, and returns whether there are any."""
        if not self._dormant:
            return False
        is_needed = self.flow.has_branches or not self._host.is_main_in_call
        wrappers = [it for it, call in self._dormant.items() if is_needed or not call._pending]
        for wrapper in wrappers:
            del self._dormant[wrapper]
            self._released.add(wrapper)
            _settle(self._relays[wrapper], None)
        return bool(wrappers)

    def _drop_leftovers(self, has_returned: bool) -> bool:
        """Ends the branches of an ended handler, except inside uncancellable(), or after a success in a step."""
        dropped = [it for it in self.flow.turns.open if not (
            it.is_time_limit or it.scope.is_shielded or self.flow.cancels.is_sticking()
            or (has_returned and any(isinstance(source, _Step) for source in it.sources)))]
        if has_returned:
            self._warn_of_lost_work([f"'{it.call}'" for it in dropped] + [it._what for it in self._dormant.values()])
        if not dropped and all(it.is_time_limit for it in self.flow.turns.open):
            dropped = list(self.flow.turns.open)
        for wait in dropped:
            self._host.drop(wait)
        return bool(dropped)

    def _warn_of_lost_work(self, awaited: list[str]) -> None:
        """Warns of waits that will never end. An asyncio task around a single call has no further work to lose."""
        unfinished = (it for it in self._callers if it and not it.done())
        if awaited and any(not isinstance(it.get_coro(), AsyncPending) for it in unfinished):
            self.flow.values.warn(f"the handler has returned while a branch still waits for {awaited[0]}, so the rest"
                                  " of that branch never runs; await each asyncio task, or cancel it")

    # -- the handler itself

    async def _run_main(self, handler: Callable[[], Coroutine[Any, Any, Any]]) -> _Outcome:
        host, error = self._host, None
        try:
            coroutine = host.branches.handler = handler()
            while True:
                try:
                    awaited = coroutine.send(None) if error is None else coroutine.throw(error)
                except StopIteration as end:
                    self._check_awaited()
                    return _Outcome(end.value)
                try:
                    error = None
                    await self._serve(awaited)
                except BaseException as thrown:
                    error = thrown
        except BaseException as thrown:  # a SystemExit would stop the loop
            return _Outcome(None, thrown)
        finally:
            host.wake()

    async def _serve(self, awaited: Any) -> None:
        host, calls = self._host, {}
        host.may_have_branches = host.may_have_branches or host.branches.is_stirring()
        if host.may_have_branches and not isinstance(awaited, _OwnFuture):
            futures = dict.fromkeys(_gathered(awaited))
            calls = {it: call for it in futures if isinstance(it, asyncio.Task) and it not in self._released
                     and isinstance(call := it.get_coro(), AsyncPending)}
            calls = calls if len(calls) == len(futures) else {}
        is_call = host.is_main_in_call = bool(calls) or isinstance(awaited, _OwnFuture)
        try:
            if calls:
                await self._wait_for_wrappers(awaited, calls)
            await _pass_on(awaited)
        finally:
            host.is_main_in_call = False
            if not is_call:
                host.resume_main()

    async def _wait_for_wrappers(self, awaited: Any, wrapped: dict[Any, AsyncPending[Any]]) -> None:
        """Waits for all calls, and then ends their asyncio tasks in the order of the list."""
        flow, calls = self.flow, list(wrapped.values())
        awaited.add_done_callback(_take_exception)  # the run may end before
        for wrapper in wrapped:
            self._dormant.pop(wrapper, None)
            self._relays.setdefault(wrapper, _OwnFuture())
        try:
            if awaited in wrapped:
                outcomes = [_Outcome(await calls[0]._wait())]
            else:
                self.begin_wait(calls)
                pending = [it._started() for it in calls]
                flow.check_own(pending)
                outcomes = await _all_outcomes(flow, flow.names.next(_EntryKind.ALL), pending)
        except Exception as error:
            outcomes = [_Outcome(None, error)] * len(calls)
        except BaseException:
            awaited.cancel()
            raise
        for wrapper, outcome in zip(wrapped, outcomes):
            _settle(self._relays[wrapper], outcome)


def _take_exception(future: asyncio.Future[Any]) -> None:
    """Keeps asyncio from logging the end of the run as an error that nobody has seen."""
    if not future.cancelled():
        future.exception()
