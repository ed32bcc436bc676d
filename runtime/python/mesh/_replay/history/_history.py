"""A run's copy of its history."""

from __future__ import annotations

import collections
import functools
import itertools
import math
from typing import NamedTuple

from ..._codec._additions import _ADDITIONS_STEP
from ..._core._errors import MeshError
from ..._core._values import Json
from ..._stored._entries import (
    _EXACT_STEP,
    _EntryKind,
    _is_of_call,
    _is_of_timed_wait,
    _kind_of,
    _must_be_met,
    _series_of,
    _shows_run,
    _shows_steps,
    _signal_in,
)
from ..._stored._entry_values import _WaitNote
from ..._stored._old_releases import _Feature, _may_lack_marks
from ..host._cache import _CachedClaim, _HistoryCache, _ReadEntries
from ..host._run import _EXACT_MARK, _Request, _request, _Run, _storing
from ._unsent import _UnsentRequests

_OLD_WAY = "let older tasks take their old way (task.version tells them apart), and retry this task"


class _Entry(NamedTuple):
    position: int
    value: bytes


class _History:
    """A run's copy of its task's history, and how far the run has replayed it."""

    def __init__(self, run: _Run) -> None:
        self.run = run
        self.unsent = _UnsentRequests(run)
        self.entries: dict[str, _Entry] = {}
        self.positions = itertools.count()
        self.read = _ReadEntries()
        # The entries that this run has yet to meet, oldest first. A plain dict would scan all that it has met.
        self.unreplayed: collections.OrderedDict[str, None] = collections.OrderedDict()
        self.open_steps: dict[str, None] = {}  # the same for the steps that an earlier run was in
        self.wait_ahead: set[str] = set()
        self.knows_wait_ahead = False  # whether the handler has started or asked for one of those entries
        self.horizon = math.inf  # the position of a stored ending, until the run comes to that ending
        self.begun_steps: set[str] = set()  # all that the note has listed as working
        # The signals that an earlier run has taken at another point, with the position of the last mark.
        self._moved: dict[str, int] = {}
        self._late: dict[str, int] = {}  # the reached position at the last late timer, by the timer's prefix
        self.awaited: list[str] = []  # by the latest wait, unless the history shows a later call
        self.has_cancel = False  # whether it has the entry CANCEL, which an exact run may also read on its way
        self.last_call = ""
        self.state: bytes | None = None
        self.tags: dict[str, str] = {}  # set by the handler, and not yet requested; an empty value removes one
        self.senders: dict[str, bytes] = {}  # the values of the entries SENT, by the entries right behind them
        self.first_fresh = 0  # the first position that this run has added
        self.is_loaded = False
        self._lacks_exact_mark = False
        self._reached = -1
        self._last_sender = b""

    def __contains__(self, name: str) -> bool:
        return name in self.entries

    def position(self, name: str) -> int:
        """Returns the position of an entry; -1 if there is none."""
        return self.entries[name].position if name in self.entries else -1

    def text(self, name: str) -> str:
        return self.entries[name].value.decode(errors="replace") if name in self.entries else ""

    def has_result(self, call: str) -> bool:
        return call in self.entries and _EntryKind.FAILED.entry(call) not in self.entries

    def has_trace(self, call: str) -> bool:
        """Returns whether a step, a timer or a child has begun in an earlier run."""
        if not self.first_fresh:
            return False
        start = _EntryKind.START.entry
        traces = (call, start(call), _EntryKind.FAILED.entry(call), _EntryKind.UNSEEN.numbered(call, 1),
                  start(_EntryKind.RETRY.numbered(call, 1)))
        return call in self.begun_steps or any(0 <= self.position(it) < self.first_fresh for it in traces)

    @functools.cached_property
    def last_unwind(self) -> str:
        """The latest entry UNWIND of earlier runs; empty if there is none."""
        return self._last_loaded(_EntryKind.UNWIND)

    @functools.cached_property
    def last_undone(self) -> str:
        return self._last_loaded(_EntryKind.UNDONE)

    def _last_loaded(self, kind: _EntryKind) -> str:
        return next((name for name, it in reversed(self.entries.items())
                     if name.startswith(kind.prefix) and it.position < self.first_fresh), "")

    def is_open_step(self, call: str) -> bool:
        """Returns whether a call has neither an outcome nor the start of a timer or a child."""
        return not (call in self or _EntryKind.FAILED.entry(call) in self or _EntryKind.START.entry(call) in self)

    def key_state(self) -> bytes | None:
        """Returns the state of the task's key at the start of the task; None if the task has no key."""
        entry = self.entries.get(_EntryKind.KEY_STATE.entry())
        return entry.value if entry else None

    # -- reading

    async def load(self, cache: _HistoryCache | None) -> None:
        claimed = self.run.claimed
        claim = _CachedClaim.of(claimed)
        if cached := cache and cache.take(self.run.id, claim):
            self.read = cached
            for name, value in cached.all:
                self._take_entry(name, value)
        if cached or not claim:
            await self.read_changes(claim)
        else:
            await self.refresh()
        self.first_fresh, self.is_loaded = next(self.positions), True
        if not self.entries:
            return
        self.unreplayed.update((name, None) for name, it in self.entries.items() if _must_be_met(name, it.value))
        self.run.is_begun_stored = any(map(_shows_steps, self.entries))
        note = _WaitNote.parse(self.text(_EntryKind.NOTE.entry()))
        self.open_steps, self.wait_ahead = dict.fromkeys(note.working), set(note.awaited)
        self.begun_steps = set(note.working)
        if ending := self.entries.get(_EntryKind.UNWIND.entry()):
            self.horizon = ending.position

    async def read_changes(self, claim: _CachedClaim | None) -> None:
        """Reads on with the steps of the run's claim. Without a cached claim, these begin at the first entry."""
        for position, step in claim.replaced.items() if claim else ():
            name, value = self.read.replace(position, step)
            if name in self.entries:
                self.entries[name] = _Entry(self.position(name), value)
        self._take_steps(claim.added if claim else self.run.claimed.get("steps", []))
        if self.run.claimed.get("moreSteps"):
            await self.refresh()

    async def refresh(self) -> None:
        """Reads the events that have happened during this run."""
        while True:
            first = len(self.read.all)
            try:
                page = await self.run.ask("GET", f"?token={self.run.token}&from={first}")
            except MeshError as error:
                raise self.run.refuse(str(error)) from error
            self._take_steps(page.get("steps", [])[len(self.read.all) - first:])  # another branch may have read on
            if not page.get("moreSteps"):
                return

    async def read_cancel(self) -> bool:
        """Reads on if the mesh has told of a cancel, and returns whether that cancel is new."""
        if not self.run.is_stopping or self.has_cancel or _EntryKind.UNWIND.entry() in self.entries:
            return False
        await self.refresh()
        return self.has_cancel

    def _take_steps(self, steps: list[Json]) -> None:
        for step in steps:
            self._take_entry(*self.read.append(step))
        self.has_cancel = _EntryKind.CANCEL.entry() in self.entries

    def _take_entry(self, name: str, value: bytes) -> None:
        if self._last_sender:
            self.senders[name] = self._last_sender
        self._last_sender = value if name.startswith(_EntryKind.SENT.prefix) else b""
        if name not in self.entries or _kind_of(name) is _EntryKind.ENDED or name == _EntryKind.RETRIED.entry():
            self.entries[name] = _Entry(next(self.positions), value)
        elif _kind_of(name) is _EntryKind.START:
            self.entries[name] = _Entry(self.position(name), value)

    # -- the marks that keep older workers off

    def admits_exact_run(self) -> bool:
        """Returns False if the history has begun by other rules, or if the mesh is too old."""
        return _EXACT_STEP in self.entries or (self.run.has(_Feature.EXACT_RUNS) and not any(
            _shows_run(name, it.value) for name, it in self.entries.items()))

    def meet_exact_mark(self) -> None:
        """Begins an exact run. A history without the mark gets it at the first border."""
        self.meet(_EXACT_STEP)
        self._lacks_exact_mark = _EXACT_STEP not in self.entries

    def has_exact_mark(self) -> bool:
        """Returns whether an exact run has become a workflow. Until then, the mesh treats its task like any other."""
        return self.run.mode.is_exact and not self._lacks_exact_mark

    def add_exact_mark(self) -> None:
        if self._lacks_exact_mark:
            self._lacks_exact_mark = False
            self.unsent.add_head(_EXACT_MARK)

    def admits_workers_of_0_4(self) -> bool:
        return not (self.run.mode.is_exact or _ADDITIONS_STEP in self.entries)

    # -- replaying

    def is_replayed(self) -> bool:
        return not (self.unreplayed or self.open_steps or self._moved)

    def is_at_end(self) -> bool:
        """Returns whether no earlier run has gone on from here."""
        return self.is_replayed() and not self.wait_ahead

    def is_at_ending(self) -> bool:
        """Returns whether the run has met all that it must meet before a stored ending."""
        return next(itertools.dropwhile(self._may_be_rolled_back, self.unreplayed), "") == _EntryKind.UNWIND.entry()

    def _may_be_rolled_back(self, name: str) -> bool:
        """Rolled back code may leave versions, and the cancel at a step, in front of the ending."""
        is_cancel_at_step = _kind_of(name) is _EntryKind.CANCELLED and _kind_of(self.text(name)) is _EntryKind.STEP
        return _EntryKind.FIX.entry() in self.entries and (_kind_of(name) is _EntryKind.VERSION or is_cancel_at_step)

    def meet_ending(self) -> None:
        for name in list(itertools.takewhile(self._may_be_rolled_back, self.unreplayed)):
            self.meet_call(name)
        self.meet_call(_EntryKind.UNWIND.entry())
        self.horizon = math.inf

    def check_knows_wait_ahead(self, call: str) -> None:
        """Keeps a cancel from a call in front of the stored wait, where the handler may lack its compensation."""
        if self.wait_ahead and not self.knows_wait_ahead:
            raise self.run.wrong_version(f"the handler would get its cancel at '{_EntryKind.START.subject(call)}', but"
                                         f" an earlier run has gone on to '{min(self.wait_ahead)}'; {_OLD_WAY}")

    def left_out(self, what: str) -> str:
        """Says that the handler does something although the history is not replayed."""
        if missing := _EntryKind.START.subject(next(iter(self.unreplayed or self.open_steps), "")):
            return f"the handler {what}, but has left out '{missing}' of an earlier run; {_OLD_WAY}"
        return (f"the handler {what}, but takes the signal '{next(iter(self._moved))}' at another point than"
                f" an earlier run did; {_OLD_WAY}")

    def meet(self, name: str) -> None:
        """Notes that the handler has come across the entries of a step, a timer or a child."""
        if self.unreplayed:
            for kind in (_EntryKind.STEP, _EntryKind.START, _EntryKind.FAILED, _EntryKind.ANNOUNCED):
                self.unreplayed.pop(kind.prefix + name, None)
        self.knows_wait_ahead |= name in self.wait_ahead
        self.open_steps.pop(name, None)

    def meet_call(self, name: str) -> None:
        self.meet(name)
        self.reach(self.position(name))
        self._moved = {signal: at for signal, at in self._moved.items()
                       if at >= self.position(name) or _is_of_timed_wait(name, signal)}

    def meet_mark(self, signal: str, mark: str) -> None:
        """Notes that the handler has taken a signal, whose mark the history may have."""
        oldest = next(iter(self.unreplayed), mark)
        # A failure is stored before the marks, and that of a predecessor needs no earlier call.
        is_ahead = (self.position(oldest) < self.position(mark)
                    and not _EntryKind.FAILED.wraps(oldest, _EntryKind.AFTER))
        is_moved = (mark in self.unreplayed and not _may_lack_marks(self.entries)
                    and (signal in self._moved or self._is_behind(mark) or is_ahead))
        reached = self._reached
        self.meet_call(mark)
        if is_moved:
            self._reached = reached  # the calls before the mark are still in their places
            self._moved[signal] = self.position(mark)

    def meet_wait(self, awaited: list[str]) -> None:
        """Notes that the handler waits for these entries."""
        if any(it in self.wait_ahead and not self._stands_for_lost_try(it) for it in awaited):
            self.wait_ahead.clear()
            self.reach(next(self.positions))
            signals = {_signal_in(it) for it in awaited if _kind_of(it) is _EntryKind.SIGNAL}
            self._moved = {signal: at for signal, at in self._moved.items() if signal in signals}

    def _stands_for_lost_try(self, step: str) -> bool:
        """The mesh notes a settling's wait for a lost try under the name of the step."""
        timer = _EntryKind.LOST.entry(f"{step}:1")
        return _EntryKind.FAILED.entry(step) in self and _EntryKind.START.entry(timer) in self

    def pass_settling(self, calls: set[str]) -> None:
        """Drops the entries of the wait ahead that a settling of these calls may have awaited."""
        self.wait_ahead = {it for it in self.wait_ahead - calls if _kind_of(it) is not _EntryKind.LOST}

    def reach(self, position: int) -> None:
        self._reached = max(self._reached, position)

    def _is_behind(self, name: str) -> bool:
        """Returns whether the handler has seen something that happened after an entry was stored."""
        return name in self and self.position(name) < self._reached

    def is_late_timer(self, timer: str, is_after_new_signal: bool) -> bool:
        """Returns whether an earlier run has started this timer, or the like one just before, at an earlier point."""
        start, series = _EntryKind.START.entry(timer), _series_of(timer)
        is_after_new_signal = is_after_new_signal and not _may_lack_marks(self.entries)
        is_late = start in self and (self._is_behind(start) or is_after_new_signal
                                     or self._late.get(series) == self._reached)
        if is_late:
            self._late[series] = self._reached
        return is_late

    # -- writing

    def store(self, name: str, value: bytes = b"", took_millis: int = 0) -> None:
        self._add(_storing(name, value, took_millis), value)

    def store_behind(self, note: _Request, name: str, value: bytes) -> None:
        """Stores an entry in the same report as a note. For that, the note has the size of both."""
        entry = _storing(name, value)
        self.unsent.add(note._replace(size=note.size + entry.size))
        self._add(entry._replace(size=0), value)

    def start(self, name: str, fields: Json, size: int = 0) -> None:
        """Starts a timer or a child."""
        self._add(_request(_EntryKind.START.entry(name), {"name": name, **fields}, size), b"")

    def mark_uncancellable(self, call: str) -> None:
        """Marks a step or a child that begins inside uncancellable(), for later repairs."""
        if self.run.has(_Feature.MARKS) and not self.run.mode.is_exact:
            self.unsent.add(_storing(_EntryKind.UNCANCELLABLE.entry(), call.encode()))

    def _add(self, request: _Request, value: bytes) -> None:
        if self._lacks_exact_mark and _kind_of(request.entry).is_replayed:  # at an end without a border
            self.add_exact_mark()
        self.unsent.add(request)
        self.entries[request.entry] = _Entry(next(self.positions), value)
        if _is_of_call(request.entry):
            self.last_call, self.awaited = request.entry, []
        elif _kind_of(request.entry) in (_EntryKind.UNDONE, _EntryKind.STANDS):
            self.last_call = request.entry

    def note_of(self, working: list[str]) -> _Request:
        return _storing(_EntryKind.NOTE.entry(), _WaitNote(working, self.awaited).encode())

    def note(self, working: list[str]) -> None:
        if self.run.has(_Feature.NOTES):
            self.unsent.add(self.note_of(working))

    async def flush(self) -> None:
        """Returns when the mesh has all requests."""
        self.add_state()
        await self.unsent.flush()

    def needs_flush(self) -> bool:
        self.add_state()
        return not self.unsent.is_empty()

    def add_tags(self) -> None:
        """Adds the latest value of each tag, but none that a replay has only passed through."""
        if self.tags and self.is_replayed():
            tags, self.tags = self.tags, {}
            for name, value in sorted(tags.items()):
                self.unsent.add(_storing((_EntryKind.TAG if value else _EntryKind.UNTAG).entry(name), value.encode()))

    def add_state(self) -> None:
        """Adds the latest state, but none that a replay has only passed through."""
        if self.state and self.is_replayed() and self.text(_EntryKind.STATE.entry()).encode() != self.state:
            self.store(_EntryKind.STATE.entry(), self.state)
