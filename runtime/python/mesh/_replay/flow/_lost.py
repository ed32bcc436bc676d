"""Tries that may still work, but whose outcomes no run learns. See "Lost tries" in docs/internals/histories.md."""

from __future__ import annotations

import time

from ..._stored._entries import _EntryKind
from ..history._history import _History
from ._tries import _Step


class _LostTries:
    """Gives the try of a dead worker, and one that has timed out, some time to end before anything is undone."""

    PATIENCE = 30  # seconds
    GRACE = 0.25  # the seconds that a try gets to stop after its time-out, before its run ends
    POLLS = 25  # during that time

    def __init__(self, history: _History) -> None:
        self._history = history
        self._untimed: dict[_Step, None] = {}  # the steps with a lost try that has no timer yet

    def meet(self, step: _Step) -> None:
        history = self._history
        while _EntryKind.START.entry(step.lost_timer(1)) in history:
            step.lost += 1
            history.meet(step.lost_timer())
        if step.name in history.begun_steps and step.name not in history:
            self._untimed[step] = None

    def _is_known(self, step: _Step) -> bool:
        """The failure of one try says nothing about another, but a supplied failure does."""
        return step.name in self._history or _EntryKind.SUPPLIED.entry(step.name) in self._history

    def lacks_timer(self, step: _Step) -> bool:
        return step in self._untimed and not self._is_known(step)

    def start_timers(self, of_all: bool = False) -> None:
        """of_all: also for the steps without an undo"""
        for step in [it for it in self._untimed if of_all or it.undo] if self._untimed else ():
            if self.lacks_timer(step):
                step.lost += 1
                self._history.start(step.lost_timer(), {"timerMillis": 1000 * self.PATIENCE})
            del self._untimed[step]

    def open_timers(self, step: _Step) -> list[str]:
        timers = [] if self._is_known(step) else [step.lost_timer(it) for it in range(1 - step.lost, 1)]
        return [it for it in timers if it not in self._history]

    def works_here(self, step: _Step) -> bool:
        """Returns whether a try that has timed out in this run is still worth a wait."""
        return any(it.is_working and self._history.run.clock() < at + self.PATIENCE for it, at in step.timed_out)

    async def await_stops(self, steps: list[_Step]) -> None:
        """Waits briefly for the tries that have just timed out, so that those which stop need no timer."""
        run, tries = self._history.run, [it for step in steps if step.undo for it in step.timed_out]
        for _ in range(self.POLLS):  # the clock of a kit stands still
            if not any(it.is_working and run.clock() < at + self.GRACE for it, at in tries):
                return
            await run.aside(time.sleep, self.GRACE / self.POLLS)

    def leave_behind(self, steps: list[_Step]) -> None:
        """Tells later runs of the timed-out tries that outlive this one."""
        for step in steps:
            if step.timed_out and step.undo and self.works_here(step):
                self._untimed[step], step.timed_out = None, ()
                self.start_timers()

    def may_act(self, step: _Step) -> bool:
        return not self._is_known(step) and (step.lost > 0 or any(it.is_working for it, _ in step.timed_out))
