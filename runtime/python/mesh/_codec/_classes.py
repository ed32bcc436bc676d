"""The classes that a stored failure can hold, and how to reach their state."""

from __future__ import annotations

import array
import base64
import collections
import contextlib
import dataclasses
import datetime as dates
import decimal
import enum
import fractions
import ipaddress
import pathlib
import types
import uuid
import zoneinfo
from collections import Counter
from datetime import timedelta
from typing import Any, Callable, Iterable

from .._core._errors import _GROUP
from .._core._values import Json
from ._class_names import _class_name

_UNSET: Any = object()

# The types that are made from their text.
_TEXTUAL: dict[str, Any] = {it.__name__: it for it in (
    float, complex, decimal.Decimal, fractions.Fraction, uuid.UUID, pathlib.PurePosixPath,
    pathlib.PureWindowsPath, pathlib.PosixPath, pathlib.WindowsPath, ipaddress.IPv4Address,
    ipaddress.IPv6Address, ipaddress.IPv4Network, ipaddress.IPv6Network)}

# The types that are made from other values: how to take them apart, and how to put them together.
_COMPOSED: dict[Any, tuple[Callable[[Any], Iterable[Any]], Callable[..., Any]]] = {
    bytes: (lambda it: [base64.b64encode(it).decode()], base64.b64decode),
    int: (lambda it: [hex(it)], lambda it: int(it, 16)),
    range: (lambda it: [it.start, it.stop, it.step], range),
    timedelta: (lambda it: [it.days, it.seconds, it.microseconds], timedelta),
    dates.date: (lambda it: [it.isoformat()], dates.date.fromisoformat),
    dates.time: (lambda it: [it.replace(tzinfo=None).isoformat(), it.tzinfo, it.fold],
                    lambda at, zone, fold: dates.time.fromisoformat(at).replace(tzinfo=zone, fold=fold)),
    dates.datetime: (lambda it: [it.date(), it.timetz()], dates.datetime.combine),
    dates.timezone: (lambda it: it.__getinitargs__(), dates.timezone),
    zoneinfo.ZoneInfo: (lambda it: [it.key], zoneinfo.ZoneInfo),
    array.array: (lambda it: [it.typecode, tuple(it)], array.array),
    types.MappingProxyType: (lambda it: [dict(it)], types.MappingProxyType),
    tuple: (lambda it: it, lambda *items: items),
    frozenset: (lambda it: it, lambda *items: frozenset(items)),
}
_COMPOSERS = {kind.__name__: make for kind, (_, make) in _COMPOSED.items()}

# The types whose subclasses are copied, too.
_IMMUTABLE: tuple[Any, ...] = (tuple, frozenset, str, bytes, int, float)
_MUTABLE: tuple[Any, ...] = (list, set, bytearray, collections.deque, dict, collections.OrderedDict,
                             collections.defaultdict)
_RECORDS = (types.SimpleNamespace, collections.ChainMap, collections.UserDict, collections.UserList,
            collections.UserString)


def _base_of(kind: Any) -> Any:
    """Returns the class that allocates the instances of a class; None if they cannot be copied."""
    base = kind
    if issubclass(kind, BaseException):
        while not isinstance(vars(base).get("__new__"), types.BuiltinFunctionType):
            base = base.__base__
        return base
    known = (*_IMMUTABLE, *_MUTABLE, types.SimpleNamespace, object)
    # Passes the classes that are written in Python: mutable heap types without a __new__ in C.
    while (base not in known and base.__flags__ & 0x300 == 0x200
           and not isinstance(vars(base).get("__new__"), types.BuiltinFunctionType)):
        base = base.__base__
    is_data = base is not object or dataclasses.is_dataclass(kind) or issubclass(kind, _RECORDS)
    is_inert = not issubclass(kind, enum.Enum) and not any("__del__" in vars(it) for it in kind.__mro__)
    return base if base in known and is_data and is_inert else None


def _allocate(kind: Any, arguments: Callable[[], Iterable[Any]]) -> Any:
    """Creates an instance without the __new__ and __init__ that its class has in Python."""
    base = _base_of(kind)
    if base is None:
        raise TypeError(f"{_class_name(kind)} is no longer a class of data")
    if base not in _IMMUTABLE:
        with contextlib.suppress(TypeError):  # groups need arguments, like some exceptions in C
            return base.__new__(kind)
    return base.__new__(kind, *arguments())


def _slots_of(kind: type) -> dict[str, Any]:
    """Returns the descriptors of slots and of fields in C, such as args, __cause__ and errno."""
    slots: dict[str, Any] = {}
    for base in kind.__mro__:
        if base not in (object, _GROUP, *_IMMUTABLE, collections.deque):
            for name, it in vars(base).items():
                if type(it) in (types.MemberDescriptorType, types.GetSetDescriptorType) and name not in (
                        "__dict__", "__weakref__", "__traceback__"):
                    slots[f"{base.__name__}.{name}" if name in slots else name] = it
    if "__suppress_context__" in slots:  # last, because setting __cause__ changes it
        slots["__suppress_context__"] = slots.pop("__suppress_context__")
    return slots


def _read_slot(slot: Any, owner: Any) -> Any:
    try:
        return slot.__get__(owner)
    except AttributeError:
        return _UNSET


def _attributes_of(owner: Any) -> Json:
    try:
        attributes: Json = object.__getattribute__(owner, "__dict__")
        return attributes
    except AttributeError:
        return {}


def _declared_fields(kind: Any) -> list[str]:
    """Returns the fields of a dataclass or a named tuple, which a later run must have, too."""
    if dataclasses.is_dataclass(kind):
        return sorted(it.name for it in dataclasses.fields(kind))
    return list(getattr(kind, "_fields", ())) if issubclass(kind, tuple) else []


def _is_plain_factory(factory: Any) -> bool:
    return factory is None or factory in (*_IMMUTABLE, *_MUTABLE, bool, Counter, decimal.Decimal)
