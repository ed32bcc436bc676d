"""The state of a task's key, and which state a run ends with. See "Cancels" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Any

from ..._stored._entries import _EntryKind
from ..history._history import _History
from ..history._run_values import _RunValues
from ..host._run import _storing


class _KeyState:
    """A run's copy of its key's state."""

    def __init__(self, history: _History, values: _RunValues) -> None:
        self._history = history
        self._values = values
        self._type: Any = Any  # as the handler has read it
        self._next: bytes | None = None

    def _present(self) -> bytes:
        if (state := self._history.key_state()) is None:
            raise self._history.run.refuse("the handler uses the state of a key, but its task has no key;"
                                           " submit the task with one")
        return state if self._next is None else self._next

    def read(self, default: Any, hint: Any) -> Any:
        state = self._present()
        self._history.run.note_read(_EntryKind.KEY_STATE.entry())
        self._type = self._type if hint is Any else hint
        return self._values.read_key_state(state, hint) if state else default

    def write(self, state: Any) -> None:
        present = self._present()
        self._next = b"" if state is None else self._values.write_key_state(state, self._type, present)

    def after_result(self) -> bytes | None:
        """Returns the state that the run's result leaves; None without a key, and in a clean-up, which may drop it."""
        if self._history.has_cancel:
            return None
        return self._history.key_state() if self._next is None else self._next

    def store(self) -> None:
        """Stores a changed state of an exact workflow, but none that a replay has only passed through."""
        history, entry = self._history, _EntryKind.NEXT_KEY_STATE.entry()
        if self._next is not None and history.has_exact_mark() and history.is_replayed():
            if self._next != (history.entries[entry].value if entry in history else history.key_state()):
                history.store(entry, self._next)

    def add_requests(self) -> None:
        """Adds the state that goes with a result, unless it stays as it is."""
        history = self._history
        if history.has_exact_mark():
            self.store()
        elif self._next is not None and self._next != history.key_state():
            history.unsent.add(_storing(_EntryKind.NEXT_KEY_STATE.entry(), self._next))
