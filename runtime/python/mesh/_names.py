"""The names of a handler's calls."""

from __future__ import annotations

from collections import Counter

from ._entries import _EntryKind
from ._kinds import _valid_name
from ._run import _Run


class _CallNames:
    """Gives each call of one run the entry that it has in every run."""

    def __init__(self, run: _Run, numbers_repeats: bool) -> None:
        self.used: set[str] = set()  # entries
        self._run = run
        self._numbers_repeats = numbers_repeats
        self._repeats: Counter[str] = Counter()
        self._counts: Counter[str] = Counter()

    def checked(self, name: str) -> str:
        try:
            return _valid_name(name)
        except ValueError as error:
            raise self._run.refuse(str(error)) from None

    def unique(self, kind: _EntryKind, name: str) -> str:
        """Returns the entry of a call that the handler has named."""
        entry = kind.entry(self.checked(name))
        if entry in self.used and self._numbers_repeats:
            self._repeats[entry] += 1
            return self.unique(kind, self.latest_use(kind, name))
        if entry in self.used:
            raise self._run.refuse(f"the handler uses the step '{entry}' twice; give each step a name of its own")
        self.used.add(entry)
        return entry

    def latest_use(self, kind: _EntryKind, name: str) -> str:
        """Returns the name that the latest call with this name has got, such as NAME.2."""
        repeats = self._repeats[kind.entry(f"{name}")]
        return f"{name}.{repeats + 1}" if repeats else name

    def next_step(self, series: str) -> str:
        """Returns the name of a step of the library, like mesh.now.1."""
        self._counts[series] += 1
        return f"{series}.{self._counts[series]}"

    def next(self, kind: _EntryKind, subject: str = "") -> str:
        """Returns the entry of a call that is known by its order."""
        series = kind.entry(f"{subject}")
        self._counts[series] += 1
        return kind.numbered(subject, self._counts[series])
