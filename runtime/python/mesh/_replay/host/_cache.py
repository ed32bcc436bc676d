"""The histories that a worker keeps between the runs of their tasks, so that a claim brings only what is new."""

from __future__ import annotations

import collections
import threading
from typing import NamedTuple

from ..._core._values import Json, _bytes_of
from ..._stored._entries import _EntryKind


class _CachedClaim(NamedTuple):
    """A claim whose steps begin with the entry CACHED, and so have only the changes of the history."""

    token: int  # of the run that has read the cached entries
    length: int  # the number of those entries
    replaced: dict[int, Json]  # by position
    added: list[Json]

    @staticmethod
    def of(claimed: Json) -> _CachedClaim | None:
        steps = claimed.get("steps")
        if not steps or steps[0]["name"] != _EntryKind.CACHED.entry():
            return None
        token, length, *positions = map(int, steps[0]["value"].split())
        return _CachedClaim(token, length, dict(zip(positions, steps[1:])), steps[1 + len(positions):])

    def steps(self) -> list[Json]:
        value = " ".join(map(str, (self.token, self.length, *self.replaced)))
        return [{"name": _EntryKind.CACHED.entry(), "value": value}, *self.replaced.values(), *self.added]


class _ReadEntries:
    """The names and values that runs have read from the mesh, in the mesh's order."""

    ENTRY_BYTES = 80  # besides the name and the value

    def __init__(self) -> None:
        self.all: list[tuple[str, bytes]] = []
        self.bytes = 0

    def append(self, step: Json) -> tuple[str, bytes]:
        name, value = entry = step["name"], _bytes_of(step, "value")
        self.all.append(entry)
        self.bytes += self.ENTRY_BYTES + len(name) + len(value)
        return entry

    def replace(self, position: int, step: Json) -> tuple[str, bytes]:
        entry = step["name"], _bytes_of(step, "value")
        self.bytes += sum(map(len, entry)) - sum(map(len, self.all[position]))
        self.all[position] = entry
        return entry


class _CachedHistory(NamedTuple):
    token: int
    entries: _ReadEntries
    bytes: int


class _HistoryCache:
    """Has the entries of waiting tasks, and drops the least recently used first. Thread-safe.

    A run takes the entries of its task out, and so may change them without a copy.
    """

    MIN_BYTES = 4 * 1024  # a shorter history is not worth a wait for this worker

    def __init__(self, max_bytes: int) -> None:
        self._max_bytes = max_bytes
        self._bytes = 0
        self._by_task: collections.OrderedDict[str, _CachedHistory] = collections.OrderedDict()
        self._lock = threading.Lock()

    def wants(self, entries: _ReadEntries) -> bool:
        return self.MIN_BYTES <= entries.bytes <= self._max_bytes

    def put(self, task_id: str, token: int, entries: _ReadEntries) -> None:
        """Keeps the entries that the run with this token has read, unless they alone exceed the bound."""
        with self._lock:
            self._remove(task_id)
            if 0 < entries.bytes <= self._max_bytes:
                self._by_task[task_id] = _CachedHistory(token, entries, entries.bytes)
                self._bytes += entries.bytes
            while self._bytes > self._max_bytes:
                self._remove(next(iter(self._by_task)))

    def take(self, task_id: str, claim: _CachedClaim | None = None) -> _ReadEntries | None:
        """Drops a task. Returns its entries if the claim goes on from them."""
        with self._lock:
            cached = self._remove(task_id)
        fits = cached and claim and (cached.token, len(cached.entries.all)) == (claim.token, claim.length)
        return cached.entries if cached and fits else None

    def _remove(self, task_id: str) -> _CachedHistory | None:
        if cached := self._by_task.pop(task_id, None):
            self._bytes -= cached.bytes
        return cached
