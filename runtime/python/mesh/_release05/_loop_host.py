"""Gives the waits of an async handler their turns, on its event loop."""

from __future__ import annotations

import asyncio
import math
import time
import zlib
from typing import Any, Awaitable, Callable, ContextManager, cast

from .._core._background import _running_loop
from .._core._errors import Cancelled, _Left
from .._core._values import T
from .._core._waiting import _call_on, _Outcome, _outcome_of, _settle, _uncut
from .._replay.calls._timers import _start_timer
from .._replay.calls._versions import _has_version
from .._replay.flow._flow import _Flow
from .._replay.flow._host import _Host
from .._replay.flow._pending import Pending
from .._replay.flow._scopes import _MAIN_SCOPE, _shielded
from .._replay.flow._tries import _Step
from .._replay.flow._turns import _Wait
from .._stored._entries import _EntryKind
from .._stored._old_releases import _Feature
from ._branches import _Awaits, _Branch, _Branches, _holding_cancels, _is_in_group, _OwnFuture, _TimeLimit
from ._guessed_names import _GuessedNames


class _LoopHost(_Host):
    """Lets one wait end, and then the handler run until it is idle.

    A turn lasts until the lookups of all branches have ended, so each run has the same waits open at each turn.
    Within a turn that has a lookup, the order of calls is not certain; rivals_of() tells _GuessedNames.
    """

    PATIENCE = 10  # for the lookups of a turn, a branch that a replay still misses, and a handler that stalls
    GRACE = 0.5  # for a blocked branch, before the run ends for a wait
    MAX_ROUNDS = 1000  # of the loop in one turn, because a branch may spin with sleep(0)
    LOCKS_MARK = _EntryKind.VERSION.entry("mesh.timeouts")

    def __init__(self, flow: _Flow, names: _GuessedNames) -> None:
        super().__init__(flow.mailbox)
        self.branches = _Branches(self.wake, lambda: not (self.is_over or self._is_between_turns),
                                  self._is_cancel_early)
        self.branches.on_expiry = self._note_expiry
        self.may_have_branches = False
        self.is_main_in_call = False
        self.is_over = False
        self.loop = asyncio.get_running_loop()
        self.own_task = cast("asyncio.Task[Any]", asyncio.current_task())  # that of the run, which is no branch
        self._flow = flow
        self._run = flow.run
        self._names = names
        self._open_requests = 0  # of the handler's calls
        self._futures: dict[_Wait, _OwnFuture] = {}
        self._limits: dict[_Wait, _TimeLimit] = {}
        self._turn_count = 0
        self._passed: set[str] = set()  # the places of noted time-outs that lie behind this run
        self._timed_out: object = None  # the owner of the time-out that a timer or the note has ended last
        self._strays: set[asyncio.Task[Any]] = set()  # the branches whose lookups have outlasted the patience
        self._bell: asyncio.Future[None] | None = None
        self._is_shaken = False  # whether a call has come between two turns
        self._calls: dict[str, list[tuple[object, str, object]]] = {}  # by series: the branch, the entry, the effect
        flow.history.meet(self.LOCKS_MARK)  # a lock that other tasks share may be free in this run
        self.begin_turn()

    def begin_turn(self, is_time_out: bool = False) -> None:
        self._is_time_out = is_time_out
        self._has_lookup = self._is_between_turns = False
        self._held_since: float | None = None
        if not self._is_shaken:
            self._calls.clear()

    def resume_turn(self) -> None:
        """Lets the turn go on, because the library itself has woken a branch."""
        self._is_between_turns = False

    # -- for the branches

    async def wait(self, wait: _Wait) -> None:
        if self.is_over:  # the run itself waits for the steps that its handler has left
            if asyncio.current_task() is not self.own_task:
                raise _Left() if asyncio.current_task() is self.branches.main else asyncio.CancelledError()
            return await super().wait(wait)
        self.turns.open.append(wait)
        future = self._futures[wait] = _OwnFuture()
        self.wake()
        try:
            (await future).get()
        except asyncio.CancelledError:
            if self._futures.pop(wait, None) is not None:
                self.turns.open.remove(wait)
                self.abandon(f"'{wait.call}'", wait.sources)
                if _is_in_group(asyncio.current_task()) and not self.is_over:
                    self._check_cut(wait)
            raise

    def holding_cancels(self) -> ContextManager[None]:
        return _holding_cancels()

    def _is_cancel_early(self) -> bool:
        """Returns whether a wait of a clean-up has yet to get Cancelled at its turn."""
        return self._flow.cancels.is_sticking() and any(not it.scope.is_shielded for it in self._futures)

    def _check_cut(self, wait: _Wait) -> None:
        """Keeps a cancel in a TaskGroup that was not held back from skipping a compensation in silence."""
        cancels = self._flow.cancels
        if wait.scope.is_shielded and not (self._is_time_out or isinstance(asyncio.current_task(), _Branch)):
            self._run.leave({"error": f"a TaskGroup has cancelled the wait for '{wait.call}' inside uncancellable();"
                                      " run the worker on a loop without a task factory, or use asyncio.gather()"})
        elif cancels.is_seen and not (wait.scope.is_shielded or self._is_time_out):
            raise Cancelled(cancels.MESSAGE) from None

    def abandon(self, what: str, sources: list[Pending[Any]]) -> None:
        """Follows asyncio, which has cancelled a wait."""
        if self.is_over:
            return
        self.wake()
        if self._is_between_turns:  # a loop that shuts down does this, too, so the task may be retried
            self._run.leave({"error": f"something outside the handler has cancelled its wait for {what}, which a later"
                                      " run could not repeat; use a signal, a timer or asyncio.wait_for()"})
        elif self._has_lookup:
            self._flow.values.warn(f"the wait for {what} is cancelled after an await outside steps, which a later run"
                                   " may not repeat; move that await into a step, or use task.sleep()")
        for step in sources:
            if isinstance(step, _Step) and not any(step in it.sources for it in self.turns.open):
                step.is_drained = not self._is_time_out
                self._flow.steps.abandon(step)

    def note_call(self) -> None:
        self._is_shaken |= self._is_between_turns and self.may_have_branches
        self.wake()

    def rivals_of(self, series: str, entry: str, effect: object) -> list[str]:
        branch, earlier = asyncio.current_task(), self._calls.setdefault(series, [])
        rivals = [other for owner, other, its_effect in earlier if owner is not branch
                  and (effect is None or effect != its_effect)] if self._has_lookup or self._is_shaken else []
        earlier.append((branch, entry, effect))
        return rivals

    def resume_main(self) -> None:
        """Begins a turn after a lookup of the handler itself, if nothing else of it is under way."""
        if (self._is_between_turns or self._has_lookup) and not self.turns.open and not (
                self.may_have_branches and self.branches.suspended()):
            self.begin_turn()
            self.wake()

    async def perform(self, request: Awaitable[T]) -> T:
        self._open_requests += 1
        try:
            return await _uncut(request, _OwnFuture())
        finally:
            self._open_requests -= 1
            self.wake()

    # -- for _Turns

    def may_park(self) -> bool:
        return all(it.done() for it in self._strays)

    def resume(self) -> None:
        self._strays.clear()
        self._is_shaken, self._held_since = False, None

    async def start(self, due: list[_Step], awaited: list[Pending[Any]]) -> None:
        await self._flow.history.flush()
        if self._run.HAS_PARALLEL_STEPS:
            self._flow.steps.start(due, False)
        else:
            await self._run.aside(self._flow.steps.start, due, False)

    async def await_work(self, poll: float | None) -> None:
        steps, history = self._flow.steps, self._flow.history
        if not (steps.has_ends() or self._run.end):
            await history.flush()
        if not steps.has_ends() and (self.is_over or (not self._run.end and self.turns.has_crossed())):
            await self.pause(poll)
        if poll:
            await history.refresh()  # events during a step come before that step's end
        steps.record_ends()

    # -- the turns

    def wake(self, _: object = None) -> None:
        """Ends a pause. Thread-safe."""
        if _running_loop() is not self.loop:
            _call_on(self.loop, self.wake)
        elif self._bell:
            _settle(self._bell, None)

    async def pause(self, seconds: float | None) -> None:
        self._bell = self.loop.create_future()
        timer = None if seconds is None else self.loop.call_later(seconds, self.wake)
        try:
            await self._bell
        finally:
            self._bell = None
            if timer:
                timer.cancel()

    async def until_idle(self, has_waits: Callable[[], bool]) -> None:
        """Returns when each branch awaits a call, a lock or another branch, or when no call is open."""
        rounds = 0
        while True:
            lookups = self._lookups() if self.may_have_branches and self._is_watching() else []
            self._has_lookup |= bool(lookups)
            if rounds < self.MAX_ROUNDS and self.branches.is_stirring(rounds):
                rounds += 1
                await asyncio.sleep(0)
                continue
            self._run.check_goes_on()
            if self._open_requests:
                await self.pause(None)
            elif lookups and has_waits():
                await self._await_lookups(lookups)
            else:
                self._is_between_turns = not lookups
                return
            rounds = 0

    def _lookups(self) -> list[asyncio.Task[Any]]:
        suspended = self.branches.suspended()
        return [it for it, awaits in suspended.items() if awaits is _Awaits.LOOKUP and it not in self._strays]

    def _is_watching(self) -> bool:
        """Spares a handler that makes all calls itself the search for its branches."""
        return self.may_have_branches and (self._flow.has_branches or not self.is_main_in_call)

    def _time_left(self, seconds: float) -> float:
        self._held_since = self._held_since or time.monotonic()
        return self._held_since + seconds - time.monotonic()

    async def _await_lookups(self, lookups: list[asyncio.Task[Any]]) -> None:
        if (left := self._time_left(self.PATIENCE)) > 0:
            for task in lookups:
                self.branches.when_resumed(task, self.wake)
            await self.pause(left)
        else:
            self._strays.update(lookups)
            self._flow.values.warn(f"a branch of the handler has awaited something outside steps for {self.PATIENCE} s,"
                                   " so the others go on without it; move that await into a step")

    def has_calls(self) -> bool:
        return bool(self._futures)

    async def await_call(self, seconds: float | None) -> None:
        """Waits while the handler awaits only other things. Its time-outs then go by the clock of the loop again."""
        wait, limit = min(self._limits.items(), key=lambda it: it[1].deadline, default=(None, None))
        if wait and limit and limit.deadline <= self.loop.time():
            self.drop(wait)
            self.branches.context.run(limit.expire)
        else:
            await self.pause(min(limit.deadline - self.loop.time(), seconds or math.inf) if limit else seconds)

    async def take_turn(self, poll: float) -> bool:
        """Lets a wait end, and returns True; or else works, or ends the run."""
        if len(self.turns.open) > 1:
            self.turns.check_no_rivals()
        if not (wait := self.turns.choose()):
            if not await self._await_blocked_branch():
                await self.turns.advance(self, poll)
            return False
        outcome = _outcome_of(self.turns.finish, wait)
        self._run.check_goes_on()
        self.begin_turn(wait.is_time_limit)
        self._turn_count += 1
        if wait.is_time_limit:
            self._expire(self._limits.pop(wait))
        else:
            _settle(self._futures.pop(wait), outcome)
        return True

    async def _await_blocked_branch(self) -> bool:
        """Gives a branch time that a shared limiter may hold, before the run ends without its calls."""
        history = self._flow.history
        seconds = self.PATIENCE if not history.is_replayed() else self.GRACE if self._flow.steps.is_idle() else 0
        if not (seconds and self.may_have_branches and any(
                awaits in (_Awaits.LOCK, _Awaits.LOOKUP) and it not in self._strays
                for it, awaits in self.branches.suspended().items()) and self._time_left(seconds) > 0):
            return False
        if history.is_replayed() and history.needs_flush():
            await history.flush()
        else:
            await self.pause(self.FIRST_POLL)
        return True

    def _expire(self, limit: _TimeLimit) -> None:
        self._timed_out = limit.owner
        self.branches.context.run(limit.expire)

    def _note_expiry(self, owner: object, branch: int) -> None:
        """Notes a time-out that the loop's clock has ended, because a faster replay may get to a call inside it."""
        if owner is not self._timed_out and not self.is_over and self._flow.history.is_at_end():
            self._names.note_expiry(f"{self._turn_count}:{branch:x}")

    def _repeat_expiry(self, found: list[_TimeLimit]) -> bool:
        """Ends a time-out that has expired in an earlier run before the present calls. Returns whether there is one."""
        names = self._names
        for limit in sorted([*found, *self._limits.values()], key=lambda it: it.deadline) if self._futures else ():
            noted = names.calls_after_expiry(place := f"{self._turn_count}:{limit.branch:x}")
            if noted is None or place in self._passed or limit.owner is self._timed_out:
                continue
            calls = zlib.crc32(" ".join(sorted(it.call for it in self._futures)).encode())
            if calls == noted or self._flow.history.is_at_end():
                names.note_expiry(place, calls)
                self._passed.add(place)
                continue
            for wait in [wait for wait, it in self._limits.items() if it is limit]:
                self.drop(wait)
            limit.disarm()
            self.begin_turn(is_time_out=True)
            self._expire(limit)
            return True
        return False

    def _has_timers_around_locks(self) -> bool:
        """Returns False for a task that has passed such a time-out without a timer, as release 0.5 did.

        Also returns False while only steps are awaited. Their work may fill a queue, which a replay would not repeat.
        """
        if all(isinstance(it, _Step) for wait in self._futures for it in wait.sources):
            return False
        flow = self._flow
        may_mark = self._run.has(_Feature.TIMERS_AROUND_LOCKS) or self.LOCKS_MARK in flow.history
        with _shielded():  # a cancel goes to a call
            return may_mark and _has_version(flow, self.LOCKS_MARK)

    def follow_time_limits(self) -> bool:
        """Replaces each time-out of asyncio around a call or a lock by a timer of the task, which outlasts the run.

        Returns whether it has woken a branch instead.
        """
        flow, branches, found = self._flow, self.branches, []
        if self._futures and self._is_watching():
            found = branches.time_limits(branches.suspended())
            if any(it.is_around_lock for it in found) and not self._has_timers_around_locks():
                found = [it for it in found if not it.is_around_lock]
        elif self._futures and branches.main:
            found = branches.time_limits({branches.main: _Awaits.CALL})
        if not (found or self._limits):
            return False
        for wait, limit in list(self._limits.items()):
            if not limit.is_active() or any(it.owner is limit.owner for it in found):
                self.drop(wait)
        if self._repeat_expiry(found):
            return True
        for limit in found:
            limit.disarm()
            entry = flow.names.next(_EntryKind.TIMER, "mesh.timeout")
            with _shielded():  # a cancel goes to the call inside
                timer = _start_timer(flow, entry, limit.deadline - self.loop.time())
            self.turns.open.append(wait := _Wait(entry, [timer], _MAIN_SCOPE))
            wait.is_time_limit, self._limits[wait] = True, limit
        for wait in self._limits:
            wait.scope = wait.scope.with_shields(min((it.scope.shields for it in self._futures), default=1))
        return False

    def drop(self, wait: _Wait) -> None:
        """Ends a wait without a turn. Its steps go on."""
        self.turns.open.remove(wait)
        self._limits.pop(wait, None)
        if future := self._futures.pop(wait, None):
            future.cancel()

    def close(self) -> None:
        """Takes the handler out of its wait, and cancels its other branches."""
        self.is_over, main = True, self.branches.main
        if main and not main.done():
            own = getattr(main, "_fut_waiter", None)
            if isinstance(own, _OwnFuture):
                _settle(own, _Outcome(None, _Left()))
            else:
                main.cancel()
        for wait in list(self.turns.open):
            self.drop(wait)
        self.branches.release_cancels(is_forced=True)

    def release(self) -> None:
        if self.branches.release():  # or else a branch may still make a call
            self._flow.steps.on_end = None
            self._flow.use_plain_host()
