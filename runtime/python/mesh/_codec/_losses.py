"""Compares a value with the copy that would arrive."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import enum
import functools
import re
import threading
import zoneinfo
from datetime import datetime, time as time_of_day
from decimal import Decimal
from typing import Any, Container, Iterator, NamedTuple

from .._core._errors import _log
from ._conversions import _conversion_of
from ._hints import _fields_left_to_dump, _is_model, _is_record
from ._json_forms import _SCALARS, _class_of, _fields_in, _in_order

_DECLARE = "declare a type that describes it, or convert it yourself"
_KEEP_IN_FIELD = "keep it in an ordinary field, which its class reads as it writes it"
_LOSES_UNSET = "forgets which of its fields were set"
_OTHER_VALUE = "arrives with another value"
_DROPPED = "is dropped"
_BECOMES_TEXT = "becomes a plain str"  # of a key; it only asks for additions, and is no reason to refuse or to warn
_KEY_OF = "a key of "
_MAX_LOGGED = 1_000


class _Loss(NamedTuple):
    """A part of a value that does not arrive as it was. No field quotes the value."""

    path: str
    change: str
    remedy: str = _DECLARE
    is_fatal: bool = False  # whether the part would arrive as another class of its union

    def describe(self, place: str) -> str:
        return f"in {place}, {self.path} {self.change}; {self.remedy}"


def _masked(path: str) -> str:
    """Returns a path without its indexes and keys, which may be data."""
    return re.sub(r"""\[('(\\.|[^\\'])*'|"(\\.|[^\\"])*"|\d+)]""", "[*]", path)


_logged: set[str] = set()
_logged_lock = threading.Lock()


def _log_once(warning: str) -> None:
    """Logs a warning, unless the log has one that differs only in numbers. Remembers up to 1,000."""
    with _logged_lock:
        if (pattern := re.sub(r"\d+", "", warning)) in _logged:
            return
        if len(_logged) == _MAX_LOGGED:
            _logged.clear()
        _logged.add(pattern)
    _log.warning("%s", warning)


def _differences(value: Any, copy: Any, path: str = "value", in_unions: Container[int] = (),
                 only_declared: bool = False) -> Iterator[_Loss]:
    """Yields the losses of a copy. An int may become an equal number of the declared type, and a dict its record.

    in_unions: the ids of the parts whose declared type is a union
    only_declared: whether the declared type decides, so that a model loses nothing by its own dump
    """
    if type(value) is type(copy) and type(value) in _SCALARS and value == copy:
        return
    kind, other = _class_of(value), _class_of(copy)
    if kind is not other:
        if kind is dict and (dataclasses.is_dataclass(other) or _is_model(other)):
            yield from _dropped_keys(value, copy, path)
        elif other is str and path.startswith(_KEY_OF) and isinstance(value, str) and value == copy and (
                not isinstance(value, enum.Enum)):
            yield _Loss(path, _BECOMES_TEXT)
        elif not (kind is int and other in (float, Decimal) and value == copy):
            is_fatal = id(value) in in_unions and _is_record(kind) and _is_record(other) and other not in kind.__mro__
            remedy = "tell the classes apart by a field with a Literal" if is_fatal else _DECLARE
            if only_declared and other in kind.__mro__:
                remedy = f"declare a union like {other.__name__} | {kind.__name__}, or pass the declared class"
            yield _Loss(path, f"changes its class from {kind.__name__} to {other.__name__}", remedy, is_fatal)
    elif conversion := _conversion_of(kind):
        is_unequal = _has_equality(kind) and (value == copy) is False  # an array gives an array
        if is_unequal or any(_differences(conversion.write(value), conversion.write(copy))):
            yield _Loss(path, _OTHER_VALUE, "let its registered functions write and read all of it")
    elif only_declared and _is_model(kind):
        skipped = _fields_left_to_dump(kind)
        for name, it in {**_fields_in(value), **(value.model_extra or {})}.items():
            if name not in skipped:
                arrived = vars(copy).get(name, (copy.model_extra or {}).get(name))
                yield from _differences(it, arrived, _path_to(path, name), in_unions, only_declared)
        if _set_fields(copy) - _set_fields(value):
            yield _Loss(path, _LOSES_UNSET)
    elif (parts := _paired_parts(value, copy, path)) is not None:
        for part in parts:
            yield from _differences(*part, in_unions, only_declared)
        yield from _hidden_differences(value, copy, path)
    elif isinstance(value, (datetime, time_of_day)) and _zone_of(value) != _zone_of(copy):
        yield _Loss(path, "loses its time zone", "use a ZoneInfo or a fixed offset")
    elif not _is_equal(value, copy):
        yield _Loss(path, _OTHER_VALUE, _KEEP_IN_FIELD)


def _set_fields(model: Any) -> set[str]:
    """Leaves out the extra fields, which a validation counts as set, and model_construct() may not."""
    return {*model.model_fields_set} - {*(model.model_extra or ())}


def _dropped_keys(given: dict[Any, Any], record: Any, path: str) -> Iterator[_Loss]:
    """Yields the keys of a dict, at any depth, that the record which was made of it has no field for."""
    fields = _fields_in(record)
    if _is_model(type(record)):
        aliases = {type(record).model_fields[name].alias: it for name, it in fields.items()}
        fields = {**fields, **aliases, **(record.model_extra or {})}
        if getattr(record, "__pydantic_root_model__", False):
            given = {"root": given}
    for key, it in given.items():
        if key not in fields:
            yield _Loss(_path_to(path, key), _DROPPED, "give its type that field")
        else:
            yield from (loss for loss in _differences(it, fields[key], _path_to(path, key)) if loss.change == _DROPPED)


def _path_to(path: str, key: Any) -> str:
    """Shows a key only if it looks like the name of a field."""
    return f"{path}.{key}" if type(key) is str and key.isidentifier() and len(key) <= 40 else path + "[*]"


def _paired_parts(value: Any, copy: Any, path: str) -> list[tuple[Any, Any, str]] | None:
    """Returns each part with its copy and its path; None if the two can be compared only as a whole."""
    if dataclasses.is_dataclass(value) or _is_model(type(value)):
        parts = [(it, getattr(copy, name, None), f"{path}.{name}") for name, it in _fields_in(value).items()]
        if _is_model(type(value)):
            parts.append((value.model_extra or {}, copy.model_extra or {}, path))
        return parts
    is_collection = isinstance(value, (collections.abc.Mapping, list, tuple, collections.deque, set, frozenset))
    if not is_collection or len(value) != len(copy):
        return None
    if isinstance(value, collections.abc.Mapping):
        keys = {it: it for it in copy}
        is_unordered = not isinstance(value, collections.OrderedDict) and keys.keys() == value.keys()
        pairs = zip(value, map(keys.__getitem__, value) if is_unordered else keys)
        return [it for key, other in pairs
                for it in ((key, other, _KEY_OF + path), (value[key], copy[other], _path_to(path, key)))]
    if isinstance(value, (set, frozenset)):
        value, copy = _in_order(value), _in_order(copy)
    return [(it, other, path + "[*]") for it, other in zip(value, copy)]


def _hidden_differences(value: Any, copy: Any, path: str) -> Iterator[_Loss]:
    """Yields the losses of what a record or a collection has beside its parts."""
    if isinstance(value, (collections.deque, collections.defaultdict)):
        name = "maxlen" if isinstance(value, collections.deque) else "default_factory"
        if getattr(value, name) != getattr(copy, name):
            yield _Loss(path, f"loses its {name}")
    elif dataclasses.is_dataclass(value) or _is_model(type(value)):
        if _is_model(type(value)) and _set_fields(value) != _set_fields(copy):
            yield _Loss(path, _LOSES_UNSET)
        own, others = _attributes_beside_fields(value), _attributes_beside_fields(copy)
        for name, it in own.items():  # an object such as a lock, which the class creates itself, is never equal
            if name not in others or (_has_equality(type(it)) and not _is_equal(it, others[name])):
                yield _Loss(f"{path}.{name}", "is no field, and is dropped", _KEEP_IN_FIELD)


def _has_equality(kind: Any) -> bool:
    return kind is type(None) or kind.__eq__ is not object.__eq__


def _attributes_beside_fields(record: Any) -> dict[str, Any]:
    kind = type(record)
    fields = kind.model_fields if _is_model(kind) else kind.__dataclass_fields__
    attributes = {**getattr(record, "__dict__", {}), **(getattr(record, "__pydantic_private__", None) or {})}
    return {name: it for name, it in attributes.items() if name not in fields and not name.startswith("__")
            and not any(isinstance(vars(base).get(name), functools.cached_property) for base in kind.__mro__)}


def _zone_of(moment: datetime | time_of_day) -> object:
    """Returns what tells a time's zone from other zones. All fixed offsets of one size are the same zone."""
    zone = moment.tzinfo
    if isinstance(zone, zoneinfo.ZoneInfo):
        return zone.key, moment.utcoffset()
    return zone and (type(zone) if zone.utcoffset(None) is None else zone.utcoffset(None))


def _is_equal(value: Any, copy: Any) -> bool:
    if isinstance(value, (float, Decimal)):
        return repr(value) == repr(copy)  # with its digits, and also for NaN
    if isinstance(value, datetime) and isinstance(copy, datetime):  # == is false across zones in a repeated hour
        return (value.replace(tzinfo=None), value.utcoffset()) == (copy.replace(tzinfo=None), copy.utcoffset())
    with contextlib.suppress(Exception):
        return bool(value == copy)
    return False
