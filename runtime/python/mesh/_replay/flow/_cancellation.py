"""Delivers a cancel to a handler."""

from __future__ import annotations

import abc
from typing import Any

from ..._core._errors import Cancelled
from ..._stored._entries import _EntryKind
from ..history._history import _History
from ._pending import Pending, _Effect
from ._scopes import _current_scope, _Scope
from ._signals import _Signal
from ._steps import _Steps
from ._tries import _Step


class _Cancellation(abc.ABC):
    """Decides which calls of a cancelled task raise Cancelled.

    The first new call outside uncancellable() does. If the cancel is sticky, so does each later one.
    """

    MESSAGE = "the task was cancelled, or has expired"
    MAX_REPEATS = 100_000  # a handler that catches so many cancels in one run does so in a loop without end

    def __init__(self, history: _History, steps: _Steps) -> None:
        self.known: set[Pending[Any]] = set()  # the outcomes that the handler has got
        self._history = history
        self._steps = steps
        self.is_seen = False
        self.is_unwinding = False  # whether an unwind() stops the other branches
        self._repeats = 0

    def is_pending(self) -> bool:
        return not self.is_seen and self._history.has_cancel

    def is_due(self, scope: _Scope) -> bool:
        return self._history.has_cancel and not self.is_seen and not scope.is_shielded

    def deliver(self, call: str, scope: _Scope) -> None:
        """Raises the cancel from a new call, if it is due."""
        if self.is_due(scope):
            self._store(call)
            raise self.cancel()

    def replay(self, call: str, scope: _Scope) -> None:
        """Raises the cancel if an earlier run has got it from this call."""
        if self.is_due(scope) and self._history.text(_EntryKind.CANCELLED.entry()) == call:
            self._meet()
            raise self.cancel()

    def _store(self, call: str) -> None:
        self._history.store(_EntryKind.CANCELLED.entry(), call.encode())

    def _meet(self) -> None:
        self._history.meet_call(_EntryKind.CANCELLED.entry())

    def cancel(self) -> Cancelled:
        """Ends the steps that were started before the cancel, and returns the exception."""
        self.is_seen = True
        self._stop_steps(cancelled := Cancelled(self.MESSAGE))
        return cancelled

    def check_may_start(self) -> None:
        if (self.is_unwinding or self.is_sticking()) and not _current_scope.get().is_shielded:
            raise self.repeat()

    def repeat(self) -> BaseException:
        """Returns what to raise from a call that an earlier cancel or an unwind() forbids."""
        self._repeats += 1
        if self._repeats > self.MAX_REPEATS:
            return self._steps.run.refuse(f"the handler has caught its cancel {self.MAX_REPEATS} times, and goes on;"
                                          " let Cancelled leave the loop")
        return Cancelled(self.MESSAGE if self.is_seen else "another branch has unwound the work of this one")

    def may_await(self, pending: Pending[Any]) -> bool:
        """Lets a handler ask after a sticky cancel only for earlier outcomes, such as a booking."""
        position = self._history.position
        entry, cancel = pending._entry(), position(_EntryKind.CANCEL.entry())
        outcomes = (entry, _EntryKind.FAILED.entry(entry), _EntryKind.ENDED.entry(entry))
        return pending in self.known or (
            not isinstance(pending, _Signal) and any(0 <= position(it) < cancel for it in outcomes))

    def check_may_await(self, pending: Pending[Any]) -> None:
        if _current_scope.get().is_shielded:
            return
        if self.is_unwinding or (self.is_seen and self.is_sticking() and not self.may_await(pending)):
            self.check_may_start()

    # -- the rules that belong to the run's _Endings

    @abc.abstractmethod
    def is_sticking(self) -> bool:
        """Returns whether the handler has got a cancel that each further call raises, too."""

    @abc.abstractmethod
    def is_too_late_to_shield(self) -> bool:
        """Returns whether uncancellable() has no effect."""

    @abc.abstractmethod
    def needs_settling(self, scope: _Scope) -> bool:
        """Returns whether a new call has to settle, because it would be the first to get the cancel."""

    @abc.abstractmethod
    def yields_to(self, pending: Pending[Any], is_earlier: bool) -> bool:
        """Returns whether a run sees an outcome while the cancel is due. is_earlier: than the cancel"""

    @abc.abstractmethod
    def before_winner(self, call: str, scope: _Scope) -> None:
        """May raise the cancel from a new race that has a winner."""

    @abc.abstractmethod
    async def before_work(self, call: str, scope: _Scope) -> bool:
        """May raise the cancel from a wait that cannot end yet. Returns whether the run has read a new cancel."""

    @abc.abstractmethod
    def _stop_steps(self, cancelled: Cancelled) -> None: ...


class _ExactCancellation(_Cancellation):
    """The cancel of an exact run. It reaches the open task, comes after a _Settling, and is always sticky."""

    def is_sticking(self) -> bool:
        return self.is_seen

    def is_too_late_to_shield(self) -> bool:
        """The task of an exact clean-up has ended before any uncancellable() block could begin."""
        cleanup = self._history.text(_EntryKind.CANCEL.entry()) + ":cleanup"
        return self.is_pending() and self._steps.run.id.startswith(cleanup)

    def needs_settling(self, scope: _Scope) -> bool:
        return self.is_due(scope) and _EntryKind.CANCELLED.entry() not in self._history

    def yields_to(self, pending: Pending[Any], is_earlier: bool) -> bool:
        if isinstance(pending, _Effect) and (pending._name in self._history or (
                self._steps.is_unknown(pending) and _EntryKind.SUPPLIED.entry(pending._name) not in self._history)):
            return True
        return pending.is_stopped if isinstance(pending, _Step) else is_earlier

    def before_winner(self, call: str, scope: _Scope) -> None:
        """Lets the handler get the winner."""

    async def before_work(self, call: str, scope: _Scope) -> bool:
        return await self._history.read_cancel()

    def _stop_steps(self, cancelled: Cancelled) -> None:
        self._steps.stop_unfinished(self._history.position(_EntryKind.CANCELLED.entry()), spares_shielded=True)

    def may_await(self, pending: Pending[Any]) -> bool:
        """Also admits the results that the settling has brought."""
        position = self._history.position
        is_settled = 0 <= position(pending._entry()) < position(_EntryKind.CANCELLED.entry())
        return (is_settled and pending in self._steps.effects) or super().may_await(pending)
