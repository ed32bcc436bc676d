"""Takes a failure apart."""

from __future__ import annotations

import collections
import contextlib
import datetime as dates
import enum
import itertools
import json
import math
import zoneinfo
from typing import Any, Iterable, NamedTuple

from .._codec._class_names import _class_name, _is_findable
from .._codec._classes import (
    _COMPOSED,
    _IMMUTABLE,
    _MUTABLE,
    _TEXTUAL,
    _UNSET,
    _allocate,
    _attributes_of,
    _base_of,
    _declared_fields,
    _is_plain_factory,
    _read_slot,
    _slots_of,
)
from .._codec._json_forms import _FixedOrder
from .._core._errors import _GROUP, _MAX_TEXT, _text_of
from .._core._values import _MAX_VALUE_BYTES, Json
from ._library_objects import _diagnostics_in, _Recipe, _recipe_for, _without_secrets


class _Limits(NamedTuple):
    text: int
    items: int
    depth: int
    keeps_models: bool = False  # those of Pydantic, registered classes and httpx2, which release 0.5 cannot read
    keeps_clients: bool = False  # the objects of aiohttp and psycopg, which release 0.6 stores as texts


# A failure is written within the first of these limits that makes it fit into an entry.
_CUTS = [_Limits(*it) for it in (
    (_MAX_VALUE_BYTES, _MAX_VALUE_BYTES, 60), (100_000, 10_000, 60), (20_000, 1_000, 60),
    (_MAX_TEXT, 100, 20), (_MAX_TEXT, 10, 4), (200, 10, 0))]


def _dump_failure(stored: Json) -> bytes:
    return json.dumps(stored, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")


class _Freezer:
    """Writes a failure as a table of objects, and notes what the table lacks."""

    def __init__(self, error: BaseException, limits: _Limits, uses_recipes: bool = False) -> None:
        self.objects: list[Json] = []
        self.losses: dict[str, None] = {}
        self.has_shared_objects = False
        self.has_library_objects = False
        self._uses_recipes = uses_recipes
        self._limits = limits
        self._seen: dict[int, tuple[int, Any]] = {}  # holds each object, so that its id stays its own
        self._room = _MAX_VALUE_BYTES
        self._object(error, 0)

    def _lose(self, what: str) -> None:
        self.losses[what] = None

    def _cut(self, whole: Any, limit: int) -> Any:
        if len(whole) > limit:
            self._lose(f"the end of long texts and collections, to fit into {_MAX_VALUE_BYTES} bytes")
        return whole[:limit]

    def _items(self, items: Iterable[Any]) -> Any:
        return self._cut(list(itertools.islice(items, self._limits.items + 1)), self._limits.items)

    def _value(self, value: Any, depth: int) -> Any:
        if isinstance(value, _FixedOrder):
            value = value._base(value)
        value = (self._limits.keeps_clients and _diagnostics_in(value)) or _without_secrets(value)
        kind = type(value)
        if kind in (str, bytes):
            value = self._cut(value, self._limits.text)
        self._room -= 1 + (len(value) if kind is str else 0)
        if self._room < 0:
            raise OverflowError("the failure is too large")
        if (value is None or kind in (bool, str) or (kind is int and abs(value) < 2 ** 63)
                or (kind is float and math.isfinite(value))):
            return value
        if _TEXTUAL.get(kind.__name__) is kind:
            return [kind.__name__, self._value(str(value), depth)]
        if id(value) in self._seen:
            return self._object(value, depth)
        if depth > self._limits.depth + (4 if kind in _COMPOSED else 0):
            self._lose(f"what is nested more than {self._limits.depth} deep")
            return None
        if kind in _COMPOSED and (kind is not zoneinfo.ZoneInfo or value.key):
            parts = _COMPOSED[kind][0](self._with_known_zone(value))
            parts = self._items(parts) if kind in _IMMUTABLE else parts
            return [kind.__name__, *[self._value(it, depth + 1) for it in parts]]
        if issubclass(kind, type) and _is_findable(value):
            return ["class", _class_name(value)]
        if issubclass(kind, enum.Enum) and _is_findable(kind):
            if vars(kind)["_member_map_"].get(value._name_) is value:
                return ["enum", _class_name(kind), value._name_]
            if issubclass(kind, enum.Flag):
                return ["flags", _class_name(kind), value._name_, self._value(value._value_, 0)]
        if issubclass(kind, BaseException) or self._recipe(kind) or (_base_of(kind) and _is_findable(kind)):
            return self._object(value, depth)
        return self._value(self._substitute(value), depth)

    def _recipe(self, kind: type) -> _Recipe | None:
        recipe = _recipe_for(kind, self._limits.keeps_models, self._limits.keeps_clients)
        self.has_library_objects |= recipe is not None
        return recipe if self._uses_recipes else None

    def _with_known_zone(self, value: Any) -> Any:
        zone = value.tzinfo if type(value) in (dates.datetime, dates.time) else None
        if zone is None or type(zone) is dates.timezone or (type(zone) is zoneinfo.ZoneInfo and zone.key):
            return value
        self._lose(f"a {type(zone).__name__}, which becomes its offset")
        offset = value.utcoffset()
        return value.replace(tzinfo=None if offset is None else dates.timezone(offset))

    def _substitute(self, value: Any) -> Any:
        base: Any = next((it for it in type(value).__mro__ if it in (*_IMMUTABLE, *_MUTABLE)), None)
        self._lose(f"a {type(value).__name__}, which becomes a {base.__name__ if base else 'text'}")
        if base is None:
            return _text_of(value)
        return str.__str__(value) if base is str else dict(value) if issubclass(base, dict) else base(value)

    def _object(self, value: Any, depth: int) -> Any:
        if id(value) in self._seen:
            self.has_shared_objects = True
            return ["object", self._seen[id(value)][0]]
        number, node = len(self.objects), dict[str, Any]()
        self._seen[id(value)] = number, value
        self.objects.append(node)
        self._room -= 20
        if recipe := self._recipe(type(value)):
            node["class"] = _class_name(type(value))
            node["parts"] = [self._value(it, depth + 1) for it in recipe.parts(value)]
            if isinstance(value, BaseException):
                node["slots"] = {it: self._value(getattr(value, it), depth + 1)
                                 for it in ("__cause__", "__context__", "__suppress_context__")}
                node["attributes"] = {name: self._value(it, depth + 1) for name, it in _attributes_of(value).items()}
            return ["object", number]
        blank = self._blank(value)
        kind, base = type(blank), _base_of(type(blank))
        node["class"] = _class_name(kind)
        if fields := _declared_fields(kind):
            node["fields"] = fields
        if base is _GROUP:
            members = self._items(_GROUP.exceptions.__get__(value))
            node["new"] = [self._value(_GROUP.message.__get__(value), 0),
                           ["tuple", *[self._object(it, depth + 1) for it in members]]]
        elif base in _IMMUTABLE:
            node["new"] = [self._value(self._arguments(value)[0], depth)]
        elif base in _MUTABLE:
            self._write_items(node, value, base, depth + 1)
        self._write_state(node, value, blank, depth + 1)
        return ["object", number]

    @staticmethod
    def _arguments(value: Any) -> Any:
        if isinstance(value, _GROUP):
            return _GROUP.message.__get__(value), _GROUP.exceptions.__get__(value)
        if isinstance(value, BaseException):
            return value.args
        base = _base_of(type(value))
        return [frozenset(value)] if base is frozenset else base.__getnewargs__(value)

    def _blank(self, value: Any) -> Any:
        """Allocates the value's class, or the nearest base class that a later run can create."""
        for kind in type(value).__mro__:
            if _is_findable(kind) and isinstance(value, BaseException) == issubclass(kind, BaseException):
                with contextlib.suppress(TypeError):
                    blank = _allocate(kind, lambda: self._arguments(value))
                    if type(blank) is not type(value):
                        self._lose(f"the class {type(value).__name__}, which becomes {kind.__name__}")
                    return blank
        raise TypeError(f"a {type(value).__name__} cannot be created")

    def _write_items(self, node: Json, value: Any, base: Any, depth: int) -> None:
        if base is bytearray:
            node["items"] = [self._value(bytes(value), 0)]
        elif issubclass(base, dict):
            pairs = self._items(base.items(value))
            node["items"] = [self._value(it, depth) for pair in pairs for it in pair]
        else:
            node["items"] = [self._value(it, depth) for it in self._items(base.__iter__(value))]
        if base is collections.deque:
            node["maxlen"] = value.maxlen

    def _write_state(self, node: Json, value: Any, blank: Any, depth: int) -> None:
        attributes, kept = dict(_attributes_of(value)), _slots_of(type(blank))
        for name, slot in _slots_of(type(value)).items():
            content = _read_slot(slot, value)
            if content is _UNSET or (name in kept and content is _read_slot(kept[name], blank)):
                continue
            if name not in kept:
                attributes[name] = content
            elif isinstance(value, collections.defaultdict) and name == "default_factory" and (
                    not _is_plain_factory(content)):
                self._lose("the factory of a defaultdict")
            else:
                try:
                    kept[name].__set__(blank, content)
                except (AttributeError, TypeError):
                    self._lose(f"the read-only field '{name}'")
                else:
                    node.setdefault("slots", {})[name] = self._value(content, depth)
        if attributes:
            node["attributes"] = {name: self._value(it, depth) for name, it in attributes.items()}
