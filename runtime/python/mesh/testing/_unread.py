"""Checks the stored values that a handler has not come to in the replay of an export."""

from __future__ import annotations

from typing import Any, Callable, NamedTuple

from .._stored._entries import _EntryKind, _kind_of, _signal_entry, _signal_in
from .._stored._entry_values import _parse_checkpoints

_PAYLOAD = ""  # in place of the name of an entry
_FOR_HANDLER = (_EntryKind.STEP, _EntryKind.SIGNAL, _EntryKind.CHILD, _EntryKind.RUN, _EntryKind.AFTER,
                _EntryKind.KEY_STATE)


class _Finding(NamedTuple):
    """The reason why a task would stop, or why the replay cannot know that."""

    stops: bool
    why: str


class _Type(NamedTuple):
    hint: Any
    convert: Callable[[bytes], object] | None = None


class _UnreadValues:
    """The types that one run has named, and the entries that it has read."""

    def __init__(self) -> None:
        self.types: dict[str, _Type] = {}  # all signals of a name share the type of the first one's entry
        self.read: set[str] = set()

    def check(self, entries: dict[str, bytes], misfit: Callable[[str, bytes, _Type], str]) -> _Finding | None:
        """Returns the first value that does not fit its type, or else the first one without a type."""
        unknown = None
        for name, value in entries.items():
            kind = _kind_of(name)
            if (kind not in _FOR_HANDLER or name in self.read or name.startswith("mesh.")
                    or _EntryKind.FAILED.entry(name) in entries or _EntryKind.ASIDE.entry(name) in entries):
                continue
            is_signal = kind is _EntryKind.SIGNAL
            if named := self.types.get(_signal_entry(_signal_in(name), 1) if is_signal else name):
                if why := misfit(name, value, named):
                    return _Finding(True, why)
            elif not unknown and (is_signal or value not in (b"", b"null")):
                unknown = _Finding(False, f"the handler has not read {_place_of(name)} yet,"
                                          " and has named no type for it")
        return unknown or _open_checkpoint(entries)


def _place_of(name: str) -> str:
    return {_PAYLOAD: "its payload", _EntryKind.KEY_STATE.entry(): "the state of its key"}.get(name, f"'{name}'")


def _open_checkpoint(entries: dict[str, bytes]) -> _Finding | None:
    """Only the work of a step names the type of its checkpoint."""
    for step in _parse_checkpoints(entries.get(_EntryKind.CHECKPOINTS.entry(), b"")):
        if step not in entries and _EntryKind.FAILED.entry(step) not in entries:
            return _Finding(False, f"only the work of step '{step}' can read its checkpoint")
    return None
