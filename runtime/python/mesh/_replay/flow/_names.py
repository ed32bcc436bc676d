"""The names of a handler's calls."""

from __future__ import annotations

from typing import Any, Callable

from ..._codec._kinds import _valid_name
from ..._core._values import Json
from ..._stored._entries import _EntryKind
from ..history._history import _History
from ..history._rules import _HandlerRules


class _CallNaming:
    """Gives each call of one run the entry that it has in every run.

    This class decides by names and by order alone, and refuses a repeated name. A subclass may know more.
    """

    def __init__(self, history: _History, rules: _HandlerRules, warn: Callable[[str], None]) -> None:
        self.used: set[str] = set()  # entries
        self._history = history
        self._run = history.run
        self._rules = rules
        self._warn = warn
        self._counts: dict[str, int] = {}

    def checked(self, name: str) -> str:
        try:
            return _valid_name(name)
        except ValueError as error:
            raise self._run.refuse(str(error)) from None

    def of_step(self, name: str, work: Callable[..., Any], args: tuple[Any, ...], keywords: Json,
                is_at_most_once: bool) -> str:
        return self.unique(_EntryKind.STEP, name)

    def of_child(self, name: str, kind: object, payload: Any) -> str:
        return self.unique(_EntryKind.CHILD, name)

    def unique(self, kind: _EntryKind, name: str) -> str:
        """Returns the entry of a call that the handler has named."""
        return self._take(kind.entry(self.checked(name)))

    def _take(self, entry: str) -> str:
        if entry in self.used:
            raise self._run.refuse(f"the handler uses the step '{entry}' twice; give each step a name of its own")
        self.used.add(entry)
        return entry

    def latest_use(self, kind: _EntryKind, name: str) -> str:
        """Returns the name that the latest call with this name has got."""
        return name

    def next_step(self, series: str) -> str:
        """Returns the name of a step of the library, like mesh.now.1."""
        number = self._counts[series] = self._counts.get(series, 0) + 1
        return self._check_order(series, f"{series}.{number}")

    def next(self, kind: _EntryKind, subject: str = "", effect: object = None) -> str:
        """Returns the entry of a call that is known by its order. Calls with the same effect may change places."""
        series = kind.entry(f"{subject}")
        number = self._counts[series] = self._counts.get(series, 0) + 1
        return self._check_order(series, kind.numbered(subject, number), effect)

    # -- for a subclass that watches the run

    def _check_order(self, series: str, entry: str, effect: object = None) -> str:
        """Returns the entry of a call that is known by its order, or stops the run."""
        return entry

    def load(self) -> None:
        """Learns that the history is loaded."""

    def note_pause(self) -> None:
        """Learns that the handler asks for a sleep, a timer or a signal."""

    def note_outcome(self, entry: str) -> None:
        """Learns that the handler gets the outcome of a call."""

    def store_note(self) -> None:
        """Learns that the history is replayed, so that the run may store something."""
