"""Moves the notes on a value's types between their stored form and a field like "payloadTypes", without a loss."""

from __future__ import annotations

import base64
import json
import re
from typing import Any, Iterator

from .._codec._additions import _ADDITIONS_MARK, _blanks_for, _packed_additions
from .._core._values import _MAX_VALUE_BYTES, Json, _bytes_of, _field

_ASKS_FOR_TYPES = {"Mesh-Types": "fields"}

_VALUE_FIELDS = ("payload", "result", "value", "reply", "state")
_PARTS_WITH_VALUES = ("task", "steps", "predecessors", "batch", "running", "results", "continueAsNew")
_ROUTE_WITH_VALUES = re.compile(  # the body of any other route may be a user's own JSON
    r"/v1/(work(/reports)?|schedules/[^/?]+|tasks(/[^/?]+/(steps|result|passes|signals/[^/?]+/start))?)(\?.*)?")
_ROUTE_OF_SIGNAL = re.compile(r"/v1/tasks/[^/?]+/signals/[^/?]+(\?.*)?")
_ESCAPED_MARK = _ADDITIONS_MARK.replace(b"\t", rb"\t")


def _with_type_fields(path: str, body: bytes) -> tuple[str, bytes]:
    """Returns a further query parameter, if the request needs one, and the body with this library's notes in fields."""
    if body.endswith(b" ") and _ROUTE_OF_SIGNAL.fullmatch(path) and (fields := _value_with_types("value", body)):
        return "withTypes=true", json.dumps(fields).encode()
    if _ESCAPED_MARK not in body or not _ROUTE_WITH_VALUES.fullmatch(path):
        return "", body
    lines = [json.loads(it) for it in body.splitlines()]
    for holder, name in _values_in_message(lines):
        if isinstance(holder.get(name), str):
            holder.update(_value_with_types(name, holder[name].encode()))
    return "", "\n".join(map(json.dumps, lines)).encode()


def _value_with_types(name: str, stored: bytes) -> Json:
    """Returns the two fields; none if the value has no notes."""
    text, packed = _packed_additions(stored)
    if not packed.startswith(b"\x78\xda") or not text[-1:].strip() or len(stored) > _MAX_VALUE_BYTES:
        return {}
    return {**_field(name, text), name + "Types": "py:" + base64.b64encode(packed).decode()}


def _join_type_fields(answer: Any) -> None:
    """Gives each value its stored form, with the notes of any library."""
    for holder, name in _values_in_message(answer):
        if notes := holder.pop(name + "Types", ""):
            blanks = (_blanks_for(base64.b64decode(notes[3:])) if notes.startswith("py:")
                      else bytes(b" \t\n\r"[it >> shift & 3] for it in notes.encode() for shift in (6, 4, 2, 0)))
            holder.update(_field(name, _bytes_of(holder, name) + blanks))


def _values_in_message(message: Any) -> Iterator[tuple[Json, str]]:
    if isinstance(message, list):
        for it in message:
            yield from _values_in_message(it)
    elif isinstance(message, dict):
        yield from ((message, name) for name in _VALUE_FIELDS)
        yield from _values_in_message([message[it] for it in _PARTS_WITH_VALUES if it in message])
