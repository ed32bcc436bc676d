"""The forms in which the data of a change are stored."""

from __future__ import annotations

import datetime
import math
import sys
from typing import Any

import pydantic

from .._outputs import SCALARS


def as_json(value: Any) -> Any:
    """Writes storable data as plain JSON, for a place that keeps no types."""
    kind = type(value)
    if value is None or kind in (bool, int, float, str):
        return value
    if kind in (list, tuple, dict, bytes):
        return [kind.__name__, [as_json(it) for it in (value.items() if kind is dict else value)]]
    text = pydantic.TypeAdapter(kind).dump_json(value, by_alias=True, round_trip=True).decode()
    return [kind.__module__, kind.__qualname__, text]


def from_json(form: Any) -> Any:
    """Reads the form of as_json(). Imports nothing, and raises KeyError for a class that is not loaded."""
    if not isinstance(form, list):
        return form
    if len(form) == 2:
        return {it.__name__: it for it in (list, tuple, dict, bytes)}[form[0]](map(from_json, form[1]))
    return pydantic.TypeAdapter(vars(sys.modules[form[0]])[form[1]]).validate_json(form[2])


def is_scalar(value: Any) -> bool:
    """Returns whether a value is storable and has no parts that could change."""
    return type(value) in SCALARS or type(value) in (bytes, datetime.timedelta) or (
        type(value) is float and math.isfinite(value))
