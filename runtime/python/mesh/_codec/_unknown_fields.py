"""Keeps the fields of a key's state, or of a value in the memory, that the code does not know."""

from __future__ import annotations

import collections
import contextlib
from typing import Any, Container, NamedTuple

from .._core._values import Json
from ._additions import _split_additions, _with_additions
from ._json_forms import _write_json
from ._losses import _differences, _log_once, _Loss, _path_to
from ._packing import _first_losses
from ._state_parts import _StatePart
from ._typed import _Converter, _json_text

# Unknown fields follow a record where that is certain: it is the object that the handler has read, or the top of the
# state, or an unchanged copy of a record that has vanished. A changed copy gets them by its place, a field or a key of
# a map, if no other vanished record resembles it as much. A record that is removed, or replaced by one of another
# class, takes them with it. Any other record is uncertain: it keeps them in its place, and otherwise loses them.

_CHANGE_IN_PLACE = "deploy the newer code, or change the object that key_state() has returned in place"
_KEPT_IN_ANOTHER = "is kept in an object that may be another one"


class _Merged(NamedTuple):
    data: bytes
    kept: list[str]  # paths
    doubts: list[_Loss]


class _UnknownFields:
    """Remembers the records that one run has read, and copies their unknown fields into its next states."""

    def __init__(self) -> None:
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
            origins = _Origins(before, _StatePart.of(new, data, False), self._read)
            losses = _losses_in(new, data, hint)
        except (TypeError, ValueError):  # the state is no JSON, or does not fit the type that was read
            return _Merged(data, [], [])

        def is_harmless(paths: Container[str]) -> bool:
            with contextlib.suppress(ValueError):
                return _losses_in(new, origins.written(new, data, paths), hint) <= losses
            return False

        kept = paths = origins.paths()
        if paths and not is_harmless(set(paths)):  # the type consumes some, so they would change what was set
            kept = []
            for path in paths:
                kept += [path] * is_harmless({*kept, path})
        consumed = {*paths} - {*kept}
        return _Merged(origins.written(new, data, set(kept)) if kept else data, kept,
                       [it for it in origins.doubts if it.path not in consumed])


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


class _Origins:
    """Finds the stored record that each record of a new state comes from."""

    def __init__(self, old: _StatePart | None, new: _StatePart, read: dict[int, _StatePart]) -> None:
        self.doubts: list[_Loss] = []
        self._new, self._read = new, read
        self._origins: dict[_StatePart, _StatePart] = {}
        self._alike = collections.defaultdict[Any, list[_StatePart]](list)
        for part in old.walk() if old else ():
            if part.is_record:
                self._alike[type(part.value), part.content].append(part)
        self._distinct = {key: (len({_json_text(_unknown_json(it)) for it in parts}),
                                len({it.text for it in parts})) for key, parts in self._alike.items()}
        # A stored record may have been read several times, so records are counted by their JSON.
        self._unused = collections.Counter(_stored_form(it) for parts in self._alike.values() for it in parts)
        self._present = {_stored_form(read[id(it.value)]) for it in new.walk() if id(it.value) in read}
        self._unused.subtract(_stored_form(read[id(it.value)]) for it in new.walk() if id(it.value) in read)
        self._strangers: set[type] = set()  # the classes of new records that may be changed copies
        self._by_place: list[tuple[_StatePart, _StatePart]] = []  # each new record with its origin
        self._by_content: list[tuple[_StatePart, _StatePart]] = []
        self._match(new, old)
        stored = list(old.walk()) if old else []
        self._doubt_matches([it for it in stored if it.is_record])
        for record in stored:
            if record.is_record and type(record.value) in self._strangers and self._has_vanished(record):
                for part in record.walk():
                    if part.unknown and self._has_vanished(part):
                        self._doubt(part, part, "is dropped with an object that may only have been changed")
        self.doubts += [_Loss(*it.loss, "deploy the newer code") for it in stored if it.loss]

    def paths(self) -> list[str]:
        return list(dict.fromkeys(_path_to(new.path, key) for new, old in self._origins.items() for key in old.unknown))

    def written(self, value: Any, data: bytes, paths: Container[str]) -> bytes:
        """Returns the data of the new state with the unknown fields at some paths."""
        state = _StatePart.of(value, data, False)
        for part, matched in zip(state.walk(), self._new.walk()):
            if old := self._origins.get(matched):
                for key in old.unknown:
                    if key not in part.json and _path_to(part.path, key) in paths:
                        _copy_field(old, part, key)
        return _with_additions(_json_text(state.json).encode(errors="backslashreplace"), _without_empty_tags(state.tag))

    def _match(self, new: _StatePart, old: _StatePart | None) -> None:
        """old: the stored part in the same place"""
        source = old if old and old.is_like(new) else None
        if new.is_record:
            source = self._match_record(new, source)
        parts = source.parts if source else {}
        if source and new.is_list and (
                new.content != source.content or any(id(it.value) in self._read for it in new.walk())):
            parts = {}
        for key, part in new.parts.items():
            self._match(part, parts.get(key))

    def _match_record(self, new: _StatePart, old: _StatePart | None) -> _StatePart | None:
        """Notes the origin of a record, and returns the stored record whose parts belong to its parts."""
        if read := self._read.get(id(new.value)):
            self._origins[new] = read
            return read
        if old and new is self._new:
            return self._use(new, old)
        if old and _stored_form(old) in self._present and not self._has_vanished(old):  # the handler has moved it
            if old.traits & new.traits and old.content != new.content:
                self._doubt(new, old, "is missing in an object that may be a changed copy")
            old = None
        if old and old.may_become(new):
            self._by_place.append((new, old))
            return self._use(new, old)
        own_forms, whole_forms = self._distinct.get(key := (type(new.value), new.content), (0, 0))
        if own_forms == 1 and (same := next(filter(self._has_vanished, self._alike[key]), None)):
            self._by_content.append((new, self._use(new, same)))
            return same if whole_forms == 1 else None
        self._strangers.add(type(new.value))
        if old:
            self._doubt(new, old, _KEPT_IN_ANOTHER)
            return self._use(new, old)
        return None

    def _has_vanished(self, record: _StatePart) -> bool:
        return self._unused[_stored_form(record)] > 0

    def _doubt_matches(self, stored: list[_StatePart]) -> None:
        """Doubts each match for which another vanished record is as good, and each copy of a record that has stayed."""
        changed = {old for new, old in self._by_place if new.content != old.content}
        rivals = [it for it in stored if it in changed or self._has_vanished(it)]
        for new, old in self._by_place:
            if old in changed:
                shared = len(old.traits & new.traits)
                similar = (it for it in rivals if type(it.value) is type(new.value)
                           and len(it.traits & new.traits) >= shared)
            else:
                similar = (it for it in self._alike[type(old.value), old.content] if self._has_vanished(it))
            if rival := next((it for it in similar if _all_unknown(it) != _all_unknown(old)), None):
                for part in (*old.walk(), *rival.walk()):
                    self._doubt(part, part, "may belong to another object that looks alike")
        for new, old in self._by_content:
            if self._unused[_stored_form(old)] < 0:
                self._doubt(new, old, _KEPT_IN_ANOTHER)

    def _use(self, new: _StatePart, old: _StatePart) -> _StatePart:
        self._origins[new] = old
        self._unused[_stored_form(old)] -= 1
        return old

    def _doubt(self, at: _StatePart, old: _StatePart, fate: str) -> None:
        self.doubts += [_Loss(_path_to(at.path, key), f"is unknown to this code, and {fate}", _CHANGE_IN_PLACE)
                        for key in old.unknown]


def _stored_form(record: _StatePart) -> tuple[type, str]:
    return type(record.value), record.text


def _unknown_json(record: _StatePart) -> Json:
    return {key: record.unknown[key][0] for key in sorted(record.unknown)}


def _all_unknown(record: _StatePart) -> list[Json]:
    return [_unknown_json(it) for it in record.walk() if it.unknown]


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
