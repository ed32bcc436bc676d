"""Keeps the fields of a key's state, or of a value in the memory, that the code does not know."""

from __future__ import annotations

import contextlib
from typing import Any, Container, NamedTuple, Protocol

from .._core._values import Json
from ._additions import _split_additions, _with_additions
from ._json_forms import _write_json
from ._losses import _differences, _log_once, _Loss, _path_to
from ._packing import _first_losses
from ._state_parts import _StatePart
from ._typed import _Converter, _json_text


class _Matches(NamedTuple):
    """The stored records that those of a new state come from."""

    new: _StatePart
    origins: dict[_StatePart, _StatePart]  # by the new record
    doubts: list[_Loss]

    def paths(self) -> list[str]:
        return list(dict.fromkeys(_path_to(new.path, key) for new, old in self.origins.items() for key in old.unknown))

    def written(self, value: Any, data: bytes, paths: Container[str]) -> bytes:
        """Returns the data of the new state with the unknown fields at some paths."""
        state = _StatePart.of(value, data, False)
        for part, matched in zip(state.walk(), self.new.walk()):
            if old := self.origins.get(matched):
                for key in old.unknown:
                    if key not in part.json and _path_to(part.path, key) in paths:
                        _copy_field(old, part, key)
        return _with_additions(_json_text(state.json).encode(errors="backslashreplace"), _without_empty_tags(state.tag))


class _PartMatcher(Protocol):
    """Decides which record of a new state gets the unknown fields of a stored one."""

    def __call__(self, old: _StatePart | None, new: _StatePart, read: dict[int, _StatePart]) -> _Matches:
        """read: the parts of the records that the program has got, by the ids of those records"""


class _Merged(NamedTuple):
    data: bytes
    kept: list[str]  # paths
    doubts: list[_Loss]


class _UnknownFields:
    """Remembers the records that one run has read, and copies their unknown fields into its next states."""

    def __init__(self, match_parts: _PartMatcher) -> None:
        self._match_parts = match_parts
        self._read: dict[int, _StatePart] = {}  # by the id of the record, which the part keeps alive

    def remember(self, value: Any, stored: bytes) -> None:
        if state := _with_unknown_fields(value, stored):
            self._read.update({id(it.value): it for it in state.walk() if it.is_record})

    def merge(self, old: Any, stored: bytes, new: Any, data: bytes, hint: Any) -> _Merged:
        """Adds the unknown fields to the data of a new state. old: a fresh reading of the stored state"""
        before = _with_unknown_fields(old, stored)
        if not (before or self._read):
            return _Merged(data, [], [])
        try:
            matches = self._match_parts(before, _StatePart.of(new, data, False), self._read)
            losses = _losses_in(new, data, hint)
        except (TypeError, ValueError):  # the state is no JSON, or does not fit the type that was read
            return _Merged(data, [], [])

        def is_harmless(paths: Container[str]) -> bool:
            with contextlib.suppress(ValueError):
                return _losses_in(new, matches.written(new, data, paths), hint) <= losses
            return False

        kept = paths = matches.paths()
        if paths and not is_harmless(set(paths)):  # the type consumes some, so they would change what was set
            kept = []
            for path in paths:
                kept += [path] * is_harmless({*kept, path})
        consumed = {*paths} - {*kept}
        return _Merged(matches.written(new, data, set(kept)) if kept else data, kept,
                       [it for it in matches.doubts if it.path not in consumed])


def _log_kept_fields(paths: list[str], place: str, way_to_erase: str) -> None:
    """Warns that fields stay, because the code may have dropped them on purpose. Old code in a deploy has no fault."""
    for kept in _first_losses(_Loss(it, "is unknown to this code, and stays stored", f"to erase it, {way_to_erase}")
                              for it in paths):
        _log_once(kept.describe(place))


def _with_unknown_fields(value: Any, stored: bytes) -> _StatePart | None:
    """Returns the parts of a state that was read; None if its type knows every field."""
    with contextlib.suppress(TypeError, ValueError):
        if _write_json(value) != _split_additions(stored)[0]:
            state = _StatePart.of(value, stored, True)
            return state if any(it.unknown or it.loss for it in state.walk()) else None
    return None


def _losses_in(value: Any, data: bytes, hint: Any) -> set[_Loss]:
    return set(_differences(value, _Converter(True).read(data, hint)))


def _copy_field(old: _StatePart, new: _StatePart, key: str) -> None:
    new.json[key], tag = old.unknown[key]
    new.tag["in"].append(tag)
    new.tag.setdefault("kept", []).append(key)
    if key in old.tag.get("unset", ()):
        new.tag.setdefault("unset", []).append(key)
    if key in old.tag.get("fields", ()):
        new.tag.setdefault("fields", {})[key] = old.tag["fields"][key]


def _without_empty_tags(tag: Json) -> Json:
    parts = [_without_empty_tags(it) for it in tag.get("in", ())]
    return {name: parts if name == "in" else it for name, it in tag.items() if name != "in" or any(parts)}
