"""Recognizes the common values that surely arrive as they were, which saves reading them back."""

from __future__ import annotations

import enum
import functools
import inspect
import types
import typing
import uuid
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any

from ._hints import _UNIONS, _field_hints, _signature_of
from ._json_forms import _SCALARS

_WHOLE_IN_JSON = frozenset((*_SCALARS, Decimal, uuid.UUID, date, timedelta))


def _is_simple(value: Any, hint: Any) -> bool:
    """Returns True only if each part of a value has exactly its declared type, and no code of a user reads it."""
    kind: Any = type(value)
    if hint is Any or (hint is kind and kind in (list, dict)):
        return _is_plain_json(value)
    if kind is hint:
        if kind in _WHOLE_IN_JSON:
            return True
        if kind is datetime:
            return value.tzinfo is None or type(value.tzinfo) is timezone
        if isinstance(value, enum.Enum):
            return type(value.value) is str
        fields = _fields_of_simple_class(kind)
        return (bool(fields) and len(getattr(value, "__dict__", ())) <= len(fields)
                and all(_is_simple(getattr(value, name), it) for name, it in fields.items()))
    base, args = typing.get_origin(hint), typing.get_args(hint)
    if base in _UNIONS:
        return args[1:] == (type(None),) and (value is None or _is_simple(value, args[0]))
    if base is kind is list and args:
        return all(_is_simple(it, args[0]) for it in value)
    if base is kind is dict and args and args[0] is str:
        return all(type(key) is str and _is_simple(it, args[-1]) for key, it in value.items())
    return hint is None and value is None


def _is_plain_json(value: Any) -> bool:
    unseen, containers = [value], set()
    while unseen:
        kind = type(part := unseen.pop())
        if kind in _SCALARS or id(part) in containers:  # the writing refuses a value that contains itself
            continue
        containers.add(id(part))
        if kind is dict and all(type(it) is str for it in part):
            unseen += part.values()
        elif kind is list:
            unseen += part
        else:
            return False
    return True


@functools.lru_cache(maxsize=1024)
def _fields_of_simple_class(kind: Any) -> dict[str, Any]:
    """Returns the types of the fields of a dataclass whose constructor only stores them; nothing for other classes."""
    if not hasattr(kind, "__dataclass_params__") or hasattr(kind, "__post_init__"):
        return {}
    try:
        hints, constructor = _field_hints(kind), kind.__init__.__code__
    except (TypeError, AttributeError):
        return {}
    is_generated = constructor.co_filename == "<string>" and [*_signature_of(kind, True).parameters] == [*hints]
    has_own_setter = kind.__setattr__ is not object.__setattr__ and not kind.__dataclass_params__.frozen
    has_descriptor = any(hasattr(it, "__set__") and not isinstance(it, types.MemberDescriptorType)
                         for it in (inspect.getattr_static(kind, name, None) for name in hints))
    return hints if is_generated and not (has_own_setter or has_descriptor) else {}
