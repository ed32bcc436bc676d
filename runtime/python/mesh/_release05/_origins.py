"""Guesses which stored record each record of a new state comes from."""

from __future__ import annotations

import collections
import uuid
from typing import Any

from .._codec._losses import _Loss, _path_to
from .._codec._state_parts import _StatePart
from .._codec._typed import _json_text
from .._codec._unknown_fields import _Matches
from .._core._values import Json

# Unknown fields follow a record where that is certain: it is the object that the handler has read, or the top of the
# state, or an unchanged copy of a record that has vanished. A changed copy gets them by its place, a field or a key of
# a map, if no other vanished record resembles it as much. A record that is removed, or replaced by one of another
# class, takes them with it. Any other record is uncertain: it keeps them in its place, and otherwise loses them.

_CHANGE_IN_PLACE = "deploy the newer code, or change the object that key_state() has returned in place"
_KEPT_IN_ANOTHER = "is kept in an object that may be another one"


def _match_by_resemblance(old: _StatePart | None, new: _StatePart, read: dict[int, _StatePart]) -> _Matches:
    found = _Origins(old, new, read)
    return _Matches(new, found.origins, found.doubts)


class _Origins:
    """Finds the stored record that each record of a new state comes from."""

    def __init__(self, old: _StatePart | None, new: _StatePart, read: dict[int, _StatePart]) -> None:
        self.doubts: list[_Loss] = []
        self._new, self._read = new, read
        self.origins: dict[_StatePart, _StatePart] = {}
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
            self.origins[new] = read
            return read
        if old and new is self._new:
            return self._use(new, old)
        if old and _stored_form(old) in self._present and not self._has_vanished(old):  # the handler has moved it
            if old.traits & new.traits and old.content != new.content:
                self._doubt(new, old, "is missing in an object that may be a changed copy")
            old = None
        if old and _may_become(old, new):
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
        self.origins[new] = old
        self._unused[_stored_form(old)] -= 1
        return old

    def _doubt(self, at: _StatePart, old: _StatePart, fate: str) -> None:
        self.doubts += [_Loss(_path_to(at.path, key), f"is unknown to this code, and {fate}", _CHANGE_IN_PLACE)
                        for key in old.unknown]


def _may_become(old: _StatePart, new: _StatePart) -> bool:
    """Returns whether a record shares a trait with a new one, or has at least kept its texts, which may name it."""
    return bool(old.traits & new.traits) or all(
        name in new.parts and it.json == new.parts[name].json
        for name, it in old.parts.items() if isinstance(it.value, (str, uuid.UUID)))


def _stored_form(record: _StatePart) -> tuple[type, str]:
    return type(record.value), record.text


def _unknown_json(record: _StatePart) -> Json:
    return {key: record.unknown[key][0] for key in sorted(record.unknown)}


def _all_unknown(record: _StatePart) -> list[Json]:
    return [_unknown_json(it) for it in record.walk() if it.unknown]
