"""Numbers the calls of a repeated name, and notes their fingerprints for later runs."""

from __future__ import annotations

import re
from typing import Any, Callable

from .._core._values import Json
from .._replay.flow._names import _CallNaming
from .._replay.history._history import _History
from .._replay.history._rules import _HandlerRules
from .._replay.host._run import _storing
from .._stored._entries import _EntryKind
from .._stored._old_releases import _Feature
from ._fingerprints import _Fingerprint, _fingerprint, _firm_part
from ._namesakes import _Namesakes, _Use

_USE_IN_NOTE = re.compile(r"(\d{1,9})([=~*])(\S+)")
_EXPIRED = "mesh.expired:"
_MOVED = "mesh.moved:"


class _GuessedNames(_CallNaming):
    """Guesses which use of its name each call is.

    The note CALLS has a line for each name: its entry, and then for each use its number, its mark and its
    fingerprints, like 2*FP,FP. The word 0=? says that the order of concurrent branches has decided which call has got
    an entry. A line that begins with mesh.expired is about a time-out of asyncio. The line mesh.moved says that
    a child has had another payload or place in some run.
    """

    MAX_NOTE_BYTES = 4 * 1024
    MAX_EXPIRIES = 20  # leaves most of the note to the calls

    def __init__(self, history: _History, rules: _HandlerRules, warn: Callable[[str], None]) -> None:
        super().__init__(history, rules, warn)
        self.has_branches = False  # whether several asyncio tasks make calls
        self.pauses = 0  # the sleeps, timers and signals that the handler has asked for
        # Takes a call's series, its entry and its effect, and returns the calls that it might have changed places with.
        self.rivals_of: Callable[[str, str, object], list[str]] | None = None
        self._is_strict = rules.is_strict
        self._child_waits = 0  # the outcomes of children that the handler has got
        self._has_moved_child = False  # whether a child has had another payload or place in an earlier run
        self._uses: dict[str, _Namesakes] = {}
        self._uncertain: set[str] = set()  # the entries with the word 0=?
        self._suspect: _Namesakes | None = None  # the name that has given a sign of a swap
        self._suspect_pauses = 0  # at that sign; a later pause ends the suspicion
        self._words: dict[str, dict[int, str]] = {}
        self._room = self.MAX_NOTE_BYTES
        self._is_changed = False

    def load(self) -> None:
        for line in self._history.text(_EntryKind.CALLS.entry()).splitlines():
            entry, *words = line.split(" ")
            for word in filter(None, map(_USE_IN_NOTE.fullmatch, words)):  # another library has another form
                self._note(entry, int(word[1]), _Use(word[2], word[3].split(",")))
        self._is_changed, self._has_moved_child = False, _MOVED in self._words
        if self._run.mode.has_exact_kind:  # the task may have begun under a kind that was not strict
            self._is_strict = not any(it.is_loosened_by_waits() for it in self._uses.values())

    def _uses_of(self, entry: str) -> _Namesakes:
        if entry not in self._uses:
            self._uses[entry] = _Namesakes(entry, self._history, self._warn)
        return self._uses[entry]

    def _note(self, entry: str, number: int, use: _Use) -> None:
        """Sets the word of a use, if the note has room. A new mark always fits."""
        words, word = self._words.get(entry, {}), f" {number}{use.mark}{','.join(use.owners)}"
        old = words.get(number, "")
        growth = len(word) - len(old) + (0 if words else len(entry) + 1)
        if growth > self._room:
            if old and len(use.owners) > 1:
                self._note(entry, number, _Use(use.mark, use.owners[:-1]))
        elif word != old:
            words[number], self._words[entry], self._is_changed = word, words, True
            self._room -= growth
            if number:
                self._uses_of(entry).note(number, use)
            else:
                self._uncertain.add(entry)

    def store_note(self) -> None:
        """Lets the note ride with the next report. A run that stops before the border changes no mark."""
        if self._is_changed:
            self._is_changed = False
            note = "".join([f"{entry}{''.join(words.values())}\n" for entry, words in self._words.items()])
            self._history.unsent.add_rider(_storing(_EntryKind.CALLS.entry(), note.encode()))

    def note_expiry(self, place: str, calls: int = 0) -> None:
        """Notes a time-out that has expired outside calls. A second note for its place always fits.

        calls: a checksum of the calls that the run has then awaited inside another time-out
        """
        has_room = sum(it.startswith(_EXPIRED) for it in self._words) < self.MAX_EXPIRIES
        if (has_room or _EXPIRED + place in self._words) and self._run.has(_Feature.FINGERPRINTS):
            self._note(_EXPIRED + place, 0, _Use("=", [f"{calls:08x}"]))

    def calls_after_expiry(self, place: str) -> int | None:
        """Returns None if no time-out has expired at a place."""
        words = self._words.get(_EXPIRED + place)
        return int(words[0][-8:], 16) if words else None

    def note_pause(self) -> None:
        self.pauses += 1

    def note_outcome(self, entry: str) -> None:
        """Lets the outcome of a child end a suspicion, because the replay after that wait may pick other arguments.

        No wait counts after a child has moved: a loop in another order would start one of its children twice.
        """
        if entry.startswith(_EntryKind.CHILD.prefix) and not self._has_moved_child:
            self._child_waits += 1
            self._suspect = None

    def of_step(self, name: str, work: Callable[..., Any], args: tuple[Any, ...], keywords: Json,
                is_at_most_once: bool, call_id: object) -> str:
        is_strict = self._is_strict or is_at_most_once
        call = _fingerprint((work, *args, *sorted(keywords.items()))) if self._wants_fingerprint(is_strict) else None
        return self.unique(_EntryKind.STEP, name, call, is_strict)

    def of_child(self, name: str, kind: object, payload: Any, call_id: object) -> str:
        is_strict = self._is_strict
        call = _fingerprint((kind, payload), is_copied=True) if self._wants_fingerprint(is_strict) else None
        return self.unique(_EntryKind.CHILD, name, call, is_strict)

    def _wants_fingerprint(self, is_strict: bool) -> bool:
        """Release 0.4 had no fingerprints. It had no strict calls and no branches either, so these always get one."""
        return (self._rules.numbers_repeated_names and self._run.has(_Feature.FINGERPRINTS)
                and (is_strict or self.has_branches or not self._run.acts_as_0_4))

    def unique(self, kind: _EntryKind, name: str, fingerprint: _Fingerprint | None = None,
               is_strict: bool = False) -> str:
        """Returns the entry of a call that the handler has named.

        is_strict: whether the fingerprint chooses the use even after a pause, and a sign of a swap stops the run
        """
        entry = kind.entry(self.checked(name))
        if self._rules.numbers_repeated_names:
            uses = self._uses_of(entry)
            if entry in self.used:  # perhaps as a later use of a shorter name
                uses.taken.add(1)
            is_next_round = not is_strict and uses.pauses not in (None, self.pauses)
            if fingerprint and not is_strict and uses.child_waits not in (None, self._child_waits):
                is_next_round = is_next_round or uses.varies_between_runs(fingerprint)
            uses.pauses, uses.child_waits = self.pauses, self._child_waits
            uses.latest, changes = uses.match(fingerprint, is_next_round) if fingerprint else (uses.lowest_free(), {})
            if kind is _EntryKind.CHILD and (uses.has_loosened or uses.latest != uses.lowest_free()):
                self._has_moved_child = True
                self._note(_MOVED, 0, _Use("=", ["?"]))  # a later run may have the first order again
            uses.taken.add(uses.latest)
            if uses.shows_swap or self._suspect:
                self._check_swap(uses, is_strict)
            for number, use in changes.items():
                self._note(entry, number, use)
            if self.rivals_of:
                self._check_rivals(entry, fingerprint.text if fingerprint else "", self.rivals_of)
            if uses.latest > 1:
                return self.unique(kind, self.latest_use(kind, name))
        return self._take(entry)

    def _check_swap(self, uses: _Namesakes, is_strict: bool) -> None:
        """Stops a suspect run when a series has work to do. A finished series may only have other arguments."""
        shows_swap, uses.shows_swap = uses.shows_swap, False
        if self._suspect_pauses != self.pauses:
            self._suspect = None
        if shows_swap:
            if is_strict or uses.has_work(uses.latest) or uses.has_loose_use():
                raise uses.stop()
            self._suspect, self._suspect_pauses = self._suspect or uses, self.pauses
        if self._suspect and uses.latest > 1 and uses.has_work(uses.latest):
            raise self._suspect.stop()
        if shows_swap:
            uses.warn_of_swap()

    def _check_rivals(self, name: str, call: str, rivals_of: Callable[[str, str, object], list[str]]) -> None:
        """Checks the latest call of a name against those that the trusted part of its fingerprint does not exclude."""
        uses, firm = self._uses[name], _firm_part(call)
        entry, use = uses.entry_of(uses.latest), uses.noted.get(uses.latest)
        is_alike = use is not None and all(_firm_part(it) == firm for it in use.owners)
        is_own = is_alike and self._history.has_trace(entry)
        trusted = "" if not is_alike or (uses.has_loosened and not is_own) else firm if uses.has_shifted else call
        self._check_order(f"{name} {trusted}", entry)
        for part in {firm, firm if is_own else ""} - {trusted}:  # a later call may trust less
            rivals_of(f"{name} {part}", entry, None)

    def _check_order(self, series: str, entry: str, effect: object = None) -> str:
        """Stops a run that replays a call whose place among the calls of its series is not certain."""
        if self.rivals_of:
            rivals = self.rivals_of(series, entry, effect)
            uncertain = [entry, *rivals] if rivals or entry in self._uncertain else []
            if any(map(self._history.has_trace, uncertain)):
                raise self._run.refuse(
                    f"concurrent branches reach '{entry}' after they have awaited other things, so one could get the"
                    " outcome of another; move those awaits into steps, or give each call its own name or arguments")
            for it in uncertain if self._run.has(_Feature.FINGERPRINTS) else ():
                self._note(it, 0, _Use("=", ["?"]))
            if uncertain:
                self.store_note()
        return entry

    def latest_use(self, kind: _EntryKind, name: str, call_id: object = None) -> str:
        """Returns the name that the latest call with this name has got, such as NAME.2."""
        number = self._uses_of(kind.entry(f"{name}")).latest
        return f"{name}.{number}" if number > 1 else name
