"""Gives listeners their signals. See "Listeners" and "Signals that do not fit" in docs/internals/histories.md."""

from __future__ import annotations

import collections
import contextvars
from typing import Any, Awaitable, Callable, Iterator, NamedTuple

from ..._core._blocks import _block
from ..._core._errors import _is_cancel
from ..._core._values import Json
from ..._core._waiting import _Outcome
from ..._stored._entries import _EntryKind, _signal_in
from ..._stored._entry_values import _Heard
from ..._stored._old_releases import _Feature
from ._cancellation import _Cancellation
from ._pending import Pending
from ._scopes import _current_scope, _Scope
from ._signals import _Signal, _Signals
from ._tries import _Step
from ._turns import _Turns, _Wait

_LISTENER_FAILED: Json = {"waitFor": []}  # an end that only takes the handler out of its calls


class _Listener:
    """ask: returns the next signal of its name. call: runs the user's function for a signal"""

    def __init__(self, ask: Callable[[], _Signal], call: Callable[[_Signal], Awaitable[_Outcome]]) -> None:
        self.ask = ask
        self.call = call
        self.next = ask()
        self.context = contextvars.copy_context()
        self.is_shielded = _current_scope.get().is_shielded


class _Hearing(NamedTuple):
    """A call of a listener that is due."""

    listener: _Listener
    signal: _Signal
    scope: _Scope


class _Mailbox:
    """Does all that comes before a turn of an exact run: it sets misfits aside, and gives signals to listeners."""

    def __init__(self, turns: _Turns, signals: _Signals, cancels: _Cancellation,
                 cross_border: Callable[[str], None]) -> None:
        self.listeners: dict[str, _Listener] = {}  # by the names of their signals, oldest first
        self.running = ""  # the signal whose listener has not returned yet
        self.skipped_cleanup = ""  # the name of the listener whose failure has cut a clean-up short
        self.paused: list[_Wait] = []  # the wait on whose stack a plain listener runs
        self.is_testing = False  # whether the condition of an until() runs
        self.turns = turns
        self._signals = signals
        self._cancels = cancels
        self._cross_border = cross_border
        self._history = signals.history
        self._run = signals.history.run
        self._unmet: collections.deque[str] | None = None  # the entries HEARD of earlier runs
        self._deafness = 0  # the reasons for which no wait has a place
        self._failure: BaseException | None = None
        self._failed_name = ""
        turns.steps.has_listeners = self.listeners.__len__

    def close(self) -> None:
        self.listeners.clear()
        del self._cross_border

    # -- for the calls

    def add(self, listener: _Listener) -> None:
        name = listener.next._name
        if name in self.listeners:
            raise self._run.refuse(f"the handler listens to the signal '{name}' twice; close the first listener")
        self.listeners[name] = listener
        for wait in (*self.paused, *self.turns.open):
            self.check_unheard(wait)

    def check_unheard(self, wait: _Wait) -> None:
        for signal in wait.signals:
            if signal._name in self.listeners and not wait.scope.undone:
                raise self._run.refuse(f"the handler both listens to the signal '{signal._name}' and waits for it;"
                                       " close the listener first, or wait with until()")
            if any(it._name == signal._name for other in self.paused if other is not wait for it in other.signals):
                raise self._run.refuse(f"both the handler and a listener wait for the signal '{signal._name}';"
                                       " give each of them a signal of its own")

    def refuse_inside_listener(self, what: str) -> None:
        if self.running and _current_scope.get().heard == self.running:
            raise self._run.refuse(f"the listener of '{_signal_in(self.running)}' uses {what}; let it set a variable,"
                                   " and let the handler wait for that with until()")

    @_block
    def deaf(self) -> Iterator[None]:
        self._deafness += 1
        try:
            yield
        finally:
            self._deafness -= 1

    def end(self) -> None:
        """Learns that the handler has ended."""
        self.listeners.clear()
        self._deafness += 1

    def note_call(self) -> None:
        """Learns of a call of the handler, which comes in vain after the failure of a listener."""
        if self._run.end is _LISTENER_FAILED:
            self.skipped_cleanup = self._failed_name

    def is_unshielded(self) -> bool:
        """Returns whether a listener runs outside uncancellable(), and pauses only waits that are inside."""
        return bool(self.running) and self._heard(self.running).is_unshielded

    def take_failure(self) -> _Outcome | None:
        """Returns the exception of a listener as the handler's own, and lets the run go on to its ending."""
        if self._run.end is not _LISTENER_FAILED:
            return None
        self._run.end = None
        return _Outcome(None, self._failure)

    # -- for the hosts

    def is_paused(self, wait: _Wait) -> bool:
        return bool(self.running) and wait.scope.heard != self.running

    def listened(self) -> list[Pending[Any]]:
        """Returns the signals that could be heard at the open waits."""
        return [it.next for it in self.listeners.values()] if self._has_place() else []

    async def sort(self) -> _Hearing | None:
        """Returns the hearing that comes before the next turn. After None, no misfit can end that turn."""
        if not (self._run.mode.is_exact and (self.listeners or any(it.signals for it in self.turns.open))):
            return None
        has_place = self._has_place()
        if has_place and (stored := self._stored()):
            return self._begin(stored)
        await self._sort_joins()
        while True:
            turn = self.turns.foresee()
            may_hear = has_place and not (self._history.unreplayed or _EntryKind.UNWIND.entry() in self._history)
            listener = self._new_before(turn) if may_hear else None
            signal = listener.next if listener else self._signal_that_ends(*turn, may_hear) if turn else None
            if not (signal and await self._set_aside_misfit(signal)):
                return self._begin(listener) if listener else None

    async def hear(self, hearing: _Hearing) -> BaseException | None:
        """Calls a listener, and returns its exception unless that is the cancel."""
        self.running = hearing.scope.heard
        _current_scope.set(hearing.scope)
        try:
            error = (await hearing.listener.call(hearing.signal)).error
        except BaseException as raised:
            error = raised
        self.running = ""
        self.turns.begin_again()
        return None if error is not None and _is_cancel(error) and self._cancels.is_seen else error

    def fail(self, hearing: _Hearing, error: BaseException) -> BaseException:
        """Ends the handler for the exception of a listener, unless the run has ended. Returns what to raise."""
        self._failure, self._failed_name = error, hearing.signal._name
        if not self._run.end and any(it.scope.is_shielded and not it.is_time_limit for it in self.turns.open):
            self.skipped_cleanup = self._failed_name
        return self._run.left() if self._run.is_lost else self._run.leave(_LISTENER_FAILED)

    # -- the rules

    def _has_place(self) -> bool:
        return bool(self.listeners) and not (self.running or self._deafness or any(
            map(self._lacks_place, self.turns.open)))

    def _lacks_place(self, wait: _Wait) -> bool:
        if self._cancels.is_seen and not wait.scope.is_shielded:
            return True
        return not (wait.is_race or wait.needs_all) and any(
            it in self._cancels.known or (isinstance(it, _Step) and it.ignores_cancel) for it in wait.sources)

    def _weakest_scope(self) -> _Scope:
        """Returns the scope of the open wait with the fewest shields."""
        return min((it.scope for it in self.turns.open), key=lambda it: it.shields)

    def _heard(self, signal: str) -> _Heard:
        return _Heard.parse(self._history.text(_EntryKind.HEARD.entry(signal)))

    def _sheds_shield(self, listener: _Listener) -> bool:
        """Returns whether a new call of a listener is outside the uncancellable() of the waits that it pauses."""
        position, signal = self._history.position, listener.next._entry()
        is_after_cancel = 0 <= position(_EntryKind.CANCEL.entry()) < position(signal)
        return (self._weakest_scope().is_shielded and not (listener.is_shielded or is_after_cancel)
                and self._run.has(_Feature.LISTENER_SCOPES))

    def _scope_of(self, listener: _Listener, signal: _Signal) -> _Scope:
        return _Scope(
            heard=signal._entry(),
            shields=0 if self._heard(signal._entry()).is_unshielded else self._weakest_scope().shields,
            variables=listener.context if self._run.is_async else None)  # a plain one shares those of the handler

    def _stored(self) -> _Listener | None:
        """Returns the listener that an earlier run has called next, if it has done so here."""
        history = self._history
        if self._unmet is None:
            self._unmet = collections.deque(it for it in history.unreplayed if it.startswith(_EntryKind.HEARD.prefix))
        if not self._unmet or _Heard.parse(history.text(entry := self._unmet[0])).place != self.turns.place():
            return None
        if not self._cancels.is_seen and 0 <= history.position(_EntryKind.CANCELLED.entry()) < history.position(entry):
            return None
        listener = self.listeners.get(_signal_in(signal := _EntryKind.HEARD.subject(entry)))
        if not listener or listener.next._entry() != signal:
            return None
        self._unmet.popleft()
        return listener

    def _new_before(self, turn: tuple[_Wait, int] | None) -> _Listener | None:
        """Returns the listener of the earliest new signal, if that signal comes before the turn."""
        history, turns, listeners = self._history, self.turns, list(self.listeners.values())
        earliest = turns.earliest([it.next for it in listeners], self._weakest_scope())
        if not earliest or (turn and turn[1] < earliest[0]):
            return None
        for wait in [turn[0]] if turn else turns.open:
            turns.meet(wait)
        is_ahead = turn and history.wait_ahead and not (turn[0].is_race or turns.may_lack_waits())
        return listeners[earliest[1]] if history.is_replayed() and not is_ahead else None

    def _begin(self, listener: _Listener) -> _Hearing:
        signal, entry = listener.next, _EntryKind.HEARD.entry(listener.next._entry())
        if entry not in self._history:
            self._cross_border(entry)
            self._history.store(entry, _Heard(self.turns.place(), self._sheds_shield(listener)).encode())
        self._history.meet_call(entry)
        self.turns.begin_again()
        signal._take_number()
        listener.next = listener.ask()
        return _Hearing(listener, signal, self._scope_of(listener, signal))

    def _signal_that_ends(self, wait: _Wait, position: int, may_hear: bool) -> _Signal | None:
        scope = self._weakest_scope() if may_hear else wait.scope  # the search then sees only what a listener sees
        winner = self._history.text(wait.call) if wait.is_race else ""
        return next((it for it in wait.signals if (at := self.turns.position_of(it, scope)) is not None
                     and (at == position or it._entry() == winner)), None)

    async def _sort_joins(self) -> None:
        for wait in self.turns.open:
            for signal in wait.signals if wait.needs_all else ():
                while self.turns.position_of(signal, wait.scope) is not None and await self._set_aside_misfit(signal):
                    pass

    async def _set_aside_misfit(self, signal: _Signal) -> bool:
        if is_misfit := await self._signals.set_aside_misfit(signal):
            self.turns.begin_again()
        return is_misfit
