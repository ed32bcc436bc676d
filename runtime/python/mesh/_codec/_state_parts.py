"""Lays a key's state beside its JSON, which shows the fields that the code does not know."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import functools
import re
from typing import Any, Iterator

from .._core._values import Json
from ._additions import _split_additions, _tags_of_parts
from ._hints import _has_hooks, _is_model, _is_record, _keys_of_field
from ._json_forms import _fields_in, _in_order, _write_json
from ._losses import _differences, _is_equal, _path_to
from ._typed import _Converter, _json_text, _parsed


class _StatePart:
    """A part of a state as a value, as parsed JSON, and with its tag."""

    def __init__(self, value: Any, json: Any, tag: Json, path: str, is_stored: bool) -> None:
        while getattr(value, "__pydantic_root_model__", False):
            value, tag = value.root, {}
        self.value, self.json, self.tag, self.path = value, json, tag, path
        self.is_record = isinstance(json, dict) and (dataclasses.is_dataclass(value) or _is_model(type(value)))
        self.is_map = isinstance(json, dict) and isinstance(value, dict)
        self.is_list = isinstance(json, list) and isinstance(value, (list, tuple, collections.deque, set, frozenset))
        self.parts: dict[Any, _StatePart] = {}  # by the name of a field, the key in the JSON, or the index
        self.unknown: dict[str, tuple[Any, Json]] = {}  # the JSON and the tag of each unknown field
        self.loss: tuple[str, str] | None = None  # the path and the fate of a part that the reading itself drops
        self.content = b""  # what the code knows, before the handler changes it
        if self.is_record or self.is_map or self.is_list:
            with contextlib.suppress(TypeError, ValueError):  # only its model can write it
                self.content = _write_json(value)
            tag["in"] = [dict(it) for it in _tags_of_parts(tag, len(json))]
            (self._add_fields if self.is_record else self._add_items)(is_stored)

    @staticmethod
    def of(value: Any, data: bytes, is_stored: bool) -> _StatePart:
        text, tag = _split_additions(data)
        return _StatePart(value, _parsed(text), tag, "value", is_stored)

    @functools.cached_property
    def text(self) -> str:
        return _json_text(self.json)

    def walk(self) -> Iterator[_StatePart]:
        yield self
        for part in self.parts.values():
            yield from part.walk()

    def is_like(self, other: _StatePart) -> bool:
        """Returns whether both are records of one class, or maps, or lists."""
        if self.is_record:
            return other.is_record and type(self.value) is type(other.value)
        return self.is_map and other.is_map or self.is_list and other.is_list

    @functools.cached_property
    def traits(self) -> frozenset[tuple[str, str]]:
        """The known fields of a record that do not have their default, each with its JSON before any change."""
        kind = type(self.value)
        fields = kind.model_fields if _is_model(kind) else kind.__dataclass_fields__
        return frozenset((name, it.content.decode() or it.text) for name, it in self.parts.items()
                         if it.json not in (None, "", [], {}) and not _is_equal(it.value, fields[name].default))

    def _add_fields(self, is_stored: bool) -> None:
        kind, values = type(self.value), _fields_in(self.value)
        names = {name: name for name in values}
        if _is_model(kind):
            names.update({key: name for name in values for key in _keys_of_field(kind, name)})
        written = _parsed(self.content) if is_stored and self.content else ()
        for (key, json), tag in zip(self.json.items(), self.tag["in"]):
            if key in names:
                self.parts[names[key]] = _StatePart(values[names[key]], json, tag, _path_to(self.path, key), is_stored)
            elif is_stored and key not in written and not self._consumes(key):
                self.unknown[key] = json, tag

    def _consumes(self, key: str) -> bool:
        """Returns whether a model's validator uses a field, so that the model is another one without it."""
        kind: Any = type(self.value)
        if not (_is_model(kind) and _has_hooks(kind)) or self._generated is None:
            return False
        rest = {name: it for name, it in self.json.items() if name != key}
        try:
            return not self._changes_with(rest) <= self._generated
        except Exception:  # also from the code of a user's class
            return True

    @functools.cached_property
    def _generated(self) -> set[Any] | None:
        """The differences between any two readings of a model; None if it cannot be read on its own."""
        with contextlib.suppress(Exception):
            return self._changes_with(self.json)
        return None

    def _changes_with(self, json: Json) -> set[Any]:
        return set(_differences(self.value, type(self.value).model_validate_json(_json_text(json))))

    def _add_items(self, is_stored: bool) -> None:
        keys = list(self.json if self.is_map else range(len(self.json)))
        items = list(self.value.values() if self.is_map else self.value)
        if self.is_map and all(it in self.value for it in keys):
            items = [self.value[it] for it in keys]
        elif isinstance(self.value, (set, frozenset)):
            items = self._members() if is_stored else _in_order(items)
        for key, item, tag in zip(keys, items, self.tag["in"]) if len(items) == len(keys) else ():
            path = _path_to(self.path, key) if self.is_map else self.path + "[*]"
            self.parts[key] = _StatePart(item, self.json[key], tag, path, is_stored)
        if is_stored and self.is_map and self.content and any(_is_record(type(it)) for it in self.value):
            if _names_in_keys(self.json) - _names_in_keys(_parsed(self.content)):
                self.loss = "a key of " + self.path, "has a field that is unknown to this code, and is dropped"
        elif is_stored and len(self.value) < len({it.text for it in self.parts.values()}):
            if any(it.unknown for it in self.walk()):
                self.loss = self.path + "[*]", "differs from another member only in unknown fields, and is dropped"

    def _members(self) -> list[Any]:
        """Returns the members of a set in the stored order, which may depend on unknown fields."""
        members, kinds = {it: it for it in self.value}, {type(it) for it in self.value}

        def member(json: Any, tag: Json) -> Any:
            for kind in kinds:
                with contextlib.suppress(TypeError, ValueError, KeyError):
                    return members[_Converter(True).convert(json, kind, self.path, tag)]
            return None

        return list(map(member, self.json, self.tag["in"]))


def _names_in_keys(json: Json) -> set[str]:
    """Returns the names of the fields, at any depth, of the records that are the keys of a map."""
    return {name for key in json for name in re.findall(r'[{,]"([^"]+)":', key)}
