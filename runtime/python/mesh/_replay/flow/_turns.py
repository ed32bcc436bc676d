"""Decides which wait of a handler ends next, and works while none can."""

from __future__ import annotations

import math
from typing import Any, Awaitable, Callable, Protocol, Sequence

from ..._core._errors import _Left
from ..._core._values import Json
from ..._http._large import _reference_in
from ..._stored._entries import _EntryKind, _kind_of, _turn_entry
from ..._stored._old_releases import _Feature
from ..history._history import _Entry, _History
from ..host._run import _BEGUN, _storing
from ._cancellation import _Cancellation
from ._pending import Pending, _Effect, _entries_of
from ._scopes import _Scope
from ._signals import _Signal, _Signals
from ._steps import _Steps
from ._tries import _Failure, _Step

_MAX_AWAITED = 100


class _Wait:
    """A call that waits for any of its sources, or for all."""

    def __init__(self, call: str, sources: list[Pending[Any]], scope: _Scope, needs_all: bool = False) -> None:
        self.call = call
        self.sources = sources
        self.scope = scope
        self.needs_all = needs_all
        self.is_race = call.startswith(_EntryKind.FIRST.prefix)  # the history keeps its winner
        self.is_time_limit = False  # it stands for a time-out of asyncio, and so never gets the cancel
        self.is_unwound = False  # whether the unwind() of another branch stops it
        self.signals = [it for it in sources if isinstance(it, _Signal) and not it._number]
        self.holds: Callable[[], bool] | None = None  # the condition of an until()
        # A wait for all goes from the last source to the first. The last most likely ends last, which saves wake-ups.
        self.missing = list(sources)
        self.unmet: list[tuple[str, int]] = []  # the outcomes that are there, with their positions
        self.highest = -1


class _StepRunner(Protocol):
    """A _Host, as the turns see it."""

    async def start(self, due: list[_Step], awaited: list[Pending[Any]]) -> None: ...

    async def await_work(self, poll: float | None) -> None: ...


class _Turns:
    """The rules of "Waiting" and "Concurrent waits" in docs/internals/histories.md.

    The wait with the lowest position has the turn. Where a later run could see other positions, the choice is stored.
    A plain handler has one open wait at most.
    """

    MAX_KEPT_PAYLOAD = 1024  # a cancelled task keeps no larger one for a late report of its first step
    MANY_CALLS = 32  # from here on, an ending avoids a replay for each call

    def __init__(self, steps: _Steps, signals: _Signals, cancels: _Cancellation,
                 cross_border: Callable[[str], None], settle: Callable[[str], Awaitable[None]],
                 warn: Callable[[str], None]) -> None:
        self.open: list[_Wait] = []  # oldest first
        self.steps = steps
        self.outlast: Callable[[Json], Awaitable[None]] | None = None  # parks the run at an end that is a wait
        self._history: _History = steps.history
        self._run = steps.run
        self._signals = signals
        self._cancels = cancels
        self._cross_border = cross_border
        self._settle = settle  # for a call that the cancel is due to
        self._warn = warn
        self._unsettled: _Wait | None = None  # has the next turn, but needs a settling first
        self._has_settled = False  # since the last turn
        self._contested = 0  # the turns at which several waits were open
        self._crossed: set[_Wait] = set()  # the waits that have crossed the border since the last turn
        self._noted = ("", 0)  # the call and the turn of the latest note
        self._cached: dict[_Wait, int | None] = {}  # the positions of waits with stable sources
        self._cached_for = (0, 0.0, False)

    def close(self) -> None:
        self._crossed.clear()
        self._cached.clear()
        del self._cross_border, self._settle, self.outlast

    # -- positions

    def position_of(self, pending: Pending[Any], scope: _Scope) -> int | None:
        """Returns the position of an outcome in the history; None if code in this scope sees none yet."""
        history, name = self._history, pending._entry()
        found: _Entry | _Failure | None = history.entries.get(_EntryKind.FAILED.prefix + name)
        if not found:
            found = history.entries.get(name)
            if isinstance(pending, _Step):
                found = found or pending.failure
            elif not found and history.text(_EntryKind.SUPPLIED.entry(name)):
                found = history.entries[_EntryKind.SUPPLIED.entry(name)]
            elif not found and history.text(_EntryKind.ENDED.entry(name)):
                found = history.entries[_EntryKind.ENDED.entry(name)]
            if found and history.has_cancel and self._cancels.is_due(scope) and not self._cancels.yields_to(
                    pending, found.position < history.position(_EntryKind.CANCEL.entry())):
                return None
        return found.position if found and found.position < history.horizon else None

    def earliest(self, sources: list[Pending[Any]], scope: _Scope) -> tuple[int, int] | None:
        """Returns the lowest position of an outcome, with the index of its source."""
        ended = [(at, i) for i, it in enumerate(sources) if (at := self.position_of(it, scope)) is not None]
        return min(ended, default=None)

    def _position(self, wait: _Wait) -> int | None:
        """Returns the position at which a wait is over."""
        history = self._history
        if wait.needs_all:
            while wait.missing and (at := self._position_in_all(wait, wait.missing[-1])) is not None:
                wait.unmet.append((wait.missing.pop()._entry(), at))
                wait.highest = max(wait.highest, at)
            return None if wait.missing else wait.highest
        if len(wait.sources) == 1 and not wait.is_race:
            return self.position_of(wait.sources[0], wait.scope)
        if self._is_decided(wait):
            winner = self.earliest([it for it in wait.sources if it._entry() == history.text(wait.call)], wait.scope)
            return min(history.position(wait.call), winner[0]) if winner else history.position(wait.call)
        earliest = self.earliest(wait.sources, wait.scope)
        return earliest[0] if earliest else None

    def _position_in_all(self, wait: _Wait, source: Pending[Any]) -> int | None:
        """An unknown outcome behind another failure is never stored, so a later cancel or ending must not hide it."""
        history, position = self._history, self.position_of(source, wait.scope)
        if position is not None or not (self._run.mode.is_exact and isinstance(source, _Effect) and (
                self.steps.is_unknown(source) or _EntryKind.SUPPLIED.entry(source._name) in history)):
            return position
        earlier = (_EntryKind.FAILED.entry(it._entry()) for it in wait.sources[:wait.sources.index(source)])
        return next((history.position(it) for it in earlier if it in history), None)

    def can_end(self, wait: _Wait) -> bool:
        return self._position(wait) is not None

    def _is_decided(self, wait: _Wait) -> bool:
        return wait.is_race and wait.call in self._history

    def _is_barred(self, wait: _Wait) -> bool:
        """Returns whether a cancel that another wait has got, or an unwind(), forbids this one."""
        cancels = self._cancels
        if wait.is_unwound:
            return True
        return cancels.is_sticking() and not (wait.scope.is_shielded or wait.is_time_limit) and (
            wait.is_race or not wait.sources or not all(map(cancels.may_await, wait.sources)))

    # -- turns

    def check_no_rivals(self) -> None:
        """Refuses a second wait for the same signal, because a forgotten first one would swallow that signal."""
        names = [it._name for wait in self.open for it in wait.sources if isinstance(it, _Signal)]
        if len(names) == len(set(names)):
            return
        awaited: dict[str, _Wait] = {}
        for wait in self.open:
            for signal in wait.sources:
                if isinstance(signal, _Signal) and awaited.setdefault(signal._entry(), wait) is not wait:
                    raise self._run.refuse(f"the handler waits for the signal '{signal._name}' twice at the same time;"
                                           " use task.all() for several, and cancel the branch that has lost a race;"
                                           " or give each wait a signal name of its own")

    def choose(self) -> _Wait | None:
        """Returns the wait that has the next turn, if any can end. A due cancel ends one only when no outcome does."""
        wait, self._unsettled = self._next(), None
        if wait and self._history.has_cancel and not (self._has_settled or wait.is_unwound or self._is_decided(wait)):
            if (self._position(wait) is None or wait.is_race) and self._cancels.needs_settling(wait.scope):
                wait, self._unsettled = None, wait
        return wait

    def foresee(self) -> tuple[_Wait, int] | None:
        """Returns the wait that an outcome would end in the next turn, with the position of that outcome."""
        wait = self._next()
        return None if not wait or self._is_barred(wait) or (at := self._position(wait)) is None else (wait, at)

    def place(self) -> str:
        return self.open[0].call + (f" {self._contested + 1}" if len(self.open) > 1 else "")

    def begin_again(self) -> None:
        """Lets the open waits count as new calls, after a change that is no turn."""
        self._crossed.clear()
        self._cached.clear()
        self._noted, self._has_settled = ("", 0), False

    def _next(self) -> _Wait | None:
        if len(self.open) == 1 and not (self._history.has_cancel or self.open[0].is_unwound):
            return None if self._position(self.open[0]) is None else self.open[0]
        stored = self._history.text(self._turn()) if len(self.open) > 1 else ""
        candidates = [it for it in self.open if it.call == stored] if stored else self.open
        if lowest := self._lowest(candidates):
            return lowest
        if self._cancels.is_pending():
            return next((it for it in candidates if not (it.scope.is_shielded or it.is_time_limit)), None)
        return None

    def _lowest(self, waits: list[_Wait]) -> _Wait | None:
        """Returns the oldest barred wait, or else that with the lowest position. Each turn asks for all branches."""
        if self._cached_for != (state := (len(self._history.read.all), self._history.horizon, self._cancels.is_seen)):
            self._cached, self._cached_for = {}, state
        found, lowest, cached = None, math.inf, self._cached
        for wait in waits:
            if wait in cached and not wait.is_unwound:
                at = cached[wait]
            elif self._is_barred(wait):
                at = -1
            else:
                at = self._position(wait)
                if self._run.mode.is_exact and all(map(self._is_stable, wait.sources)):
                    cached[wait] = at
            if at is not None and at < lowest:
                found, lowest = wait, at
                if at < 0:
                    break
        return found

    def _is_stable(self, source: Pending[Any]) -> bool:
        """Returns whether the turn of another branch cannot change the position of a source."""
        history, name = self._history, source._name
        if isinstance(source, _Effect):
            return history.has_result(name) or (not isinstance(source, _Step) and self.steps.is_open(source))
        # The scope of a timer of asyncio follows the other waits, which matters only behind a cancel.
        cancel = history.position(_EntryKind.CANCEL.entry())
        is_behind_cancel = self._cancels.is_seen or 0 <= cancel < history.position(name)
        return isinstance(source, _Signal) or (_kind_of(name).is_timer and not is_behind_cancel)

    def finish(self, wait: _Wait) -> None:
        """Ends the chosen wait. Raises the cancel, if the wait gets that."""
        position, is_barred, has_crossed = self._position(wait), self._is_barred(wait), wait in self._crossed
        if len(self.open) > 1:
            self._history.meet(turn := self._turn())
            if not (turn in self._history or is_barred or self._keeps_its_place(wait, position)):
                self._signals.marks[turn] = wait.call.encode()
            self._contested += 1
            if self.may_lack_waits():
                self._history.wait_ahead.clear()
            has_crossed = False
        self.open.remove(wait)
        self._crossed.clear()
        self._has_settled = False
        if is_barred:
            raise self._cancels.repeat()
        if not self._is_decided(wait):
            self._cancels.replay(wait.call, wait.scope)
            self.meet(wait)
            if position is None or (wait.is_race and not has_crossed):
                self._cross_border(wait.call)
                if position is None:
                    self._cancels.deliver(wait.call, wait.scope)
                else:
                    self._cancels.before_winner(wait.call, wait.scope)

    def may_lack_waits(self) -> bool:
        """Returns whether the wait ahead is so long that it may have had no room for some of the open waits."""
        room = _MAX_AWAITED - 1 if self._is_wide() else _MAX_AWAITED
        return len(self.open) > 1 and len(self._history.wait_ahead) >= room

    def _is_wide(self) -> bool:
        return self._run.mode.is_exact and self._run.has(_Feature.WIDE_WAITS)

    def is_simple(self, wait: _Wait) -> bool:
        """Returns whether the only open wait just needs the outcome of one source, with no race and no cancel."""
        return len(wait.sources) == 1 and not (wait.needs_all or wait.is_race or self._history.has_cancel)

    def finish_simple(self, wait: _Wait) -> None:
        self._crossed.clear()
        self.meet(wait)

    def _turn(self) -> str:
        """Returns the entry of the next turn. One that was stored at feature level 1 has another name."""
        usual, at_level_1 = _turn_entry(self._contested + 1), _turn_entry(self._contested + 1, at_level_1=True)
        is_usual = at_level_1 not in self._history and (self._run.has(_Feature.NOTES) or usual in self._history)
        return usual if is_usual else at_level_1

    def _keeps_its_place(self, wait: _Wait, position: int | None) -> bool:
        """Returns whether a later run picks this wait by the positions alone.

        A failure is stored later than it happens, and an event may reach the mesh while a result is on its way.
        """
        if position is None:
            return False
        history = self._history
        ended = [(it, at) for it in wait.sources
                 if (at := self.position_of(it, wait.scope)) is not None and at <= position]
        if any(it._entry() not in history or _EntryKind.FAILED.entry(it._entry()) in history for it, _ in ended):
            return False
        is_fresh = any(isinstance(it, _Step) and at >= history.first_fresh for it, at in ended)
        return not is_fresh or all(isinstance(it, _Step) for other in self.open for it in other.sources)

    def meet(self, wait: _Wait) -> list[Pending[Any]]:
        """Meets a wait, and returns the sources of which one has to end next."""
        for entry, position in wait.unmet:
            self._history.meet_wait([entry])
            self._history.reach(position)
        wait.unmet.clear()
        awaited = wait.missing[-1:] if wait.needs_all else wait.sources
        if self._history.wait_ahead:
            self._history.meet_wait(_entries_of(awaited))
        return awaited

    # -- work

    def has_crossed(self) -> bool:
        """Returns whether the open waits are still those of the last advance()."""
        return self._crossed == set(self.open)

    async def advance(self, host: _StepRunner, poll: float, listened: Sequence[Pending[Any]] = ()) -> None:
        """Returns when something may have changed, or ends the run for a wait. listened: further events"""
        steps, oldest = self.steps, self.open[0]
        awaited = [it for wait in self.open for it in self.meet(wait)]
        if self._unsettled:
            await self._settle(self._unsettled.call)
            self._has_settled = True
            return
        self._cross_border(oldest.call)
        if await self._cancels.before_work(oldest.call, oldest.scope):
            return
        if not (awaited or listened):
            raise self._run.refuse("the handler calls until(), but nothing can change the condition; open a listener"
                                   " with listen() first, or give it a time-out")
        self._crossed = set(self.open)
        own = dict.fromkeys(it for it in awaited if isinstance(it, _Step))
        events = [it._entry() for it in awaited if not isinstance(it, _Step)]
        awaited += listened
        for step in own:
            steps.want(step)
        due = await self.take_due(lambda it: not self._cancels.is_pending() or it.is_shielded or it in own)
        if not steps.running:
            retries = [it.retry_timer() for it in (*own, *steps.paused)]
            return await self.wait_for(self._widened(events + retries + [it._entry() for it in listened]))
        if due or (oldest.call, self._contested) != self._noted:
            steps.goes_ahead = awaited == due and due[0].is_repeatable and self._may_go_ahead()
            if due and not (steps.goes_ahead or listened) and self._can_keep_window(oldest):
                self._history.unsent.add(_storing(_EntryKind.WORKING.entry(), b"all"))
            self.announce(due, _entries_of(awaited))
            self._noted = oldest.call, self._contested
        for step in due:
            if step.is_shielded:
                self._history.mark_uncancellable(step._entry())
        if due:
            await host.start(due, awaited)
        if steps.running:
            await host.await_work(poll if events or listened or steps.paused else None)
        self._run.check_goes_on()
        await self._history.read_cancel()

    def _widened(self, events: list[str]) -> list[str]:
        """Lets each of some events end a wait, even if the mesh does not take that many."""
        events = list(dict.fromkeys(events))
        if len(events) <= _MAX_AWAITED or not self._run.mode.is_exact:
            return events
        if self._is_wide():
            return [*events[:_MAX_AWAITED - 1], _EntryKind.MORE.numbered("", len(self._history.read.all))]
        self._warn(f"the handler waits for more than {_MAX_AWAITED} events at once, and only {_MAX_AWAITED} of them can"
                   " wake it below feature level 5; finish the upgrade")
        return sorted(events, key=lambda it: not _kind_of(it).is_timer)

    def _can_keep_window(self, wait: _Wait) -> bool:
        """Returns whether signals wait outside the history, and the only open wait is an all() of all steps."""
        return (wait.needs_all and len(self.open) == 1 and len(wait.sources) > 1
                and bool(self._history.text(_EntryKind.BACKLOG.entry())) and self.steps.are_all_steps(wait.sources))

    def _may_go_ahead(self) -> bool:
        """Returns whether a repeatable step is alone, follows another step of this claim, and needs no commit."""
        steps, wait = self.steps, self.open[0]
        is_alone = len(self.open) == len(steps.running) == 1 and not (steps.paused or wait.scope.heard)
        if not (is_alone and self._noted[0] and self._run.holds_results) or wait.scope.is_shielded:
            return False
        self._history.add_state()
        return self._history.unsent.holds_only_repeatable()

    async def take_due(self, may_start: Callable[[_Step], bool]) -> list[_Step]:
        """Returns the steps to start now. A stopping worker leaves those of an exact run to the next worker."""
        steps = self.steps
        if not (self._run.mode.is_exact and self._run.is_worker_stopping()):
            return steps.take_due(may_start)
        if not steps.running and steps.has_due(may_start):
            raise await self.hand_over()
        return []

    async def hand_over(self) -> _Left:
        """Stores all that a run without working steps has, and gives its task back. Returns what to raise."""
        history, awaited = self._history, [it._entry() for wait in self.open for it in self.meet(wait)]
        self._cross_border(history.last_call)
        await self.steps.lost.await_stops()
        self.steps.lost.leave_behind()
        history.awaited = _bounded(awaited)
        history.note([])
        await history.flush()
        self._run.is_lost = True
        return self._run.left()

    def announce(self, due: list[_Step], awaited: list[str]) -> None:
        """Requests all that has to be stored before some steps work."""
        steps, self._history.awaited, self._noted = self.steps, _bounded(awaited), ("", 0)
        if self._run.mode.is_exact:
            steps.announce(due)
            self._note(must_wait=any(it.is_shielded for it in due))
            steps.mark_starts(due)
        else:
            steps.mark_starts(due)
            self._note(must_wait=False)

    async def confirm(self, due: list[_Step]) -> list[_Step]:
        """Waits until the mesh has all that the steps need. Returns those that may still begin after its answer."""
        if not self.steps.goes_ahead:
            await self._history.flush()
        if await self._history.read_cancel():
            for step in due:
                if not (step.is_shielded or any(it.scope.is_shielded and step in it.sources for it in self.open)):
                    self.steps.put_back(step)
            return [it for it in due if it in self.steps.running]
        return due

    async def wait_for(self, events: list[str]) -> None:
        """Ends the run, unless it is kept alive."""
        if self._run.mode.is_exact:
            is_undoing = any(it.scope.undone for it in self.open)
            self._run.undoes_many = is_undoing and len(self.steps.effects) >= self.MANY_CALLS
            await self.steps.lost.await_stops()
            self.steps.lost.leave_behind()
        history, end = self._history, {"waitFor": _bounded(events)}
        if history.unsent.uploads:  # their failure must take the place of the wait
            return await history.unsent.upload()
        if not self.outlast:
            raise self._run.leave(end)
        await self.outlast(end)
        self._noted, history.awaited = ("", 0), []  # the mesh has noted the wait

    def _note(self, must_wait: bool) -> None:
        """Notes where the handler stands. The very first steps, and one that goes ahead, do not wait for that."""
        run, history = self._run, self._history
        has_long_payload = len(run.payload) > self.MAX_KEPT_PAYLOAD or _reference_in(run.payload)
        has_entries = len(history.entries) > (_EntryKind.FIX.entry() in history)
        if (run.has_run_step or has_entries or has_long_payload or must_wait) and not self.steps.goes_ahead:
            if not (run.has_run_step or run.is_begun_stored or self._run.mode.is_exact):
                history.store(_EntryKind.BEGUN.entry())  # from now on, a cancel starts a clean-up
            history.note(self.steps.working())
        else:
            notes = [history.note_of(self.steps.working())] if run.has(_Feature.NOTES) else []
            history.unsent.add_start(notes if self._run.mode.is_exact else [_BEGUN, *notes])


def _bounded(entries: list[str]) -> list[str]:
    """Keeps as many entries as the mesh takes. It drops children, so that a fan-out cannot hide its time-out."""
    entries = list(dict.fromkeys(entries))
    if len(entries) > _MAX_AWAITED:
        entries.sort(key=lambda it: _kind_of(it) is _EntryKind.CHILD)
    return entries[:_MAX_AWAITED]
