"""Evicts the kept runs that would outstay their tasks. See "Cached histories" in docs/internals/histories.md."""

from __future__ import annotations

import threading
import time
import urllib.parse

from .._clients._client import Client
from .._core._background import _start_thread
from .._core._errors import MeshError, _log
from .._core._values import Json
from .._http._transport import _Call
from .._replay.host._kept import _KeptRuns, _Stay
from ._slots import _Slots


class _Evictions:
    """Watches a worker's slots and the tasks of its parked runs, on two threads, so that no request delays the first.

    A parked run may hold a lock, a permit or a file. So it must leave before the mesh gives its task to another
    worker, and soon after the task has gone on without it.
    """

    LONGEST_STANDSTILL = 1  # in seconds, like the next two; the mesh waits 3 for a worker that stands still
    CHECK_INTERVAL = 1
    SHORTEST_CHECKED_STAY = 2
    IDS_PER_REQUEST = 30
    IDS_PER_CHECK = 300

    def __init__(self, client: Client, kept: _KeptRuns, stopping: threading.Event) -> None:
        self._client = client
        self._kept = kept
        self._stopping = stopping

    def start(self, shares: list[_Slots]) -> None:
        if keeping := [it for it in shares if it.kept_kinds]:
            _start_thread("mesh-standstills", lambda: self._watch_slots(keeping))
            _start_thread("mesh-kept", self._watch_tasks)

    def _watch_slots(self, shares: list[_Slots]) -> None:
        while not self._stopping.wait(min(map(self._end_standstill, shares))):
            pass

    def _end_standstill(self, slots: _Slots) -> float:
        """Evicts the runs that get no slot to resume in. Returns the seconds until that may be due next."""
        limit = time.monotonic() - self.LONGEST_STANDSTILL
        if (since := slots.full_since()) is None:
            return self.LONGEST_STANDSTILL
        if since > limit:
            return since - limit
        for stay in self._kept.parked_before(limit):
            if stay.kind in slots.kept_kinds:
                self._kept.evict(stay)
        return self.LONGEST_STANDSTILL

    def _watch_tasks(self) -> None:
        while not self._stopping.wait(self.CHECK_INTERVAL):
            self.check_tasks()

    def check_tasks(self) -> None:
        """Asks for the tasks of long stays in turn, and evicts the runs that no claim can resume."""
        stays = self._kept.parked_before(time.monotonic() - self.SHORTEST_CHECKED_STAY)
        due = sorted(stays, key=lambda it: it.checked_at)[:self.IDS_PER_CHECK]
        for at in range(0, len(due), self.IDS_PER_REQUEST):
            if not self._stopping.is_set():
                self._check(due[at:at + self.IDS_PER_REQUEST])

    def _check(self, stays: list[_Stay]) -> None:
        for stay in stays:
            stay.checked_at = time.monotonic()
        ids = ",".join(urllib.parse.quote(it.run.id, safe=":") for it in stays)
        try:
            answer = self._client._repeat(_Call("GET", "/v1/tasks?ids=" + ids, timeout=3).briefly(), patience=0)
        except MeshError as error:
            _log.debug("cannot check the tasks of kept runs: %s", error)
            return
        if isinstance(answer.value, list) and "mesh-stale" not in answer.headers:
            for stay, task in zip(stays, answer.value):
                if isinstance(task, dict) and _has_left(task, stay):
                    self._kept.evict(stay)


def _has_left(task: Json, stay: _Stay) -> bool:
    """Returns whether a task is unknown, is over, or has had another run since the stay began."""
    if task.get("stale"):
        return False
    if "status" not in task:
        return task.get("error") in ("not-found", "gone")
    return task["status"] not in ("queued", "awarded", "running") or task.get("token") != stay.place[0]
