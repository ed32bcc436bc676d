"""The names of a handler's calls."""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import Callable

from ._entries import _EntryKind
from ._history import _History
from ._kinds import _valid_name
from ._old_releases import _Feature
from ._run import _storing


class _Uses:
    """The calls of one name, by their numbers from 1."""

    def __init__(self) -> None:
        self.fingerprints: dict[int, str] = {}
        self.taken: set[int] = set()  # in this run
        self.unmatched: set[str] = set()  # the fingerprints of begun uses that other calls have taken
        self.latest = 0
        self._lowest = 1

    def lowest_free(self) -> int:
        while self._lowest in self.taken:
            self._lowest += 1
        return self._lowest


class _CallNames:
    """Gives each call of one run the entry that it has in every run.

    The note CALLS has a line for each name: its entry, and then NUMBER=FINGERPRINT for each use. The word 0=? says
    that the order of concurrent branches has decided which call has got an entry.
    """

    MAX_NOTE_BYTES = 4 * 1024

    def __init__(self, history: _History, numbers_repeats: bool) -> None:
        self.used: set[str] = set()  # entries
        # Takes a call's series, its entry and its effect, and returns the calls that it might have changed places with.
        self.rivals_of: Callable[[str, str, object], list[str]] | None = None
        self._history = history
        self._run = history.run
        self._numbers_repeats = numbers_repeats
        self.wants_fingerprints = numbers_repeats and self._run.has(_Feature.FINGERPRINTS)
        self._uses = defaultdict[str, _Uses](_Uses)
        self._counts: Counter[str] = Counter()
        self._lines: dict[str, str] = {}
        self._room = self.MAX_NOTE_BYTES

    def load(self) -> None:
        for line in self._history.text(_EntryKind.CALLS.entry()).splitlines():
            entry, *words = line.split(" ")
            for number, _, fingerprint in (it.partition("=") for it in words):
                if number.isdecimal() and fingerprint:  # another library has another form
                    self._keep(entry, int(number), fingerprint)

    def _keep(self, entry: str, number: int, fingerprint: str) -> bool:
        """Adds a fingerprint to the note, and returns False if there is no room for it."""
        known, word = self._uses[entry].fingerprints, f" {number}={fingerprint}"
        old = self._lines.get(entry, "")
        line = (old or entry + "\n").replace(f" {number}={known.get(number)}", "")[:-1] + word + "\n"
        if len(line) - len(old) > self._room:
            return False
        self._room -= len(line) - len(old)
        known[number], self._lines[entry] = fingerprint, line
        return True

    def _note(self, entry: str, number: int, fingerprint: str) -> None:
        if self._uses[entry].fingerprints.get(number) != fingerprint and self._keep(entry, number, fingerprint):
            self._history.unsent.add_rider(_storing(_EntryKind.CALLS.entry(), "".join(self._lines.values()).encode()))

    def checked(self, name: str) -> str:
        try:
            return _valid_name(name)
        except ValueError as error:
            raise self._run.refuse(str(error)) from None

    def unique(self, kind: _EntryKind, name: str, fingerprint: str = "") -> str:
        """Returns the entry of a call that the handler has named."""
        entry = kind.entry(self.checked(name))
        if self._numbers_repeats:
            uses = self._uses[entry]
            if entry in self.used:  # perhaps as a later use of a shorter name
                uses.taken.add(1)
            uses.latest = self._match(entry, uses, fingerprint) if fingerprint else uses.lowest_free()
            uses.taken.add(uses.latest)
            if self.rivals_of:
                noted = fingerprint if uses.fingerprints.get(uses.latest) == fingerprint else ""
                self._check_order(f"{entry} {noted}", kind.entry(self.latest_use(kind, name)))
            if uses.latest > 1:
                return self.unique(kind, self.latest_use(kind, name))
        if entry in self.used:
            raise self._run.refuse(f"the handler uses the step '{entry}' twice; give each step a name of its own")
        self.used.add(entry)
        return entry

    def _match(self, entry: str, uses: _Uses, fingerprint: str) -> int:
        """Returns the number of the begun use with the same arguments, or else of the next one."""
        def has_begun(number: int) -> bool:
            return self._history.has_trace(entry if number == 1 else f"{entry}.{number}")

        equal = sorted(it for it, noted in uses.fingerprints.items() if noted == fingerprint and it not in uses.taken)
        if number := next(filter(has_begun, equal), 0):
            return number
        if fingerprint in uses.unmatched:
            raise self._run.wrong_version(
                f"the calls named '{entry}' come in another order than in an earlier run, so one has got the outcome of"
                " another; give each a name of its own, or keep their order")
        if not has_begun(number := uses.lowest_free()):
            self._note(entry, number, fingerprint)
        elif equal:  # an earlier run has made this call, too, but has not begun it
            return equal[0]
        else:
            uses.unmatched.add(uses.fingerprints.get(number, ""))
        return number

    def _check_order(self, series: str, entry: str, effect: object = None) -> str:
        """Stops a run that replays a call whose place among the calls of its series is not certain."""
        if self.rivals_of:
            rivals = self.rivals_of(series, entry, effect)
            uncertain = [entry, *rivals] if rivals or 0 in self._uses[entry].fingerprints else []
            if any(map(self._history.has_trace, uncertain)):
                raise self._run.refuse(
                    f"concurrent branches reach '{entry}' after they have awaited other things, so one could get the"
                    " outcome of another; move those awaits into steps, or give each call its own name or arguments")
            for it in uncertain if self._run.has(_Feature.FINGERPRINTS) else ():
                self._note(it, 0, "?")
        return entry

    def latest_use(self, kind: _EntryKind, name: str) -> str:
        """Returns the name that the latest call with this name has got, such as NAME.2."""
        number = self._uses[kind.entry(f"{name}")].latest
        return f"{name}.{number}" if number > 1 else name

    def next_step(self, series: str) -> str:
        """Returns the name of a step of the library, like mesh.now.1."""
        self._counts[series] += 1
        return self._check_order(series, f"{series}.{self._counts[series]}")

    def next(self, kind: _EntryKind, subject: str = "", effect: object = None) -> str:
        """Returns the entry of a call that is known by its order. Calls with the same effect may change places."""
        series = kind.entry(f"{subject}")
        self._counts[series] += 1
        return self._check_order(series, kind.numbered(subject, self._counts[series]), effect)
