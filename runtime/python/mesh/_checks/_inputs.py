"""Copies the plain data that a call gets. Clients, loggers, mocks and all other objects are left out."""

from __future__ import annotations

import contextlib
import dataclasses
import decimal
import enum
import functools
import itertools
import types
import uuid
from datetime import date, datetime, timedelta
from typing import Any, Iterable, Iterator, NamedTuple

_PLAIN_TYPES = frozenset((type(None), bool, int, float, str, bytes, decimal.Decimal, uuid.UUID, timedelta))
_TIME_TYPES = frozenset((date, datetime))
_MAX_INPUTS = 200  # of one call
_MAX_INPUT_DEPTH = 6


class _Input(NamedTuple):
    """One scalar, or the size of one container."""

    text: str
    holders: tuple[object, ...] = ()  # the objects around the value that a step could change

    def is_shared_with(self, other: _Input) -> bool:
        """Returns whether the value lies in an object that outlives runs, and so is a part of the world."""
        return any(mine is its for mine, its in zip(self.holders, other.holders))


_Inputs = dict[str, _Input]  # by paths like "order.cents"


def _inputs_of(given: object) -> _Inputs:
    """given: the partial of a step, or the payload of a child"""
    is_step = type(given) is functools.partial
    inputs: _Inputs = {}
    with contextlib.suppress(RuntimeError, ValueError):  # a parallel step changes a container, or a number is huge
        for path, found in itertools.islice(_inputs_in("" if is_step else "payload", given, (), 0), _MAX_INPUTS):
            inputs.setdefault(path, found if is_step else _Input(found.text))  # an argument hides its default
    return inputs


def _scalar_text(value: Any) -> str | None:
    if type(value) in _PLAIN_TYPES:
        return repr(value)
    if type(value) in _TIME_TYPES:
        return str(value.isoformat())
    return str(value.name) if issubclass(type(value), enum.Enum) else None


def _inputs_in(path: str, value: Any, holders: tuple[object, ...], depth: int) -> Iterator[tuple[str, _Input]]:
    kind = type(value)
    if kind is types.CellType:
        with contextlib.suppress(ValueError):  # the variable has no value yet
            yield from _inputs_in(path, value.cell_contents, (*holders, value), depth)
    elif (text := _scalar_text(value)) is not None:
        yield path, _Input(text, holders)
    elif depth < _MAX_INPUT_DEPTH:
        if depth and kind is not tuple:
            holders = (*holders, value)
        if kind in (list, tuple, dict, set, frozenset):
            yield path, _Input(f"a {kind.__name__} of {len(value)}", holders)
        for name, part in itertools.islice(_named_parts(value), _MAX_INPUTS):
            yield from _inputs_in(f"{path}.{name}".strip("."), part, holders, depth + 1)


def _named_parts(value: Any) -> Iterable[tuple[object, object]]:
    kind = type(value)
    if kind in (list, tuple):
        return enumerate(value)
    if kind is dict:
        return ((key, it) for key, it in value.items() if type(key) in _PLAIN_TYPES)
    if kind is functools.partial and not _is_of_mesh(value.func):
        return [*zip(_parameters_of(value.func), value.args), *value.keywords.items(), ("", value.func)]
    if kind is functools.partial:
        return list(value.keywords.get("checked_inputs", {}).items())  # an adapter names the handler's part
    if kind is types.FunctionType and not _is_of_mesh(value):
        code = value.__code__
        return [*zip(code.co_freevars, value.__closure__ or ()),
                *zip(reversed(code.co_varnames[:code.co_argcount]), reversed(value.__defaults__ or ()))]
    if dataclasses.is_dataclass(kind) or hasattr(kind, "model_fields"):
        return [it for it in getattr(value, "__dict__", {}).items() if not it[0].startswith("_")]
    return ()


def _parameters_of(work: Any) -> Iterator[str]:
    is_bound = type(work) is types.MethodType
    function = work.__func__ if is_bound else work
    code = function.__code__ if type(function) is types.FunctionType else None
    names = code.co_varnames[is_bound:code.co_argcount] if code else ()
    return itertools.chain(names, (f"argument {it}" for it in itertools.count(len(names) + 1)))


def _is_of_mesh(work: Any) -> bool:
    """The steps of the library and of its adapters get objects that are none of the handler's business."""
    return type(work) in (types.FunctionType, types.MethodType) and (
        str(work.__module__).partition(".")[0] == __name__.partition(".")[0])
