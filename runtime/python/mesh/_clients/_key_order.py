"""Keeps the order in which an async client's calls submit the tasks of a key."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
from collections import deque
from typing import Awaitable, Callable

from .._core._errors import MeshError, _log
from .._core._values import Json
from .._http._headers import _guarded, _guards_of
from .._http._transport import _Call, _Peers
from .._http._type_fields import _ASKS_FOR_TYPES

_MAX_CALLS_OF_KEY = 100_000
_MAX_BATCH_TASKS = 500
_MAX_BATCH_BYTES = 1 << 20
_LINES = {"Content-Type": "application/x-ndjson", "Mesh-Values": "references", **_ASKS_FOR_TYPES}


class _Submission:
    """A call in the queue of its key."""

    def __init__(self, task: Json | None) -> None:
        self.line = b"" if task is None else json.dumps(task).encode() + b"\n"  # empty if the call is made alone
        self.guards = _guards_of(task or {})
        self.is_first = asyncio.Event()
        self.is_accepted = False
        self.error: MeshError | None = None


# By client, event loop and key. A queue goes with its last call.
_submissions: dict[tuple[_Peers, object, str], deque[_Submission]] = {}


async def _submit_in_turn(client: _Peers, key: str, task: Json | None, send: Callable[[], Awaitable[object]]) -> None:
    """Makes a call after the earlier ones of its key. The first of a queue also sends the small tasks behind it.

    task: None unless it can share a request
    send: makes the call by itself
    """
    place, own = (client, asyncio.get_running_loop(), key), _Submission(task)
    queue = _submissions.setdefault(place, deque())
    if len(queue) >= _MAX_CALLS_OF_KEY:
        raise MeshError(f"{len(queue)} tasks of the key '{key}' wait to be sent; await some of them", 429, "too-much")
    queue.append(own)
    try:
        if queue[0] is not own:
            await own.is_first.wait()
        if own.error:
            raise own.error
        if not own.is_accepted:
            await _send_first(client, key, queue, send)
    finally:
        queue.remove(own)
        if queue:
            queue[0].is_first.set()
        else:
            del _submissions[place]


async def _send_first(client: _Peers, key: str, queue: deque[_Submission],
                      send: Callable[[], Awaitable[object]]) -> None:
    sizes = itertools.accumulate(len(it.line) or _MAX_BATCH_BYTES for it in itertools.islice(queue, _MAX_BATCH_TASKS))
    batch = list(itertools.islice(queue, sum(it < _MAX_BATCH_BYTES for it in sizes)))
    try:
        if len(batch) > 1:
            await _send_lines(client, batch)
        if not queue[0].is_accepted:
            await send()
    except MeshError as error:
        if error.is_passing or error.code == "no-room":  # no later call may overtake the repetition of this one
            why = (f"the task was not sent, because an earlier one of the key '{key}' has failed to arrive ({error});"
                   " make both calls again, in their order")
            for it in queue:
                it.error = it.error or (None if it.is_accepted else MeshError(why, 429, "too-much"))
        raise


async def _send_lines(client: _Peers, batch: list[_Submission]) -> None:
    """Marks the accepted tasks. The others are then sent alone, which repeats or explains their refusals."""
    call = _Call("POST", "/v1/tasks", b"".join(it.line for it in batch), headers=_LINES, wants="bytes")
    call = _guarded(call, *sorted({guard for it in batch for guard in it.guards}))
    answers: list[Json] = []
    try:
        with contextlib.suppress(ValueError):
            answers = [json.loads(it) for it in (await client._fetch(call)).value.splitlines() if it.strip()]
    except MeshError as error:
        if error.is_passing:
            for it in batch:
                it.error = MeshError(str(error), error.status, error.code)
            raise
    for warning in {it["warning"] for it in answers if "warning" in it}:
        _log.warning("%s", warning)
    for it, answer in itertools.zip_longest(batch, answers[:len(batch)]):
        it.line, it.is_accepted = b"", "status" in (answer or {})
