"""The signals that a handler takes."""

from __future__ import annotations

from typing import Any

from ..._core._errors import WrongVersion
from ..._http._large import _reference_in
from ..._stored._entries import _EntryKind, _kind_of, _number_of_signal, _signal_entry, _signal_in
from ..._stored._entry_values import _parse_sent
from ..._stored._old_releases import _is_always_marked
from ..history._history import _History
from ._pending import Pending, _Waits


class _Signals:
    """Numbers the signals of one run, and marks them as taken or as set aside."""

    MAX_REASON_BYTES = 1024
    MARKS = (_EntryKind.TAKEN, _EntryKind.HEARD, _EntryKind.REPLY, _EntryKind.REJECTED)

    def __init__(self, history: _History) -> None:
        self.history = history
        self.taken: dict[str, int] = {}  # the number of the last one of each name
        self.counts: dict[str, int] = {}  # lower than that number if some are aside
        self.marks: dict[str, bytes] = {}  # stored as soon as the handler goes on
        self.fitting: dict[str, tuple[Any, bytes]] = {}  # the type and the whole value, until the handler reads one
        self._pass_wait_ahead_on()

    def number_after(self, name: str, number: int) -> int:
        """Returns the next number of a signal that is not aside."""
        number += 1
        while self.is_aside(_signal_entry(name, number)):
            number += 1
        return number

    def is_aside(self, signal: str) -> bool:
        return (entry := _EntryKind.ASIDE.entry(signal)) in self.history or entry in self.marks

    def has_new_marks(self) -> bool:
        """Returns whether the handler has gone on from something that the history has not marked."""
        return any(_kind_of(it) is not _EntryKind.ASIDE for it in self.marks)

    async def set_aside_misfit(self, signal: _Signal) -> bool:
        """Reads a signal that is there, unless an earlier run has used it. Returns whether that has set it aside."""
        history, entry, hint = self.history, signal._entry(), signal._hint
        if hint is Any or signal._number or (entry in self.fitting and self.fitting[entry][0] is hint) or any(
                it.entry(entry) in history for it in self.MARKS):
            return False
        if _reference_in(data := history.entries[entry].value):
            data = await history.run.aside(history.run.download, f"the value of '{entry}'", data)
        if why := signal._flow.values.misfit(f"'{entry}'", data, hint):
            cut = why.encode(errors="replace")[:self.MAX_REASON_BYTES]
            self.marks[_EntryKind.ASIDE.entry(entry)] = cut.decode(errors="ignore").encode()
            self._pass_wait_ahead_on()
        else:
            self.fitting[entry] = hint, data
        return bool(why)

    def _pass_wait_ahead_on(self) -> None:
        """Lets a signal that is aside stand for the next one of its name."""
        for entry in list(filter(self.is_aside, self.history.wait_ahead)):
            name = _signal_in(entry)
            self.history.wait_ahead.add(_signal_entry(name, self.number_after(name, _number_of_signal(entry))))

    def headers_of(self, signal: str) -> dict[str, str]:
        return _parse_sent(self.history.senders.get(signal, b""))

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
        self._number = self._count = 0
        self._rank = 0  # while all() waits, the number of earlier elements with the same name

    def _ask(self) -> None:
        """Notes that the handler has asked for this signal."""
        self._signals.history.knows_wait_ahead |= self._entry() in self._signals.history.wait_ahead

    def _read(self, stored: bytes) -> Any:
        if not (fitting := self._signals.fitting.pop(self._entry(), None)):
            return super()._read(stored)
        self._flow.run.note_read(self._entry())
        return self._convert(fitting[1])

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
        return _signal_entry(self._name, self._number or self._next_number())

    def _next_number(self) -> int:
        number = self._signals.taken.get(self._name, 0)
        for _ in range(self._rank + 1):
            number = self._signals.number_after(self._name, number)
        return number

    def _call(self) -> str:
        return _signal_entry(self._name, self._count or self._signals.counts.get(self._name, 0) + 1)

    def _first_entry(self) -> str:
        return _signal_entry(self._name, 1)

    def _take(self) -> None:
        if not self._number:
            self._take_number()
            self._signals.mark_taken(self._name, self._number)

    def _take_number(self) -> None:
        self._number = self._signals.taken[self._name] = self._next_number()
        self._count = self._signals.counts[self._name] = self._signals.counts.get(self._name, 0) + 1
