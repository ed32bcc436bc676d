"""Follows the changes of a namespace across broken connections."""

from __future__ import annotations

import json
import math
import time

from .._core._errors import MeshError
from .._core._values import Json, Seconds, _millis
from .._http._connections import _Connection
from .._http._routes import _query
from .._http._transport import _Call, _Peers

_SILENCE_SECONDS = 30  # a peer sends comments more often
_STALE = b": stale"  # the comment of a peer that is cut off
_MAX_EVENT_BYTES = 32 * 1024 * 1024


class _Watch:
    """Reads server-sent events, and resumes after the last revision.

    A listing has no revision before its "ready". So it is held back until then, and a broken one is dropped.
    """

    def __init__(self, client: _Peers, path: str, prefix: str, since: int | None) -> None:
        self._client = client
        self._path = path
        self._prefix = prefix
        self._since = since
        self._connection: _Connection | None = None
        self._unread = b""
        self._listing: list[Json] = []
        self._listed: dict[str, int] = {}  # versions; a write during a listing also comes as a change
        self._broken_at: float | None = None  # the start of an outage
        self._peer = 0

    async def read(self, timeout: Seconds | None) -> list[Json]:
        """Returns one or more changes, each with its "type"."""
        end = time.monotonic() + (math.inf if timeout is None else _millis(timeout) / 1000)
        changes: list[Json] = []
        while True:
            try:
                await self._read_into(changes, end)
            except (OSError, MeshError) as error:
                self.close()
                if isinstance(error, MeshError) and not error.is_passing:
                    raise
                if time.monotonic() < end:
                    await self._recover(error)
            if changes:
                return changes
            if time.monotonic() >= end:
                raise TimeoutError(f"the watch of {self._path} has no change in time; go on with since={self._since}")

    async def _recover(self, error: Exception) -> None:
        outage = 0 if self._broken_at is None else time.monotonic() - self._broken_at
        if outage > self._client._patience:
            raise MeshError(f"the watch of {self._path} keeps failing ({error}); go on with since={self._since}")
        self._broken_at = time.monotonic() - outage
        self._client._move_on(self._peer)
        await self._client._pause(min(0.02 + outage / 2, 1))

    async def _read_into(self, changes: list[Json], end: float) -> None:
        if not self._connection:
            path = self._path + _query(watch=True, prefix=self._prefix, since=self._since)
            call = _Call("GET", path, headers={"Accept": "text/event-stream"}, wants="connection")
            self._connection = (await self._client._fetch(call, patience=0)).value
            self._peer = self._client._current
        self._connection.set_timeout(min(_SILENCE_SECONDS, end - time.monotonic()))
        asked_at = time.monotonic()
        try:
            more = await self._connection.read_some()
        finally:
            if time.monotonic() - asked_at > 1:  # a connection that has lasted ends an outage, also without events
                self._broken_at = None
        if not more or len(self._unread) > _MAX_EVENT_BYTES:
            raise ConnectionError("the events have ended")
        *events, self._unread = (self._unread + more).split(b"\n\n")
        for event in events:
            fields = dict(line.partition(b":")[::2] for line in event.splitlines())
            if b"data" in fields:
                changes += self._take({**json.loads(fields[b"data"]), "type": fields[b"event"].strip().decode()})
            self._broken_at = None
            if event == _STALE:
                self._client._leave_stale(self._peer)
                self.close()
                return

    def _take(self, change: Json) -> list[Json]:
        if change["type"] == "error":  # the next request shows whether the refusal is final
            raise MeshError(change["message"], code=change["error"])
        if "revision" not in change:
            self._listing.append(change)
            return []
        self._since = change["revision"]
        if change["type"] == "ready":
            listing, self._listing = self._listing, []
            self._listed = {it["key"]: it["version"] for it in listing if it["type"] == "put"}
            return [*listing, change]
        listed = self._listed.pop(change["key"], None)
        return [] if change["type"] == "put" and change["version"] == listed else [change]

    def close(self) -> None:
        if self._connection:
            self._connection.close()
        self._connection, self._unread, self._listing = None, b"", []
