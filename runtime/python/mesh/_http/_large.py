"""Large values, which travel apart from their task. A reference takes their place."""

from __future__ import annotations

import re

from .._core._errors import MeshError
from .._core._values import _MAX_LARGE_BYTES, _MAX_VALUE_BYTES, _dump
from ._routes import _path, _query
from ._transport import _Call, _Peers

_REFERENCE = re.compile(rb'\{\s*"mesh\.value"\s*:\s*"(([0-9a-f]{64})-([1-9][0-9]{0,7}))"\s*}\s*')
_LONGEST_REFERENCE = 128
_TRANSFER_SECONDS = 120  # a value waits for its turn at the peer


def _reference_in(data: bytes) -> re.Match[bytes] | None:
    match = _REFERENCE.fullmatch(data) if len(data) <= _LONGEST_REFERENCE else None
    return match if match and int(match[3]) <= _MAX_LARGE_BYTES else None


def _needs_reference(data: bytes) -> bool:
    """Returns whether a user's value is large, or would pass for a reference."""
    return len(data) > _MAX_VALUE_BYTES or _reference_in(data) is not None


async def _store_large(transport: _Peers, task_id: str, kind: str | None, data: bytes) -> bytes:
    """Returns a small value as it is. Stores any other one for a task, and returns its reference.

    kind: may be None if the task exists
    """
    if not _needs_reference(data):
        return data
    if len(data) > _MAX_LARGE_BYTES:
        raise MeshError(f"the value for task '{task_id}' has {len(data)} bytes, more than {_MAX_LARGE_BYTES};"
                        " store it elsewhere and pass its name", 413, "too-large")
    call = _Call("POST", _path(task_id, "values") + _query(kind=kind), data, _TRANSFER_SECONDS, refusals=("no-route",))
    answer = await transport._fetch(call)
    return _dump(answer.value) if answer.status < 300 else data  # a peer of 0.3 applies its own bound


async def _load_large(transport: _Peers, task_id: str, data: bytes) -> bytes:
    """Returns the value behind a reference in a task, and any other value as it is."""
    if not (reference := _reference_in(data)):
        return data
    call = _Call("GET", _path(task_id, "values", reference[1].decode()), timeout=_TRANSFER_SECONDS, headers={},
                 refusals=("no-route",), sha256=reference[2].decode())
    answer = await transport._fetch(call)
    return bytes(answer.value) if answer.status < 300 else data  # a peer of 0.3 has no references
