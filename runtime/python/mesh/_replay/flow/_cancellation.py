"""Delivers a cancel to a handler."""

from __future__ import annotations

from typing import Any

from ..._core._errors import Cancelled
from ..._stored._entries import _EntryKind
from ..history._history import _History
from ._pending import Pending
from ._scopes import _current_scope, _Scope
from ._signals import _Signal
from ._steps import _Steps
from ._tries import _Failure


class _Cancellation:
    """Decides which calls of a cancelled task raise Cancelled.

    The first new call outside uncancellable() does. If the cancel is sticky, so does each later one.
    The history keeps both decisions. The cancel of an exact run is always sticky, and comes after a _Settling.
    """

    MESSAGE = "the task was cancelled, or has expired"
    MAX_REPEATS = 100_000  # a handler that catches so many cancels in one run does so in a loop without end

    def __init__(self, history: _History, steps: _Steps, wants_sticky: bool) -> None:
        self.known: set[Pending[Any]] = set()  # the outcomes that the handler has got
        self._history = history
        self._steps = steps
        self._wants_sticky = wants_sticky and not history.run.mode.is_exact
        self.is_seen = False
        self.has_started_since = False  # whether the handler has started anything after the cancel
        self.is_unwinding = False  # whether an unwind() stops the other branches
        self._repeats = 0

    def is_too_late_to_shield(self) -> bool:
        """The task of an exact clean-up has ended before any uncancellable() block could begin."""
        cleanup = self._history.text(_EntryKind.CANCEL.entry()) + ":cleanup"
        return self._history.run.mode.is_exact and self.is_pending() and self._steps.run.id.startswith(cleanup)

    def needs_settling(self, scope: _Scope) -> bool:
        """Returns whether a new call has to settle, because it would be the first to get the cancel."""
        return self.is_due(scope) and self._history.run.mode.is_exact and _EntryKind.CANCELLED.entry() not in self._history

    def is_pending(self) -> bool:
        return not self.is_seen and self._history.has_cancel

    def is_due(self, scope: _Scope) -> bool:
        return self._history.has_cancel and not self.is_seen and not scope.is_shielded

    def is_sticking(self) -> bool:
        return self.is_seen and (self._history.run.mode.is_exact or _EntryKind.STICKY_CANCEL.entry() in self._history)

    def deliver(self, call: str, scope: _Scope) -> None:
        """Raises the cancel from a new call, if it is due."""
        if self.is_due(scope):
            self._history.store(_EntryKind.CANCELLED.entry(), call.encode())
            if self._wants_sticky:
                self._history.store(_EntryKind.STICKY_CANCEL.entry())
            raise self.cancel()

    def replay(self, call: str, scope: _Scope) -> None:
        """Raises the cancel if an earlier run has got it from this call."""
        if self.is_due(scope) and self._history.text(_EntryKind.CANCELLED.entry()) == call:
            self._history.meet_call(_EntryKind.CANCELLED.entry())
            self._history.meet_call(_EntryKind.STICKY_CANCEL.entry())
            raise self.cancel()

    def cancel(self) -> Cancelled:
        """Ends the steps that were started before the cancel, and returns the exception."""
        self.is_seen = True
        cancelled = Cancelled(self.MESSAGE)
        if self._history.run.mode.is_exact:
            self._steps.stop_unfinished(self._history.position(_EntryKind.CANCELLED.entry()), spares_shielded=True)
            return cancelled
        for step in self._steps.all:
            if not (step.is_shielded or step in self._steps.running or self._steps.is_settled(step)):
                self._steps.give_up(step)
                step.failure = _Failure(self._history.position(_EntryKind.CANCEL.entry()), cancelled, b"")
        return cancelled

    def check_may_start(self) -> None:
        if (self.is_unwinding or self.is_sticking()) and not _current_scope.get().is_shielded:
            raise self.repeat()
        self.has_started_since = self.is_seen

    def repeat(self) -> BaseException:
        """Returns what to raise from a call that an earlier cancel or an unwind() forbids."""
        self._repeats += 1
        if self._repeats > self.MAX_REPEATS:
            return self._steps.run.refuse(f"the handler has caught its cancel {self.MAX_REPEATS} times, and goes on;"
                                          " let Cancelled leave the loop")
        return Cancelled(self.MESSAGE if self.is_seen else "another branch has unwound the work of this one")

    def may_await(self, pending: Pending[Any]) -> bool:
        """Lets a sticky clean-up ask only for outcomes from before the cancel, such as a booking."""
        position = self._history.position
        entry, cancel = pending._entry(), position(_EntryKind.CANCEL.entry())
        if self._history.run.mode.is_exact and 0 <= position(entry) < position(_EntryKind.CANCELLED.entry()) and (
                pending in self._steps.effects):
            return True
        outcomes = (entry, _EntryKind.FAILED.entry(entry), _EntryKind.ENDED.entry(entry))
        return pending in self.known or (
            not isinstance(pending, _Signal) and any(0 <= position(it) < cancel for it in outcomes))

    def check_may_await(self, pending: Pending[Any]) -> None:
        if self.is_unwinding or (self.is_seen and self.is_sticking() and not self.may_await(pending)):
            self.check_may_start()
