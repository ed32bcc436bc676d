"""Values and durations, as the mesh stores them."""

from __future__ import annotations

import base64
import contextlib
import json
import math
import time
from datetime import timedelta
from typing import Any, Callable, Iterator, TypeVar, Union

from ._errors import PermanentFailure

T = TypeVar("T")
Json = dict[str, Any]
Seconds = Union[float, timedelta]

_MAX_VALUE_BYTES = 256 * 1024
_MAX_LARGE_BYTES = 16 * 1024 * 1024
_MAX_STATE_BYTES = 32 * 1024

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_DECODER = json.JSONDecoder(parse_constant=str)


def _dump(value: Any) -> bytes:
    return _ENCODER.encode(value).encode()


def _decode(data: bytes) -> Any:
    """Reads JSON, or else text, or else bytes."""
    with contextlib.suppress(ValueError):
        return _DECODER.decode(data.decode()) if data else None
    with contextlib.suppress(ValueError):
        return data.decode()
    return data


def _checked(what: str, value: Any, encode: Callable[[Any], bytes], max_bytes: int) -> bytes:
    try:
        data = encode(value)
    except (TypeError, ValueError) as error:
        raise PermanentFailure(f"{what} is not JSON ({error}); use dicts, lists, texts, numbers or"
                               " dataclasses") from None
    if len(data) > max_bytes:
        raise PermanentFailure(f"{what} has {len(data)} bytes, more than {max_bytes}; store it"
                               " elsewhere and pass its name")
    return data


def _field(name: str, data: bytes) -> Json:
    try:
        return {name: data.decode()}
    except UnicodeDecodeError:
        return {name + "Base64": base64.b64encode(data).decode()}


def _bytes_of(fields: Json, name: str) -> bytes:
    return base64.b64decode(fields.get(name + "Base64", "")) or fields.get(name, "").encode()


def _seconds(span: Seconds) -> float:
    return span.total_seconds() if isinstance(span, timedelta) else span


def _millis(span: Seconds) -> int:
    if isinstance(span, str):  # the fields of a task take texts like "30s", so users try them here
        raise TypeError(f"the duration {span!r:.120} is a text; give it as seconds or as a timedelta")
    return round(1000 * min(max(_seconds(span), 0), 365_000 * 86_400))


def _waits(timeout: Seconds | None) -> Iterator[float]:
    """Returns the seconds for one long poll after the other, until the time is over. There is at least one."""
    end = time.monotonic() + (math.inf if timeout is None else _millis(timeout) / 1000)
    while True:
        yield max(0, min(20, end - time.monotonic()))
        if time.monotonic() >= end:
            return
