"""Makes the timers and the clock of a run's own loop durable."""

from __future__ import annotations

from typing import Any, Collection

from ..._stored._entries import _EntryKind
from ..calls._timers import _check_place_of_timer, _is_late_timer, _start_timer
from ..flow._cancellation import _shields
from ..flow._flow import _Flow
from ..flow._turns import _Wait
from ._event_loop import _HandlerLoop, _LoopTimer, _NumberedFuture
from ._loop_tasks import _LoopTask


class _DurableTimers:
    """Gives each timer of the loop that is still set when the handler is idle a timer of the task, and a wait.

    The clock starts at 0, and moves to the deadline of each timer whose end the handler sees. So it is the same in
    every run, and never ahead of the real time.
    """

    def __init__(self, flow: _Flow, loop: _HandlerLoop) -> None:
        self.open: dict[_Wait, _LoopTimer] = {}  # oldest first
        self._flow = flow
        self._loop = loop
        self._deadlines: dict[str, float] = {}  # of the task's own timers, by their entries
        self._late: set[_Wait] = set()

    def note_start(self, entry: str, seconds: float) -> None:
        self._deadlines[entry] = self._loop.now + seconds

    def note_outcome(self, entry: str) -> None:
        if entry in self._deadlines:
            self._loop.now = max(self._loop.now, self._deadlines.pop(entry))

    def has_shielded(self) -> bool:
        """Returns whether a timer is set inside uncancellable()."""
        timers = (*self.open.values(), *self._loop.new_timers)
        return any(it.context.get(_shields, 0) > 0 and not it.is_cancelled for it in timers)

    def has_unshielded(self, owner: _LoopTask) -> bool:
        timers = (*self.open.values(), *self._loop.new_timers)
        return any(it.owner is owner and not (it.context.get(_shields, 0) or it.is_cancelled) for it in timers)

    def follow(self, calls: Collection[_Wait]) -> None:
        """Lets the waits match the timers of an idle handler. calls: its other open waits"""
        flow = self._flow
        for wait in [wait for wait, it in self.open.items() if it.is_cancelled]:
            del self.open[wait], self._deadlines[wait.call]
            flow.turns.open.remove(wait)
        for timer in self._loop.new_timers:
            if not timer.is_cancelled:
                self._start(timer)
        self._loop.new_timers.clear()
        if flow.history.is_cleanup:
            self.route_cancel(calls)

    def _start(self, timer: _LoopTimer) -> None:
        flow = self._flow
        flow.cancels.shields = 1  # a cancel goes to a wait, and not to this start
        entry = flow.names.next(_EntryKind.TIMER, "mesh.timeout")
        is_late = _is_late_timer(flow, entry)
        flow.turns.open.append(wait := _Wait(entry, [_start_timer(flow, entry, timer.seconds)], 0))
        self.open[wait], self._deadlines[entry] = timer, timer.deadline
        if is_late:
            self._late.add(wait)

    def stop_sleeps(self) -> bool:
        """Stops the sleeps outside uncancellable() for an unwind(). Returns whether any branch still sleeps."""
        sleeps = {wait: it for wait, it in self.open.items() if it.is_sleep}
        for wait, timer in sleeps.items():
            wait.is_unwound = not timer.context.get(_shields, 0)
        return bool(sleeps)

    def route_cancel(self, calls: Collection[_Wait]) -> None:
        """Lets a cancel go to a call. Without one, it goes to the newest timer, such as a sleep inside a time-out."""
        sleeper = None
        if not (calls or self.has_shielded()):
            sleeper = next((wait for wait, it in reversed(self.open.items()) if _future_behind(it)), None)
        shields = 0 if sleeper else min((it.shields for it in calls), default=1)
        for wait, timer in self.open.items():
            wait.is_time_limit, wait.shields = wait is not sleeper, timer.context.get(_shields, 0) or shields

    def finish(self, wait: _Wait, cancel: BaseException | None) -> None:
        """Fires the timer whose wait has had its turn, or gives the cancel to the branch that has set it."""
        flow, timer = self._flow, self.open.pop(wait)
        if cancel is not None:
            self._loop.inject(_future_behind(timer).set_exception, cancel)
            return
        flow.history.reach(flow.history.position(wait.call))
        _check_place_of_timer(flow, wait.call, wait in self._late)
        self.note_outcome(wait.call)
        self._loop.ready.append(timer)


def _future_behind(timer: _LoopTimer) -> Any:
    """Returns the future that the owner of a timer awaits; None if the owner awaits other branches, or has ended."""
    awaited = timer.owner.watched.awaited if isinstance(timer.owner, _LoopTask) else None
    return awaited if isinstance(awaited, _NumberedFuture) and not awaited.done() else None
