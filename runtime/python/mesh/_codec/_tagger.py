"""Finds the additions that a value needs."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import enum
import zoneinfo
from datetime import datetime, time as time_of_day
from typing import Any, Iterator, Literal

from .._core._values import Json
from ._additions import _STANDARD, _class_in_tags, _name_in_tags
from ._conversions import _conversion_of
from ._hints import (
    _base_and_arguments,
    _builds_itself,
    _classes_in,
    _fields_left_to_dump,
    _hints_of_fields,
    _hints_of_items,
    _is_model,
    _is_record,
    _is_typed_dict,
    _narrowed,
    _options_of,
)
from ._json_forms import _SCALARS, _class_of, _fields_in, _in_order, _plain, _write_json
from ._losses import _differences, _Loss, _path_to
from ._projection import _is_declared
from ._typed import _COLLECTIONS, _MAPPINGS, _Converter, _parsed


class _Undeclared(enum.Enum):
    """The classes that travel without a declared type. A program of release 0.4 may rely on plain JSON there."""

    NOTHING = enum.auto()
    VALUES = enum.auto()  # but no keys
    ALL = enum.auto()


def _missing_in(dumped: Any, stored: Any, path: str) -> Iterator[str]:
    """Yields the paths of the fields that only the stored JSON has. A dump may spell the keys of a dict differently."""
    if isinstance(stored, list) and isinstance(dumped, list):
        for pair in zip(dumped, stored):
            yield from _missing_in(*pair, path + "[*]")
    elif isinstance(stored, dict) and isinstance(dumped, dict):
        if len(stored) == len(dumped) and stored.keys() != dumped.keys():
            dumped = dict(zip(stored, dumped.values()))
        for key, it in stored.items():
            yield from _missing_in(dumped[key], it, _path_to(path, key)) if key in dumped else [_path_to(path, key)]


class _Tagger:
    """Writes the tags that _Converter reads. It tags only what the declared type does not tell."""

    def __init__(self, is_own: bool, undeclared: _Undeclared, only_declared: bool = False,
                 skips_validation: bool = False) -> None:
        self.in_unions: set[int] = set()  # the ids of the parts whose declared type is a union
        self.hidden: list[_Loss] = []  # the fields in the tags that the dump of their model leaves out
        self._is_own = is_own
        self._undeclared = undeclared
        self._only_declared = only_declared
        self._skips_validation = skips_validation

    def tags(self, value: Any, hint: Any, is_key: bool = False) -> Json:
        if not is_key and (value is None or (type(value) in _SCALARS and (hint is Any or hint is type(value)))):
            return {}
        if is_key and type(value) is str and (hint is Any or hint is str):
            return {}
        kind = _class_of(value)
        options = [it for it in _options_of(hint) if it is not type(None) or is_key]
        if self._stays_plain(kind, options, is_key):
            return self._of_plain(value, hint, is_key)
        if len(options) > 1:
            self.in_unions.add(id(value))
        if (actual := _narrowed(hint, kind)) is not None and (not self._only_declared or _is_declared(kind, hint)):
            tag = self._of_content(value, actual)
            if self._is_evident(value, options, hint, tag, is_key):
                return tag
            if _class_in_tags(name := _name_in_tags(kind), hint, self._is_own) is kind:
                return {"is": name, **tag}
            if not _is_record(kind):
                return tag
        # The value arrives as its declared type, but its parts may still travel.
        if len(options) != 1 or _is_model(kind) or (_is_record(kind) and options[0] is Any):
            return {}
        return self._of_content(value, options[0])

    def _stays_plain(self, kind: Any, options: list[Any], is_key: bool) -> bool:
        if self._undeclared is _Undeclared.ALL or (self._undeclared is _Undeclared.VALUES and not is_key):
            return False
        return Any in options and all(it is Any or _narrowed(it, kind) is None for it in options)

    def _of_plain(self, value: Any, hint: Any, is_key: bool) -> Json:
        """Tags only the keys that have parts, which release 0.4 refused."""
        if is_key:
            has_parts = isinstance(_plain(value), (list, dict))
            return _Tagger(self._is_own, _Undeclared.ALL).tags(value, hint, is_key) if has_parts else {}
        tag = {} if _is_model(type(value)) else self._of_content(value, Any)
        return {name: it for name, it in tag.items() if name in ("in", "keys")}

    def _of_content(self, value: Any, hint: Any) -> Json:
        tag = self._of_model(value) if _is_model(type(value)) else self._of_parts(value, hint)
        return {name: it for name, it in tag.items() if (any(it) if isinstance(it, list) else it)}

    def _is_evident(self, value: Any, options: list[Any], hint: Any, tag: Json, is_key: bool) -> bool:
        """Returns whether a reader finds the class of a value although its tag does not name one."""
        kind = _class_of(value)
        if len(options) > 1:
            with contextlib.suppress(ValueError):
                return not is_key and _class_of(self._copy(_write_json(value), hint, tag)) is kind
            return False
        base = _base_and_arguments(options[0])[0]
        if base is Any:
            return kind is str if is_key else kind in (*_SCALARS, list, dict)
        is_mapping = base in _MAPPINGS or _is_typed_dict(base)
        return base is Literal or kind is (dict if is_mapping else _COLLECTIONS.get(base, base))

    def _copy(self, text: bytes, hint: Any, tag: Json | None = None) -> Any:
        return _Converter(self._is_own).convert(_parsed(text), hint, "value", tag or {})

    def _of_parts(self, value: Any, hint: Any) -> Json:
        base, args = _base_and_arguments(hint)
        if conversion := _conversion_of(type(value)):
            is_read_so = _conversion_of(base) is conversion
            return {"in": [self.tags(conversion.write(value), conversion.stored_as)]} if is_read_so else {}
        if isinstance(value, (datetime, time_of_day)):
            return {"zone": isinstance(value.tzinfo, zoneinfo.ZoneInfo) and value.tzinfo.key}
        if dataclasses.is_dataclass(value):
            value = _fields_in(value)
        if isinstance(value, collections.abc.Mapping):
            if _is_record(base) or _is_typed_dict(base):
                fields = {} if _is_model(base) else _hints_of_fields(hint)
                kept = [it for it in value if it not in fields] if dataclasses.is_dataclass(base) else []
                return {"in": [self.tags(it, fields.get(key, Any)) for key, it in value.items()], "kept": kept}
            keys, values = (*args, Any, Any)[:2]
            factory = getattr(value, "default_factory", None)
            return {"in": [self.tags(it, values) for it in value.values()],
                    "keys": [self.tags(it, keys, is_key=True) for it in value],
                    "factory": next((name for name, it in _STANDARD.items() if it is factory), None)}
        if isinstance(value, (list, tuple, collections.deque, set, frozenset)):
            items = _in_order(value) if isinstance(value, (set, frozenset)) else value
            return {"in": list(map(self.tags, items, _hints_of_items(hint, len(items))))}
        return {}

    def _of_model(self, model: Any) -> Json:
        kind: Any = type(model)
        declared, fields = kind.model_fields, {}
        built = self._way_past_validation(model) if self._skips_validation else {}
        with contextlib.suppress(ValueError):  # the check of the whole value reports that
            copy = self._copy(_write_json(model), kind, built)
            for name, it in _fields_in(model).items():
                other = getattr(copy, name)
                may_be_secret = name in _fields_left_to_dump(kind) if self._only_declared else declared[name].exclude
                if any(_differences(it, other, only_declared=self._only_declared)) and not may_be_secret:
                    with contextlib.suppress(TypeError, ValueError):
                        fields[name] = self._of_field(it, other, declared[name].annotation)
                        if "json" in fields[name]:
                            self._note_hidden(model, name)
        return {"unset": [it for it in declared if it not in model.model_fields_set], "fields": fields, **built}

    def _way_past_validation(self, model: Any) -> Json:
        kind: Any = type(model)
        if _builds_itself(kind):
            return {"built": kind.__name__}
        return {"ready": {field.serialization_alias or name: [name, self.tags(getattr(model, name), field.annotation)]
                          for name, field in kind.model_fields.items() if name not in _fields_left_to_dump(kind)
                          and any(map(_builds_itself, filter(_is_model, _classes_in(field.annotation))))}}

    def _note_hidden(self, model: Any, name: str) -> None:
        path, stored = f"{type(model).__name__}.{name}", _plain(getattr(model, name))
        if model.__pydantic_root_model__:
            dumped = [_plain(model)]
        else:
            dump = model.model_dump(mode="json", by_alias=True, round_trip=True, include={name})
            dumped = list(dump.values()) if isinstance(dump, dict) else [dump]
        self.hidden += [_Loss(it, "is stored, although the dump of its model leaves it out",
                              "pass an object of the declared class, exclude that field, or declare the subclass")
                        for it in (_missing_in(dumped[0], stored, path) if dumped else [path])]

    def _of_field(self, value: Any, validated: Any, hint: Any) -> Json:
        """Raises TypeError or ValueError if the field cannot travel beside its model."""
        tags, text = self.tags(value, hint), _write_json(value)
        copy = self._copy(text, hint, tags)
        if not tags and self._undeclared is not _Undeclared.ALL and any(_differences(value, copy)):
            raise ValueError("the field stays as its model reads it")
        return {"tags": tags} if text == _write_json(validated) else {"tags": tags, "json": text.decode()}
