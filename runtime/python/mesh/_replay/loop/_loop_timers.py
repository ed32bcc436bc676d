"""Makes the timers and the clock of a run's own loop durable."""

from __future__ import annotations

from typing import Collection

from ..._stored._entries import _EntryKind
from ..calls._timers import _check_place_of_timer, _is_late_timer, _start_timer
from ..flow._flow import _Flow
from ..flow._scopes import _MAIN_SCOPE, _current_scope, _Scope, _shielded
from ..flow._turns import _Wait
from ._event_loop import _HandlerLoop, _LoopTimer
from ._loop_tasks import _LoopTask


class _DurableTimers:
    """Gives each timer of the loop that is still set when the handler is idle a timer of the task, and a wait.

    The clock starts at 0, and moves to the deadline of each timer whose end the handler sees. So it is the same in
    every run, and never ahead of the real time.

    All timers have one rule: a cancel or an unwind() goes to the calls first, and then to the newest timer.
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
        return any(_shields_of(it) and not it.is_cancelled for it in timers)

    def has_unshielded(self, owner: _LoopTask) -> bool:
        timers = (*self.open.values(), *self._loop.new_timers)
        return any(it.owner is owner and not (_shields_of(it) or it.is_cancelled) for it in timers)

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
        self.route_cancel(calls)

    def _start(self, timer: _LoopTimer) -> None:
        flow = self._flow
        entry = flow.names.next(_EntryKind.TIMER, "mesh.timeout")
        is_late = _is_late_timer(flow, entry)
        with _shielded():  # a cancel goes to a wait, and not to this start
            started = _start_timer(flow, entry, timer.seconds)
        flow.turns.open.append(wait := _Wait(entry, [started], _scope_of_timer(timer).with_shields(0)))
        self.open[wait], self._deadlines[entry] = timer, timer.deadline
        if is_late:
            self._late.add(wait)

    def stop_newest(self, unwinders: list[_LoopTask]) -> bool:
        """Stops one timer for an unwind(), once no call is open. Returns whether that call still has to wait."""
        timers = {wait: it for wait, it in self.open.items() if not any(branch.is_inside(it) for branch in unwinders)}
        if newest := _newest_to_stop(timers):
            newest.is_unwound = True
        return bool(newest) or any(map(_shields_of, timers.values()))

    def route_cancel(self, calls: Collection[_Wait]) -> None:
        """Lets a cancel go to a call. Without one, it goes to the newest timer, such as a sleep inside a time-out."""
        is_paused = self._flow.mailbox.is_paused
        calls = [it for it in calls if not is_paused(it)]
        timers = {wait: it for wait, it in self.open.items() if not is_paused(wait)}
        newest = None if calls else _newest_to_stop(timers)
        shields = 0 if newest else min((it.scope.shields for it in calls), default=1)
        for wait, timer in timers.items():
            wait.is_time_limit, wait.scope = wait is not newest, wait.scope.with_shields(_shields_of(timer) or shields)

    def finish(self, wait: _Wait, cancel: BaseException | None) -> None:
        """Fires the timer whose wait has had its turn, or gives the cancel to the branch that has set it."""
        flow, timer = self._flow, self.open.pop(wait)
        if cancel is not None and isinstance(timer.owner, _LoopTask):
            self._loop.inject(timer.owner.throw, cancel)
            return
        flow.history.reach(flow.history.position(wait.call))
        _check_place_of_timer(flow, wait.call, wait in self._late)
        self.note_outcome(wait.call)
        flow.fired_timers.append(wait.call)
        self._loop.ready.append(timer)


def _scope_of_timer(timer: _LoopTimer) -> _Scope:
    return timer.context.get(_current_scope, _MAIN_SCOPE)


def _shields_of(timer: _LoopTimer) -> int:
    return _scope_of_timer(timer).shields


def _newest_to_stop(timers: dict[_Wait, _LoopTimer]) -> _Wait | None:
    """Leaves out a timer whose branch has ended or is inside uncancellable(). Timers in such a block end first."""
    if any(map(_shields_of, timers.values())):
        return None
    return next((wait for wait, it in reversed(timers.items())
                 if isinstance(it.owner, _LoopTask) and not (it.owner.done() or it.owner.block)), None)
