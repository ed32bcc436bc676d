"""Finds the wait for a signal that has lost a race of asyncio, and is forgotten. Only checked runs use this."""

from __future__ import annotations

from typing import Any

from ..calls._awaiting import AsyncPending
from ._event_loop import _RULE_5
from ._loop_tasks import _LoopTask, _LoopTasks


class _Racer(_LoopTask):
    """An asyncio task around one call. A race shows by the callbacks that asyncio.wait() adds and removes."""

    watchers = -1  # its loop adds the first callback
    has_lost = False
    forgotten_signal = ""  # which it has awaited after its race, while no code has asked about it since

    def add_done_callback(self, callback: Any, /, **options: Any) -> None:
        self.watchers, self.has_lost, self.forgotten_signal = self.watchers + 1, False, ""
        super().add_done_callback(callback, **options)

    def remove_done_callback(self, callback: Any, /) -> int:
        self.watchers -= (count := super().remove_done_callback(callback))
        self.has_lost = not self.watchers
        return count

    def done(self) -> bool:
        self.forgotten_signal = ""
        return super().done()

    def cancel(self, msg: Any = None) -> bool:
        """A cancel after other waits comes too late, so it does not count as asking."""
        forgotten, is_cancelled = self.forgotten_signal, super().cancel(msg)
        self.forgotten_signal = forgotten
        return is_cancelled


class _RaceLosers:
    """Watches the branches of one run, and changes nothing in it."""

    def __init__(self) -> None:
        self._racers: list[_Racer] = []

    def new_branch(self, group: _LoopTasks, coroutine: Any, **options: Any) -> _LoopTask:
        if not isinstance(coroutine, AsyncPending):
            return _LoopTask(group, coroutine, **options)
        self._racers.append(_Racer(group, coroutine, **options))
        return self._racers[-1]

    def note_turn(self, signals: dict[Any, str]) -> None:
        """signals: the names of those that could end this turn, by the futures of their waits"""
        for racer in self._racers if signals else ():
            if racer.has_lost and racer.watched.awaited in signals:
                racer.forgotten_signal = signals[racer.watched.awaited]

    def mistakes(self) -> list[str]:
        """Call it when the handler has ended."""
        return [f"{_RULE_5}. The wait for the signal '{it.forgotten_signal}' has lost a race of asyncio, and goes on,"
                " so it can take a signal that nobody reads. Race with task.first(), or cancel the loser at once"
                for it in self._racers if it.forgotten_signal]
