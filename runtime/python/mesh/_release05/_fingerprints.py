"""Tells the calls of one name apart by their arguments."""

from __future__ import annotations

import contextlib
import dataclasses
import dis
import enum
import functools
import hashlib
import itertools
import pathlib
import types
import uuid
from datetime import date, time as time_of_day, timedelta
from decimal import Decimal
from typing import Any, Iterable, NamedTuple, cast

from .._codec._hints import _is_model
from .._codec._json_forms import _fields_in

_MAX_PARTS = 200
_MAX_PART_LENGTH = 1_000  # a longer text counts by its length and its two ends
_WORD_TYPES = (int, str, bytes, float, type(None), enum.Enum, Decimal, uuid.UUID, date, time_of_day, timedelta,
               pathlib.PurePath)
_FIRM_DIGITS = 12


class _Fingerprint(NamedTuple):
    """A hash that is the same in each process.

    Its firm part covers immutable arguments. A soft part follows if there is data that a step could change: lists,
    dicts, other records, and the immutable values that a function has captured. Other objects count by their class.
    """

    text: str
    containers: dict[int, list[Any]]  # by id: each mutable argument, followed by its parts


def _firm_part(text: str) -> str:
    return text[:_FIRM_DIGITS]


def _fingerprint(arguments: Iterable[Any], is_copied: bool = False) -> _Fingerprint:
    """is_copied: whether the arguments leave as a copy, like a child's payload, so that all their data is firm"""
    functions: list[Any] = []
    mutable: list[Any] = []
    containers: dict[int, list[Any]] = {}
    text = _hash(_words_of(arguments, functions, mutable, containers if is_copied else None), _FIRM_DIGITS)
    if is_copied:
        return _Fingerprint(text, {})
    words = _words_of(mutable, [], [], containers) if mutable else []
    if captured := _captured_by(functions):
        words += _words_of(captured, [], [], None)
    return _Fingerprint(text + _hash(words, 8) if words else text, containers)


def _hash(words: list[str], digits: int) -> str:
    return hashlib.blake2b(" ".join(words).encode(), digest_size=digits // 2).hexdigest()


def _words_of(values: Iterable[Any], functions: list[Any], mutable: list[Any],
              containers: dict[int, list[Any]] | None) -> list[str]:
    """Describes values, and collects their functions and their mutable parts. Opens those only with `containers`."""
    words, parts = [], list(itertools.islice(values, _MAX_PARTS))
    for part in parts:  # the list grows
        kind: Any = type(part)  # isinstance() would evaluate a lazy proxy
        if kind is types.FunctionType:  # the most common part
            words.append("function")
            functions.append(part)
        elif kind is str and len(part) <= _MAX_PART_LENGTH:
            words.append(ascii(part))
        elif issubclass(kind, _WORD_TYPES):
            words.append(_word_of(part))
        else:
            if not _is_mutable_data(kind):
                parts += itertools.islice(_parts_of(part), _MAX_PARTS - len(parts))
            elif containers is None:
                mutable.append(part)
            elif len(parts) < _MAX_PARTS:
                try:
                    containers[id(part)] = held = [part, *itertools.islice(_parts_of(part), _MAX_PARTS)]
                except RuntimeError:  # a parallel step changes the dict
                    held = []
                parts += held[1:_MAX_PARTS - len(parts) + 1]
            words.append(f"{kind.__name__} {len(parts)}")
    return words


def _word_of(scalar: Any) -> str:
    if isinstance(scalar, enum.Enum):
        return str(scalar.name)
    if isinstance(scalar, int):
        return hex(scalar)
    if isinstance(scalar, (str, bytes)):
        end = scalar[max(_MAX_PART_LENGTH, len(scalar) - _MAX_PART_LENGTH):]
        return ascii((len(scalar), scalar[:_MAX_PART_LENGTH], end))
    return ascii(str(scalar))


def _is_mutable_data(kind: Any) -> bool:
    if issubclass(kind, (list, dict)):
        return True
    if hasattr(kind, "__dataclass_params__"):
        return not kind.__dataclass_params__.frozen
    return _is_model(kind) and not kind.model_config.get("frozen")


def _parts_of(value: Any) -> Iterable[Any]:
    kind: type = type(value)
    if issubclass(kind, (tuple, list)):
        return cast("Iterable[Any]", value)
    if issubclass(kind, dict):
        return itertools.chain.from_iterable(dict.items(value))
    if issubclass(kind, functools.partial):
        return (value.func, *value.args, *sorted(value.keywords.items()))
    return _fields_in(value).values() if dataclasses.is_dataclass(kind) or _is_model(kind) else ()


def _captured_by(functions: list[Any]) -> list[Any]:
    """Returns the defaults and the variables of functions; nothing if they or their helpers assign a `nonlocal`."""
    values: list[Any] = []
    for function in functions:
        values += function.__defaults__ or ()
        values += function.__kwdefaults__.values() if function.__kwdefaults__ else ()
        for cell in function.__closure__ or ():
            with contextlib.suppress(ValueError):  # the variable has no value yet
                values.append(cell.cell_contents)
    if values and any(type(it) is types.FunctionType and _assigns_nonlocal(it.__code__) for it in functions + values):
        return []
    return values


@functools.lru_cache(maxsize=1024)
def _assigns_nonlocal(code: types.CodeType) -> bool:
    return any(it.opname == "STORE_DEREF" and it.argval in code.co_freevars for it in dis.get_instructions(code))
