"""The cancel that a clean-up gets, and the state of a key that outlasts that cancel."""

from __future__ import annotations

from typing import Any, cast

from .._core._errors import Cancelled
from .._replay.calls._key_state import _KeyState
from .._replay.flow._cancellation import _Cancellation
from .._replay.flow._flow import _Flow
from .._replay.flow._pending import Pending
from .._replay.flow._scopes import _current_scope, _Scope
from .._replay.flow._tries import _Failure, _Step
from .._replay.host._run import _storing
from .._stored._entries import _EntryKind
from .._stored._old_releases import _Feature


class _CleanupCancellation(_Cancellation):
    """The cancel of a run that is not exact. It waits for no work, and the history says whether it is sticky."""

    has_started_since = False  # whether the handler has started anything after the cancel

    def is_sticking(self) -> bool:
        return self.is_seen and _EntryKind.STICKY_CANCEL.entry() in self._history

    def is_too_late_to_shield(self) -> bool:
        return False

    def needs_settling(self, scope: _Scope) -> bool:
        return False

    def yields_to(self, pending: Pending[Any], is_earlier: bool) -> bool:
        """Yields only to results, because the cancel has caused the ends of the children."""
        return pending._entry() in self._history and (is_earlier or isinstance(pending, _Step))

    def before_winner(self, call: str, scope: _Scope) -> None:
        self.deliver(call, scope)

    async def before_work(self, call: str, scope: _Scope) -> bool:
        self.deliver(call, scope)
        return False

    def check_may_start(self) -> None:
        super().check_may_start()
        self.has_started_since = self.is_seen

    def _store(self, call: str) -> None:
        super()._store(call)
        if self._steps.rules.has_sticky_cancel:
            self._history.store(_EntryKind.STICKY_CANCEL.entry())

    def _meet(self) -> None:
        super()._meet()
        self._history.meet_call(_EntryKind.STICKY_CANCEL.entry())

    def _stop_steps(self, cancelled: Cancelled) -> None:
        for step in self._steps.all:
            if not (step.is_shielded or step in self._steps.running or self._steps.is_settled(step)):
                self._steps.give_up(step)
                step.failure = _Failure(self._history.position(_EntryKind.CANCEL.entry()), cancelled, b"")


class _CleanupKeyState(_KeyState):
    """A state that is stored only at the end, and after a cancel only if it matches the effects."""

    def __init__(self, flow: _Flow) -> None:
        super().__init__(flow.history, flow.values)
        self._cancels = cast(_CleanupCancellation, flow.cancels)
        self._despite_cancel: bytes | None = None  # the latest from inside uncancellable(), or from after the cancel
        self._is_set_after_cancel = False

    def write(self, state: Any) -> None:
        super().write(state)
        self._is_set_after_cancel = self._cancels.is_seen
        if self._cancels.is_seen or _current_scope.get().is_shielded:
            self._despite_cancel = self._next

    def warn_of_failure(self) -> None:
        if self._despite_cancel not in (None, self._history.key_state()):
            self._values.warn("the state that the handler has set inside uncancellable is not stored, because the task"
                              " has failed; compare the state of its key with its effects, and make the kind exact")

    def add_requests(self) -> None:
        history, state = self._history, self._despite_cancel
        if history.run.acts_as_0_4 or not (self._cancels.is_seen and history.run.has(_Feature.STATES_OF_CLEANUPS)):
            return super().add_requests()
        if state is None or state == history.key_state():
            return
        if self._cancels.has_started_since and not self._is_set_after_cancel:
            self._values.warn("the state that the handler has set inside uncancellable is not stored, because its"
                              " clean-up may have undone that work; set the state again after the cancel,"
                              " or make the kind exact")
            return
        history.unsent.add(_storing(_EntryKind.NEXT_KEY_STATE.entry(), state))
        history.unsent.add(_storing(_EntryKind.STATE_COUNTS.entry(), b"" if self._is_set_after_cancel else b"early"))
