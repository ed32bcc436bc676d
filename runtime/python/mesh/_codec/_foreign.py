"""Turns the forms that only Java or TypeScript write into those of this library."""

from __future__ import annotations

import contextlib
import json
import re
from datetime import date, datetime, time as time_of_day
from typing import Any

_JAVA_ZONE = re.compile(r"(\d{4}-[^[]+)\[([^]]+)]")
_MIDNIGHT_IN_UTC = re.compile(r"\d{4}-\d\d-\d\dT00:00:00(\.0+)?Z")
_KINDS_IN_ERRORS = {"date": date, "time": time_of_day, "datetime": datetime, "dict": dict}


def _local_time(parts: list[Any], kind: Any) -> Any:
    """Reads the list that Jackson writes for a local date or time. Raises ValueError."""
    least, most = {date: (3, 3), time_of_day: (2, 4), datetime: (5, 7)}.get(kind, (1, 0))
    if not (least <= len(parts) <= most and all(type(it) is int for it in parts)):
        raise ValueError()
    has_nanos = kind is not date and len(parts) == most
    return kind(*parts[:-1], parts[-1] // 1000 if has_nanos else parts[-1])


def _own_form(value: Any, kind: Any) -> Any:
    """Returns the JSON for a class as this library writes it, or else the value itself."""
    if isinstance(value, str):
        if kind is datetime and (zoned := _JAVA_ZONE.fullmatch(value)):
            return zoned[1]
        if kind is date and _MIDNIGHT_IN_UTC.fullmatch(value):  # TypeScript has no type for a day
            return value[:10]
        if kind is float and value in ("NaN", "Infinity", "-Infinity"):
            return float(value)
    elif isinstance(value, list) and value:
        if kind is dict and all(isinstance(it, list) and len(it) == 2 for it in value):
            entries = {key if isinstance(key, str) else json.dumps(key): it for key, it in value}
            return entries if len(entries) == len(value) else value
        with contextlib.suppress(ValueError):
            return _local_time(value, kind).isoformat()
    return value


def _mend_for_model(value: Any, error: Any) -> Any:
    """Gives each part that Pydantic has refused its own form, in place. Returns the whole value."""
    root = [value]
    for issue in error.errors():
        holder: Any = root
        key: Any = 0
        for step in issue["loc"]:  # the name of a union's option is a step, too
            part = holder[key]
            if step in (part if isinstance(part, dict) else range(len(part)) if isinstance(part, list) else ()):
                holder, key = part, step
        holder[key] = _own_form(holder[key], _KINDS_IN_ERRORS.get(issue["type"].split("_")[0]))
    return root[0]
