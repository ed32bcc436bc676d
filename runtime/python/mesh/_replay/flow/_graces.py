"""Puts off the interrupt of a try with an undo, because no interrupt can call a request back."""

from __future__ import annotations

import threading
from typing import Callable

from ._tries import _Step


class _Graces:
    """The tries of one run that work on for the undo_grace of their kind. Thread-safe."""

    def __init__(self, millis: int) -> None:
        self._millis = millis
        self._alarms: dict[_Step, Callable[[], object]] = {}  # each function turns one off
        self._lock = threading.Lock()

    def covers(self, step: _Step) -> bool:
        return bool(self._millis and step.undo) and not (step.is_spared() or step.is_interrupted)

    def stop(self, step: _Step) -> None:
        """Interrupts the present try, at once or after its grace. A second call does not prolong the grace."""
        with self._lock:
            if not self.covers(step):
                step.interrupt()
            elif not step.has_grace:
                step.has_grace = True
                try:
                    self._alarms[step] = step._flow.run.set_alarm(self._millis / 1000, lambda: self._expire(step))
                except RuntimeError as error:
                    step._flow.run.leave({"error": f"the grace of step '{step.name}' has no thread: {error}"})

    def end(self, step: _Step) -> None:
        """Learns that the present try has ended."""
        with self._lock:
            self._alarms.pop(step, bool)()

    def _expire(self, step: _Step) -> None:
        with self._lock:
            if step in self._alarms and not (step.is_interrupted or step._flow.run.is_over()):
                step._flow.values.warn(
                    f"step '{step.name}' was interrupted after its grace of {self._millis} ms, and may still have its"
                    " effect after its undo; raise undo_grace, or let the other system refuse the keys that were"
                    " undone")
                step.interrupt()
