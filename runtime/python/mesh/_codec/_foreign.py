"""Turns the forms of Java and TypeScript into those of this library, and a model's dump into its input."""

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


def _as_input(dump: dict[str, Any], paths: dict[str, list[Any]]) -> Any:
    """Moves some fields of a model's dump, each to its path."""
    given = {key: it for key, it in dump.items() if key not in paths}
    for key, path in paths.items():
        given = _with_part(given, path, dump[key]) if key in dump else given
    return given


def _with_part(whole: Any, path: list[Any], part: Any) -> Any:
    """Returns a copy of a dict or a list with a part at a path. Makes the dicts and lists on the way."""
    if not path:
        return part
    key, *rest = path
    if isinstance(key, str):
        return {**(whole or {}), key: _with_part((whole or {}).get(key), rest, part)}
    items = list(whole or ())
    items += [None] * (max(key + 1, -key) - len(items))
    items[key] = _with_part(items[key], rest, part)
    return items
