"""The state of a task's key, and which state a run ends with. See "Cancels" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Any

from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _Feature
from ..flow._cancellation import _Cancellation
from ..flow._scopes import _current_scope
from ..history._history import _History
from ..history._run_values import _RunValues
from ..host._run import _storing


class _KeyState:
    """A run's copy of its key's state."""

    def __init__(self, history: _History, values: _RunValues, cancels: _Cancellation) -> None:
        self._history = history
        self._values = values
        self._cancels = cancels
        self._type: Any = Any  # as the handler has read it
        self._next: bytes | None = None
        self._despite_cancel: bytes | None = None  # the latest from inside uncancellable(), or from after the cancel
        self._is_set_after_cancel = False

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
        self._is_set_after_cancel = self._cancels.is_seen
        if self._cancels.is_seen or _current_scope.get().is_shielded:
            self._despite_cancel = self._next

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

    def warn_of_failure(self) -> None:
        if self._despite_cancel not in (None, self._history.key_state()):
            self._values.warn("the state that the handler has set inside uncancellable is not stored, because the task"
                              " has failed; compare the state of its key with its effects, and make the kind exact")

    def add_requests(self) -> None:
        """Adds the state that goes with a result, unless it stays as it is."""
        history = self._history
        if history.has_exact_mark():
            return self.store()
        is_after_cancel = (self._cancels.is_seen and history.run.has(_Feature.STATES_OF_CLEANUPS)
                           and not history.run.acts_as_0_4)
        state = self._despite_cancel if is_after_cancel else self._next
        if state is None or state == history.key_state():
            return
        if is_after_cancel and self._cancels.has_started_since and not self._is_set_after_cancel:
            self._values.warn("the state that the handler has set inside uncancellable is not stored, because its"
                              " clean-up may have undone that work; set the state again after the cancel,"
                              " or make the kind exact")
            return
        history.unsent.add(_storing(_EntryKind.NEXT_KEY_STATE.entry(), state))
        if is_after_cancel:
            when = b"" if self._is_set_after_cancel else b"early"
            history.unsent.add(_storing(_EntryKind.STATE_COUNTS.entry(), when))
