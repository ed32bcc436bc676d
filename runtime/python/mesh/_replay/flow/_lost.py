"""Tries that may still work, but whose outcomes no run learns. See "Lost tries" in docs/internals/histories.md."""

from __future__ import annotations

import math
import time
from typing import NamedTuple

from ..._stored._entries import _EntryKind
from ..history._history import _History
from ._tries import _Step, _Try


class _Straggler(NamedTuple):
    """A try whose work has outlasted its end."""

    tried: _Try
    ended_at: float  # by the run's clock
    really_ended_at: float  # the clock of a kit stands still


class _LostTries:
    """Gives the try of a dead worker, and a _Straggler, some time to end before anything is undone."""

    PATIENCE = 30  # seconds
    GRACE = 0.25  # the seconds that a try gets to stop after its time-out, before its run ends
    POLLS = 25  # during that time

    def __init__(self, history: _History) -> None:
        self._history = history
        self._untimed: dict[_Step, None] = {}  # the steps with a lost try that has no timer yet
        self._stragglers: dict[_Step, list[_Straggler]] = {}

    def follow(self, ended: _Try) -> None:
        """Learns of a try that has failed, or has ended after an interrupt. Thread-safe."""
        ended.was_stopped = bool(ended.jobs)
        if ended.has_timed_out or ended.was_stopped:
            straggler = _Straggler(ended, self._history.run.clock(), time.monotonic())
            self._stragglers.setdefault(ended.step, []).append(straggler)

    def meet(self, step: _Step) -> None:
        history = self._history
        while _EntryKind.START.entry(step.lost_timer(1)) in history:
            step.lost += 1
            history.meet(step.lost_timer())
        if step.name in history.begun_steps and step.name not in history:
            self._untimed[step] = None

    def _is_known(self, step: _Step) -> bool:
        """The failure of one try says nothing about another, but a supplied failure does."""
        return step._stands or step.name in self._history or _EntryKind.SUPPLIED.entry(step.name) in self._history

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
        """Returns whether a straggler is still worth a wait."""
        return self._works_within(step, self.PATIENCE)

    def _works_within(self, step: _Step, seconds: float) -> bool:
        return not step._stands and any(
            it.tried.is_working and self._history.run.clock() < it.ended_at + seconds
            and time.monotonic() < it.really_ended_at + seconds for it in self._stragglers.get(step, ()))

    async def await_stops(self) -> None:
        """Waits briefly for the new stragglers, so that those which stop need no timer."""
        while any(it.undo and self._works_within(it, self.GRACE) for it in self._stragglers.copy()):
            await self._history.run.aside(time.sleep, self.GRACE / self.POLLS)

    def leave_behind(self) -> None:
        """Tells later runs of the stragglers that outlive this one."""
        for step in self._stragglers.copy():
            if step.undo and self.works_here(step):
                self._untimed[step] = None
                del self._stragglers[step]
                self.start_timers()

    def may_act(self, step: _Step) -> bool:
        return not self._is_known(step) and (step.lost > 0 or self._works_within(step, math.inf))
