"""Writes values as JSON by their classes, and gives sets an order."""

from __future__ import annotations

import base64
import collections.abc
import copy
import dataclasses
import enum
import functools
import pathlib
import uuid
from datetime import date, time as time_of_day, timedelta
from decimal import Decimal
from typing import Any, Callable, Iterable, Iterator

from .._core._errors import _flat_name
from .._core._values import _dump
from ._conversions import _conversion_of
from ._hints import _builds_itself, _classes_in, _is_model

_SCALARS = (str, int, float, bool, type(None))


def _write(value: Any) -> bytes:
    """Writes bytes as they are, None as nothing, and any other value as JSON. Raises TypeError or ValueError."""
    return value if isinstance(value, bytes) else b"" if value is None else _write_json(value)


def _write_json(value: Any) -> bytes:
    try:
        return _dump(_plain(value))
    except RecursionError:
        raise ValueError("it contains itself, or is nested too deeply") from None


def _plain(value: Any) -> Any:
    """Returns a value as dicts, lists and scalars."""
    kind: Any = type(value)
    if kind in _SCALARS:
        return value
    if type(kind) is type and (names := _fields_of_mere_dataclass(kind)):
        return {it: _plain(getattr(value, it)) for it in names}
    if conversion := _conversion_of(kind):
        return _plain(conversion.write(value))
    if isinstance(value, enum.Enum):
        return _plain(value.value)
    if isinstance(value, _SCALARS):
        return value
    if isinstance(value, collections.abc.Mapping):
        return dict(zip(map(_plain_key, value), map(_plain, value.values())))
    if isinstance(value, (list, tuple, collections.deque)):
        return list(map(_plain, value))
    if isinstance(value, (set, frozenset)):
        return list(map(_plain, _in_order(value)))
    if _is_model(type(value)):
        quiet = {"warnings": False} if _builds_itself(kind) else {}
        return _with_ordered_sets(value, _ordered).model_dump(mode="json", by_alias=True, round_trip=True, **quiet)
    if dataclasses.is_dataclass(type(value)):
        return {it.name: _plain(getattr(value, it.name)) for it in dataclasses.fields(value)}
    if isinstance(value, (date, time_of_day)):
        return value.isoformat()
    if isinstance(value, timedelta):
        seconds, micros = divmod(abs(value) // timedelta.resolution, 10 ** 6)
        return f"{'-' if value.days < 0 else ''}PT{seconds}.{micros:06}".rstrip("0").rstrip(".") + "S"
    if isinstance(value, (Decimal, uuid.UUID, pathlib.PurePath)):
        return str(value)
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable; use a dataclass, or call"
                    " mesh.register_class()")


@functools.lru_cache(maxsize=1024)
def _fields_of_mere_dataclass(kind: Any) -> tuple[str, ...]:
    """Returns the names of the fields of a dataclass that is nothing else; none for other classes."""
    if not dataclasses.is_dataclass(kind) or _is_model(kind) or issubclass(
            kind, (*_SCALARS, collections.abc.Collection)):  # type: ignore[arg-type]
        return ()
    return tuple(it.name for it in dataclasses.fields(kind))


def _plain_key(key: Any) -> Any:
    plain = _plain(key)
    return _dump(plain).decode() if isinstance(plain, (list, dict)) else plain


def _in_order(items: Iterable[Any]) -> list[Any]:
    """Returns the items of a set in the order of their JSON, which is the same in each process."""
    def rank(item: Any) -> tuple[bytes, str]:
        try:
            return _write_json(item), type(item).__name__
        except (TypeError, ValueError):  # a handler may add anything to its set
            return b"", repr(item)

    return sorted(items, key=rank)


def _keeping_order(name: str) -> Callable[..., Any]:
    def operation(self: Any, *others: Any) -> Any:
        result = getattr(self._base, name)(self, *others)
        return result if result is NotImplemented else type(self)(result)
    return operation


class _FixedOrder:
    """Lets a set, and each set that is derived from it, iterate in the same order in each process."""

    _base: Any

    def __init_subclass__(cls) -> None:
        operators = [f"__{side}{it}__" for it in ("and", "or", "sub", "xor") for side in ("", "r")]
        for name in ("copy", "difference", "intersection", "symmetric_difference", "union", *operators):
            setattr(cls, name, _keeping_order(name))

    def __iter__(self) -> Iterator[Any]:
        return iter(_in_order(self._base.__iter__(self)))

    def __repr__(self) -> str:
        items = repr(list(self))[1:-1]
        return repr(self._base()) if not items else f"{{{items}}}" if self._base is set else f"frozenset({{{items}}})"


class _OrderedSet(_FixedOrder, set[Any]):
    __module__ = _flat_name(__name__)
    _base = set

    def pop(self) -> Any:
        for item in self:
            self.remove(item)
            return item
        return super().pop()


class _OrderedFrozenSet(_FixedOrder, frozenset[Any]):
    __module__ = _flat_name(__name__)
    _base = frozenset


def _ordered(items: Any, may_order: Callable[[], bool] = lambda: True) -> Any:
    """Returns an equal set with a fixed order. A set of numbers has one already, and stays as it is."""
    if all(map(_has_fixed_hash, items)) or not may_order():
        return items
    return _OrderedSet(items) if isinstance(items, set) else _OrderedFrozenSet(items)


def _has_fixed_hash(value: Any) -> bool:
    if isinstance(value, (tuple, frozenset)):
        return all(map(_has_fixed_hash, value))
    if dataclasses.is_dataclass(value) or _is_model(type(value)):
        return all(map(_has_fixed_hash, _fields_in(value).values()))
    return isinstance(value, (int, float, Decimal, uuid.UUID, timedelta))


def _fields_in(record: Any) -> dict[str, Any]:
    """Returns the values of the fields of a dataclass or a model."""
    if _is_model(type(record)):
        return {name: it for name, it in vars(record).items() if name in type(record).model_fields}
    return {it.name: getattr(record, it.name, None) for it in dataclasses.fields(record)}


def _with_ordered_sets(value: Any, order: Callable[[Any], Any]) -> Any:
    """Returns a model, or a part of one, with each set replaced by order(set). Changes nothing in place."""
    kind: Any = type(value)
    if kind in (set, frozenset):
        return order(value)
    if kind in (list, tuple):
        return kind(_with_ordered_sets(it, order) for it in value)
    if kind is dict:
        return {key: _with_ordered_sets(it, order) for key, it in value.items()}
    if (_is_model(kind) or dataclasses.is_dataclass(kind)) and not _classes_in(kind).isdisjoint(
            (set, frozenset, collections.abc.Set, collections.abc.MutableSet)):
        value = copy.copy(value)
        for name, it in _fields_in(value).items():
            object.__setattr__(value, name, _with_ordered_sets(it, order))
    return value


def _class_of(value: Any) -> Any:
    """Returns the class by which a user knows a value."""
    if isinstance(value, _FixedOrder):
        return value._base
    return pathlib.Path if type(value) in (pathlib.PosixPath, pathlib.WindowsPath) else type(value)
