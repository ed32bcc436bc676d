"""The signals that a handler takes."""

from __future__ import annotations

from typing import Any

from ..._core._errors import WrongVersion
from ..._stored._entries import _EntryKind, _signal_entry
from ..._stored._old_releases import _is_always_marked
from ..history._history import _History
from ._pending import Pending, _Waits


class _Signals:
    """Numbers the signals of one run, and marks them as taken."""

    def __init__(self, history: _History) -> None:
        self.history = history
        self.taken: dict[str, int] = {}
        self.marks: dict[str, bytes] = {}  # stored as soon as the handler goes on

    def mark_taken(self, name: str, number: int) -> None:
        """Notes that the handler has got a signal. The history gets the mark when it goes on."""
        history, signal = self.history, _signal_entry(name, number)
        mark = _EntryKind.TAKEN.entry(signal)
        history.meet_mark(name, mark)
        if mark not in history:
            if _is_always_marked(number) and not history.is_replayed():
                raise history.run.wrong_version(history.left_out(f"asks for '{signal}'"))
            self.marks[mark] = b""

    def last_taken(self) -> list[str]:
        return [_signal_entry(*it) for it in self.taken.items()]

    def store_marks(self) -> None:
        for mark, value in self.marks.items():
            self.history.store(mark, value)
        self.marks.clear()


class _Signal(Pending[Any]):
    """The next signal of a name. It gets its number when the handler takes it."""

    def __init__(self, flow: _Waits, signals: _Signals, name: str, hint: Any = Any, reply: Any = Any) -> None:
        # From Python 3.11 on, release 0.4 waited for the member of an enum under the name CLASS.MEMBER.
        super().__init__(flow, f"{name}" if _signal_entry(f"{name}", 1) in signals.history else name, hint)
        self._reply = reply
        self._signals = signals
        self._number = 0
        signals.history.knows_wait_ahead |= self._entry() in signals.history.wait_ahead

    def _convert(self, data: bytes) -> Any:
        signals, mark = self._signals, _EntryKind.TAKEN.entry(self._entry())
        try:
            if signals.history.text(mark) == "skipped":
                raise ValueError("an earlier run could not read it, and has gone on")
            return self._flow.values.convert(f"'{self._entry()}'", data, self._hint)
        except ValueError as error:  # its sender may be wrong, so a handler may skip a signal
            if mark in signals.marks:
                signals.marks[mark] = b"skipped"
            self._flow.unhandled = WrongVersion(f"the handler cannot use '{self._entry()}': {error}")
            raise self._flow.unhandled from None

    def _entry(self) -> str:
        return _signal_entry(self._name, self._number or self._signals.taken.get(self._name, 0) + 1)

    def _first_entry(self) -> str:
        return _signal_entry(self._name, 1)

    def _take(self) -> None:
        if not self._number:
            self._number = self._signals.taken[self._name] = self._signals.taken.get(self._name, 0) + 1
            self._signals.mark_taken(self._name, self._number)
