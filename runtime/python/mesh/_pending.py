"""The outcomes that a handler can wait for."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Generic

from ._entries import _EntryKind, _signal_entry
from ._errors import WrongVersion
from ._typed import _read_as
from ._values import T

if TYPE_CHECKING:
    from ._flow import _Flow


class Pending(Generic[T]):
    """The outcome of a step, a child, a timer or a signal, which may not be there yet."""

    def __init__(self, flow: _Flow, entry: str, hint: Any = Any) -> None:
        self._hint = hint
        self._flow = flow
        self._name = entry

    def get(self) -> T:
        """Waits for the outcome, and returns the result or raises the failure."""
        with self._flow.call():
            result: T = self._flow.get(self)
            return result

    def _entry(self) -> str:
        return self._name

    def _take(self) -> None:
        """Notes that the handler uses this outcome."""

    def _read(self, stored: bytes) -> Any:
        """Returns what the handler gets for the value of the entry."""
        return self._convert(self._flow.run.download(f"the value of '{self._entry()}'", stored))

    def _convert(self, data: bytes) -> Any:
        return self._flow.decode(f"'{self._entry()}'", data, self._hint)


class _Signal(Pending[Any]):
    """The next signal of a name. It gets its number when the handler takes it."""

    _number = 0

    def _convert(self, data: bytes) -> Any:
        flow, mark = self._flow, _EntryKind.TAKEN.entry(self._entry())
        try:
            if flow.history.text(mark) == "skipped":
                raise ValueError("an earlier run could not read it, and has gone on")
            return _read_as(data, self._hint)
        except ValueError as error:  # its sender may be wrong, so a handler may skip a signal
            if mark in flow.marks:
                flow.marks[mark] = b"skipped"
            flow.unhandled = WrongVersion(f"the handler cannot use '{self._entry()}': {error}")
            raise flow.unhandled from None

    def _entry(self) -> str:
        return _signal_entry(self._name, self._number or self._flow.signals_taken[self._name] + 1)

    def _take(self) -> None:
        if not self._number:
            self._flow.signals_taken[self._name] += 1
            self._number = self._flow.signals_taken[self._name]
            self._flow.mark_taken(self._name, self._number)
