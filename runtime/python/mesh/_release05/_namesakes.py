"""Matches the calls of one name with its uses. See "Calls with one name" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Callable, NamedTuple

from .._core._errors import _Left
from .._replay.history._history import _History
from ._fingerprints import _Fingerprint, _firm_part

_EXACT = "="
_SHIFTING = "~"  # the soft part differs between runs, so only the firm part and the place count
_LOOSE = "*"  # the firm part differs, so only the place counts


class _Use(NamedTuple):
    mark: str
    owners: list[str]  # the fingerprints of the calls from which its outcome may come


class _Namesakes:
    """The uses of one name, by their numbers from 1.

    The soft part of a fingerprint only chooses among uses with the same firm part. Steps may have changed it, which a
    replay skips, so it chooses nothing for a call that repeats an earlier one or shares a container that has changed.
    """

    def __init__(self, entry: str, history: _History, warn: Callable[[str], None]) -> None:
        self.noted: dict[int, _Use] = {}
        self.taken: set[int] = set()  # in this run
        self.latest = 0
        self.pauses: int | None = None  # those of the handler at its latest call of this name
        self.child_waits: int | None = None  # the same for its waits for children
        self.has_shifted = False  # whether this run has seen a soft part that cannot be trusted
        self.has_loosened = False  # whether a call of this run has taken a use with another firm part
        self.shows_swap = False  # set by match(), and cleared by its caller
        self._entry = entry
        self._history = history
        self._warn = warn
        self._lowest = 1
        self._not_loose: dict[int, None] = {}  # the numbers of such noted uses
        self._called: set[str] = set()
        self._displaced: set[str] = set()  # firm parts and whole fingerprints whose outcomes other calls have got
        self._doubtful: dict[int, _Use] = {}  # become loose if the name gets another outcome
        self._skipped: set[int] = set()  # the uses that a call has passed over because of its soft part
        self._containers: dict[int, list[object]] = {}
        self._has_changing_container = False

    def note(self, number: int, use: _Use) -> None:
        self.noted[number] = use
        if use.mark == _LOOSE:
            self._not_loose.pop(number, None)
        else:
            self._not_loose[number] = None

    def lowest_free(self) -> int:
        while self._lowest in self.taken:
            self._lowest += 1
        return self._lowest

    def entry_of(self, number: int) -> str:
        return self._entry if number == 1 else f"{self._entry}.{number}"

    def has_work(self, number: int) -> bool:
        return self._history.is_open_step(self.entry_of(number))

    def has_loose_use(self) -> bool:
        return len(self._not_loose) < len(self.noted)

    def is_loosened_by_waits(self) -> bool:
        """A strict kind also has loose uses, but its last one is loose only if two calls share it."""
        return len(self.noted) > 1 and not self._not_loose and len(self.noted[max(self.noted)].owners) == 1

    def varies_between_runs(self, call: _Fingerprint) -> bool:
        """Returns whether arguments have differed between runs. Soft parts count only if the firm ones are equal."""
        if self.has_loosened or self.has_loose_use():
            return True
        firm = _firm_part(call.text)
        return bool(self._displaced) and all(it.owners[0].startswith(firm) for it in self.noted.values())

    def match(self, call: _Fingerprint, is_next_round: bool) -> tuple[int, dict[int, _Use]]:
        """Returns the number of a call's use, and the changes that the note needs.

        is_next_round: whether a pause lies between this call and the previous one, so that the order alone decides
        """
        if not (self.taken or self.noted or call.containers or self._history.first_fresh):  # the usual first call
            self._called.add(call.text)
            return 1, {1: _Use(_EXACT, [call.text])}
        changes = self._watch(call) if call.containers else {}
        number = self._begin_round() if is_next_round else self._choose(call.text)
        self._called.add(call.text)
        if not self._history.has_trace(self.entry_of(number)):
            if self._displaced:
                self._check_not_displaced(call.text)
            changes[number] = _Use(_SHIFTING if self._has_changing_container else _EXACT, [call.text])
        elif use := self._take_traced(number, call.text, is_next_round):
            (self._doubtful if use.mark == _LOOSE else changes)[number] = use
        # The uses of a finished loop stay exact, so that any order of the same calls still matches.
        if self._doubtful and (is_next_round or self.has_work(number)):
            changes.update(self._doubtful)
            self._doubtful.clear()
        if is_next_round:
            unsettled = {**{at: self.noted[at] for at in self._not_loose}, **changes}
            changes.update({at: _Use(_LOOSE, it.owners) for at, it in unsettled.items()
                            if at <= number and it.mark != _LOOSE})
        return number, changes

    def _begin_round(self) -> int:
        self._displaced.clear()
        self._skipped.clear()
        return self.lowest_free()

    def _watch(self, call: _Fingerprint) -> dict[int, _Use]:
        """Lets the soft parts of all uses shift, once two calls have seen the same container with other parts."""
        for key, parts in () if self._has_changing_container else call.containers.items():
            earlier = self._containers.setdefault(key, parts)
            if earlier is not parts and list(map(id, earlier)) != list(map(id, parts)):
                self._has_changing_container = self.has_shifted = True
                return {number: _Use(_SHIFTING, it.owners) for number, it in self.noted.items() if it.mark == _EXACT}
        return {}

    def _choose(self, call: str) -> int:
        lowest, noted = self.lowest_free(), self.noted
        if lowest not in noted or noted[lowest].mark == _LOOSE or noted[lowest] == (_EXACT, [call]):
            return lowest
        firm = _firm_part(call)
        alike = sorted(number for number, it in noted.items()
                       if number not in self.taken and it.mark != _LOOSE and it.owners[0].startswith(firm))
        if not alike:
            return lowest
        if noted[alike[0]].mark == _SHIFTING or call in self._called or self._has_changing_container:
            return alike[0]
        number = next((it for it in alike if noted[it] == (_EXACT, [call])), alike[0])
        self._skipped.update(alike[:alike.index(number)])
        return number

    def _take_traced(self, number: int, call: str, is_next_round: bool) -> _Use | None:
        """Returns the new form of a use that has begun, if it has one, and looks for the signs of a swap."""
        firm = _firm_part(call)
        mark, owners = self.noted.get(number, (_EXACT, []))
        others = [it for it in owners if it != call]
        strangers = {_firm_part(it) for it in others} - {firm}
        is_behind = strangers and not is_next_round and number < max(self.taken, default=0)
        if is_behind or (others and number in self._skipped):
            self.shows_swap = True
        if others or not owners:
            self._check_not_displaced(call, is_alike=bool(owners) and not strangers)
        if not others:
            return None
        self._displaced.update(strangers, (it for it in others if it != firm))
        self.has_shifted, self.has_loosened = True, self.has_loosened or bool(strangers)
        joins = call not in owners and self.has_work(number)  # the outcome may yet be this call's
        return _Use(_LOOSE if strangers or mark == _LOOSE else _SHIFTING, owners + [call] * joins)

    def _check_not_displaced(self, call: str, is_alike: bool = False) -> None:
        """Notes a swap if another call has got the outcome of this one, which has found no use of its own."""
        firm = _firm_part(call)
        trusts_soft_part = call != firm and not (self._history.run.has_run_step or self._has_changing_container)
        if (firm in self._displaced and not is_alike) or (trusts_soft_part and call in self._displaced):
            self.shows_swap = True

    def warn_of_swap(self) -> None:
        self._warn(f"a call named '{self._entry}' has other arguments than in an earlier run, and gets the outcome"
                   " of that earlier call; let a step return each value or list that can differ between runs")

    def stop(self) -> _Left:
        return self._history.run.wrong_version(
            f"the calls named '{self._entry}' come in another order than in an earlier run, so one has got the outcome"
            " of another; give each a name of its own, or keep their order")
