"""Values and durations, as the mesh stores them."""

from __future__ import annotations

import base64
import contextlib
import json
import math
import re
import time
from datetime import timedelta
from decimal import Decimal
from typing import Any, Callable, Iterator, TypeVar, Union

from ._errors import _refusal

T = TypeVar("T")
Json = dict[str, Any]
Seconds = Union[float, timedelta, str]

_MAX_VALUE_BYTES = 256 * 1024
_MAX_LARGE_BYTES = 16 * 1024 * 1024
_MAX_STATE_BYTES = 32 * 1024

_MILLIS_OF_UNITS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_DECODER = json.JSONDecoder(parse_constant=str)


def _dump(value: Any) -> bytes:
    return _ENCODER.encode(value).encode()


def _decode(data: bytes) -> Any:
    """Reads JSON, or else text, or else bytes."""
    try:
        return _DECODER.decode(data.decode()) if data else None
    except UnicodeDecodeError:
        return data
    except ValueError:
        return data.decode()


def _checked(what: str, value: Any, encode: Callable[[Any], bytes], max_bytes: int) -> bytes:
    try:
        return _check_size(what, encode(value), max_bytes)
    except (TypeError, ValueError) as error:
        raise _explaining_json(what, error) from None


def _explaining_json(what: str, error: Exception) -> Exception:
    return _refusal(f"{what} is not JSON ({error}); use dicts, lists, texts, numbers or dataclasses")


def _check_size(what: str, data: bytes, max_bytes: int) -> bytes:
    if len(data) > max_bytes:
        raise _refusal(f"{what} has {len(data)} bytes, more than {max_bytes}; store it"
                       " elsewhere and pass its name")
    return data


def _field(name: str, data: bytes) -> Json:
    try:
        return {name: data.decode()}
    except UnicodeDecodeError:
        return {name + "Base64": base64.b64encode(data).decode()}


def _bytes_of(fields: Json, name: str) -> bytes:
    encoded = fields.get(name + "Base64")
    return base64.b64decode(encoded) if encoded else fields.get(name, "").encode()


def _iso_span(text: str) -> timedelta:
    match = re.fullmatch(r"(-?)P(?=.*\d)(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?[\d.]+)S)?)?", text)
    if not match:
        raise ValueError("write it like PT1M30S")
    seconds = sum(Decimal(it or 0) * unit for it, unit in zip(match.groups()[1:], (86_400, 3_600, 60, 1)))
    return timedelta(microseconds=int(seconds * 10 ** 6) * (-1 if match[1] else 1))


def _seconds(span: Seconds) -> float:
    """Reads a duration: seconds, a timedelta, or a text like "1m30s" or "PT90S"."""
    if not isinstance(span, str):
        return span.total_seconds() if isinstance(span, timedelta) else span
    if re.fullmatch(r"(\d+(\.\d+)?(ms|s|m|h|d))+", span):
        return sum(float(it) * _MILLIS_OF_UNITS[unit] for it, unit in re.findall(r"([\d.]+)(\D+)", span)) / 1000
    with contextlib.suppress(ValueError, ArithmeticError):
        return _iso_span(span).total_seconds()
    raise TypeError(f"the text {span!r:.120} is no duration; give seconds, a timedelta or a text like '1m30s'")


def _pauses_of(owner: str, backoff: tuple[Seconds, Seconds]) -> tuple[Seconds, Seconds]:
    try:
        first, longest = () if isinstance(backoff, str) else backoff
    except (TypeError, ValueError):
        raise TypeError(f"{owner} has the back-off {backoff!r}; give the first and the longest pause,"
                        " as in backoff=(0.2, 30)") from None
    return first, longest


def _millis(span: Seconds) -> int:
    return round(1000 * min(max(_seconds(span), 0), 365_000 * 86_400))


def _duration_text(span: Seconds) -> str:
    """Writes a duration for the mesh. Peers of 0.3 and 0.4 read at most nine digits in each part."""
    if (millis := _millis(span)) < 10 ** 9:
        return f"{millis}ms"
    days, rest = divmod(millis, _MILLIS_OF_UNITS["d"])
    return f"{days}d{rest}ms" if rest else f"{days}d"


def _waits(timeout: Seconds | None) -> Iterator[float]:
    """Returns the seconds for one long poll after the other, until the time is over. There is at least one."""
    end = time.monotonic() + (math.inf if timeout is None else _millis(timeout) / 1000)
    while True:
        yield max(0, min(20, end - time.monotonic()))
        if time.monotonic() >= end:
            return
