"""The names of a handler's calls."""

from __future__ import annotations

from typing import Any, Callable, Union
from uuid import UUID

from ..._codec._classes import _UNSET
from ..._codec._kinds import _valid_name
from ..._core._values import Json
from ..._stored._entries import _EXACT_STEP, _EntryKind, _name_with_id
from ..history._history import _History
from ..history._rules import _HandlerRules

_CallId = Union[str, int, UUID]


class _CallNaming:
    """Gives each call of one run the entry that it has in every run.

    This class decides by names and by order alone, ignores ids, and refuses a repeated name. A subclass may know more.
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
                is_at_most_once: bool, call_id: _CallId) -> str:
        return self.identified(_EntryKind.STEP, name, call_id)

    def of_child(self, name: str, kind: object, payload: Any, call_id: _CallId) -> str:
        return self.identified(_EntryKind.CHILD, name, call_id)

    def next_id(self, kind: _EntryKind, name: str) -> _CallId:
        """Returns the id of a call that has no effect of its own, such as first(): none, then 2, 3 and so on."""
        series = _name_with_id(kind.entry(self.checked(name)), "")  # keeps the series apart from those of next()
        number = self._counts[series] = self._counts.get(series, 0) + 1
        return number if number > 1 else _UNSET

    def identified(self, kind: _EntryKind, name: str, call_id: _CallId) -> str:
        """Returns the entry of a call that may have an id. call_id: _UNSET if it has none"""
        return self.unique(kind, name)

    def unique(self, kind: _EntryKind, name: str) -> str:
        """Returns the entry of a call that the handler has named."""
        return self._take(kind.entry(self.checked(name)))

    def _take(self, entry: str) -> str:
        if entry in self.used:
            raise self._run.refuse(f"the handler uses the step '{entry}' twice; give each step a name of its own")
        self.used.add(entry)
        return entry

    def latest_use(self, kind: _EntryKind, name: str, call_id: _CallId = _UNSET) -> str:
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


class _ExactNames(_CallNaming):
    """Tells the calls of one name apart by their ids."""

    def identified(self, kind: _EntryKind, name: str, call_id: _CallId) -> str:
        entry = kind.prefix + self.latest_use(kind, name, call_id)
        if entry == _EXACT_STEP:
            raise self._run.refuse(f"the name '{entry}' belongs to the library; choose another")
        if entry in self.used:
            call, with_id = kind.name.lower(), "" if call_id is _UNSET else f" with the id {call_id!r:.120}"
            raise self._run.refuse(
                f"the handler uses the {call} '{name}'{with_id} twice (rule 4: each call has a name of its own);"
                f' give each call its own id, as in task.{call}("{name}", ..., id=item.id)')
        self.used.add(entry)
        return entry

    def latest_use(self, kind: _EntryKind, name: str, call_id: _CallId = _UNSET) -> str:
        self.checked(name)
        if call_id is _UNSET:
            return name
        try:
            return _name_with_id(name, _text_of_id(call_id))
        except ValueError:
            raise self._run.refuse(f"the {kind.name.lower()} '{name}' has the id {call_id!a:.120}; give it a text"
                                   " without lone surrogates, an integer or a UUID") from None


def _text_of_id(call_id: object) -> str:
    if isinstance(call_id, str):
        return call_id
    if isinstance(call_id, UUID):
        return str(call_id)
    if isinstance(call_id, int) and not isinstance(call_id, bool):
        return str(int(call_id))  # the text of an IntEnum depends on the version of Python
    raise ValueError(call_id)
