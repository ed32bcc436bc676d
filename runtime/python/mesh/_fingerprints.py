"""Tells the calls of one name apart by their arguments."""

from __future__ import annotations

import dataclasses
import enum
import functools
import hashlib
import itertools
import pathlib
import types
import uuid
from datetime import date, time as time_of_day, timedelta
from decimal import Decimal
from typing import Any, Iterable

from ._hints import _is_model
from ._json_forms import _fields_in

_MAX_PARTS = 200
_MAX_PART_LENGTH = 1_000  # a longer text counts by its length and its two ends
_KNOWN_BY_TEXT = (float, type(None), Decimal, uuid.UUID, date, time_of_day, timedelta, pathlib.PurePath)


def _fingerprint(arguments: Iterable[Any], with_mutable: bool = False) -> str:
    """Returns 48 bits that are the same in each process. A part that may change counts by its class alone."""
    words, parts = [], list(itertools.islice(arguments, _MAX_PARTS))
    for part in parts:  # the list grows
        if type(part) is types.FunctionType:  # the most common part
            words.append("function")
        elif isinstance(part, enum.Enum):
            words.append(str(part.name))
        elif isinstance(part, (str, bytes)):
            words.append(ascii((len(part), part[:_MAX_PART_LENGTH], part[_MAX_PART_LENGTH:][-_MAX_PART_LENGTH:])))
        elif isinstance(part, int):
            words.append(hex(part))
        elif isinstance(part, _KNOWN_BY_TEXT):
            words.append(ascii(str(part)))
        else:
            parts += itertools.islice(_parts_of(part, with_mutable), _MAX_PARTS - len(parts))
            words.append(f"{type(part).__name__} {len(parts)}")
    return hashlib.blake2b(" ".join(words).encode(), digest_size=6).hexdigest()


def _parts_of(value: Any, with_mutable: bool) -> Iterable[Any]:
    kind: Any = type(value)
    if isinstance(value, tuple) or (with_mutable and isinstance(value, list)):
        return value
    if isinstance(value, functools.partial):
        return (value.func, *value.args, *sorted(value.keywords.items()))
    if dataclasses.is_dataclass(kind) or _is_model(kind):
        is_frozen = kind.model_config.get("frozen") if _is_model(kind) else value.__dataclass_params__.frozen
        return _fields_in(value).values() if is_frozen or with_mutable else ()
    return value.items() if with_mutable and isinstance(value, dict) else ()
