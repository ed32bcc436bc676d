"""The runs that a worker keeps alive through their waits."""

from __future__ import annotations

import collections
import threading
import time
from typing import Callable, NamedTuple

from ..._core._values import Json
from ..._core._waiting import _bell_for
from ._cache import _CachedClaim, _HistoryCache
from ._run import _Run


class _Stay:
    """One wait of a parked run. It ends when a claim resumes the run, or with its eviction."""

    def __init__(self, run: _Run, length: int) -> None:
        self.run = run
        self.kind: str = run.claimed["kind"]
        self.place = run.token, length  # as a claim that resumes the run names it
        self.bell = _bell_for(run.may_suspend())  # rings at the end
        self.is_resumed = False
        self.began_at = self.checked_at = time.monotonic()  # the second: when the worker has last asked for the task


class _KeptRuns:
    """Decides whether each stay ends with a claim or with an eviction. Thread-safe."""

    UNWIND_PATIENCE = 1  # the seconds for which a new run waits for the evicted run of its task

    def __init__(self) -> None:
        self._stays: dict[str, _Stay] = {}  # by task
        self._by_kind: dict[str, collections.OrderedDict[_Stay, None]] = {}  # oldest first
        self._unwinding: dict[str, tuple[_Run, threading.Event]] = {}  # the evicted runs, by task
        self._is_closed = False
        self._lock = threading.Lock()

    def park(self, stay: _Stay, bound: int) -> bool:
        """Begins a stay, and evicts the oldest run of its kind beyond the bound. Returns False after close()."""
        with self._lock:
            if self._is_closed:
                return False
            self._evict(self._stays.get(stay.run.id))
            stays = self._by_kind.setdefault(stay.kind, collections.OrderedDict())
            self._stays[stay.run.id], stays[stay] = stay, None
            while len(stays) > bound:
                self._evict(next(iter(stays)))
            return True

    def unless_resumed(self, stay: _Stay, action: Callable[[_Run], None]) -> None:
        """Does something to a run before any claim resumes it, or else not at all."""
        with self._lock:
            if not stay.is_resumed:
                action(stay.run)

    def resume(self, claimed: Json, seat: Callable[[_Run], None]) -> bool:
        """Wakes the run from which a claim goes on, and returns whether there is one. seat: gives it the claim"""
        if claimed["id"] not in self._stays or not (claim := _CachedClaim.of(claimed)):
            return False
        with self._lock:
            stay = self._stays.get(claimed["id"])
            if not stay or stay.place != (claim.token, claim.length) or stay.run.is_lost:
                return False
            seat(stay.run)
            stay.is_resumed = True
            self._end(stay)
            return True

    def parked_before(self, moment: float) -> list[_Stay]:
        with self._lock:
            return [it for it in self._stays.values() if it.began_at <= moment]

    def evict(self, stay: _Stay) -> None:
        """Does nothing if the stay has ended."""
        with self._lock:
            self._evict(stay)

    def _evict(self, stay: _Stay | None) -> None:
        if stay and self._stays.get(stay.run.id) is stay:
            run = stay.run
            if not (run.is_async and run.loop and run.loop.is_closed()):
                self._unwinding[run.id] = run, threading.Event()
            self._end(stay)

    def _end(self, stay: _Stay) -> None:
        del self._stays[stay.run.id], self._by_kind[stay.kind][stay]
        stay.bell.ring()

    async def make_way(self, run: _Run, task_id: str) -> None:
        """Evicts the parked run of a task, and lets a new run wait until that one is unwound."""
        with self._lock:
            self._evict(self._stays.get(task_id))
            unwinding = self._unwinding.get(task_id)
        if unwinding:
            await run.aside(unwinding[1].wait, self.UNWIND_PATIENCE)

    def note_unwound(self, run: _Run) -> None:
        with self._lock:
            if run.id in self._unwinding and self._unwinding[run.id][0] is run:
                self._unwinding.pop(run.id)[1].set()

    def is_unwinding(self, besides: object) -> bool:
        return any(run is not besides for run, _ in self._unwinding.copy().values())

    def close(self) -> None:
        """Evicts all runs, and keeps no more."""
        with self._lock:
            self._is_closed = True
            for stay in list(self._stays.values()):
                self._evict(stay)


class _Home(NamedTuple):
    """A worker, as a run sees it that may outlast a wait."""

    cache: _HistoryCache
    kept: _KeptRuns
    stays_known: Callable[[_Run], bool]  # whether the mesh will know later claims as those of the run's worker
    may_park: Callable[[_Run], bool]  # prepares for a stay
    vacate: Callable[[_Run], None]  # ends the lease of a parked run, and frees its slot
    min_kept: int = 0  # the bound for a kind without keep_alive, whose runs only the test kit keeps
