"""Measures the load that a worker tells the mesh with its claims."""

from __future__ import annotations

import contextlib
import os
import threading
import time
from typing import Callable, NamedTuple


class _ProcessorTimes(NamedTuple):
    """Two counters in one unit, of which only the differences have a meaning."""

    used: float
    elapsed: float
    processors: float = 1  # how much may be used for each unit that elapses


def _processor_times(now: float, root: str = "/") -> _ProcessorTimes | None:
    """Reads the container's counters if it has a quota, or else the machine's. Only Linux has these files."""
    def words(path: str) -> list[bytes]:
        with open(os.path.join(root, path), "rb") as file:
            return file.readline().split()

    unreadable = contextlib.suppress(OSError, ValueError, IndexError, ZeroDivisionError)
    with unreadable:  # cgroup v2, where "max" stands for no quota
        quota, period = map(int, words("sys/fs/cgroup/cpu.max"))
        return _ProcessorTimes(int(words("sys/fs/cgroup/cpu.stat")[1]) / 1e6, now, quota / period)
    with unreadable:  # cgroup v1
        if (quota := int(words("sys/fs/cgroup/cpu/cpu.cfs_quota_us")[0])) > 0:
            period = int(words("sys/fs/cgroup/cpu/cpu.cfs_period_us")[0])
            return _ProcessorTimes(int(words("sys/fs/cgroup/cpuacct/cpuacct.usage")[0]) / 1e9, now, quota / period)
    with unreadable:
        ticks = [int(it) for it in words("proc/stat")[1:9]]
        idle, waiting_for_disks = ticks[3:5]
        return _ProcessorTimes(sum(ticks) - idle - waiting_for_disks, sum(ticks))
    return None


class _ProcessorLoad:
    """The recent load of the processors. It has no thread, and measures when it is asked. Thread-safe."""

    SHORTEST = 1  # in seconds, like the next two
    MEAN = 3  # a shorter measurement is blended with the earlier ones, so that a spike moves no work
    LONGEST = 60  # a longer measurement says too little about the present
    MAX_SLOTS = 1_000_000  # the most that a peer accepts

    def __init__(self, read: Callable[[float], _ProcessorTimes | None] = _processor_times,
                 clock: Callable[[], float] = time.monotonic) -> None:
        self._read = read
        self._clock = clock
        self._measured_at = float("-inf")
        self._times: _ProcessorTimes | None = None
        self._share: float | None = None
        self._lock = threading.Lock()

    def header(self, slots: int) -> str:
        """Returns the value of Mesh-Load."""
        with self._lock:
            if (now := self._clock()) - self._measured_at >= self.SHORTEST:
                self._measure(now)
            cpu = "" if self._share is None else f", cpu={round(100 * self._share)}"
        return f"slots={min(slots, self.MAX_SLOTS):.0f}{cpu}"

    def _measure(self, now: float) -> None:
        before, after, seconds = self._times, self._read(now), now - self._measured_at
        self._times, self._measured_at = after, now
        if not before or not after or after.elapsed <= before.elapsed or seconds > self.LONGEST:
            self._share = None
            return
        latest = min(1, max(0, (after.used - before.used) / (after.elapsed - before.elapsed) / after.processors))
        earlier = latest if self._share is None else self._share
        self._share = earlier + min(1, seconds / self.MEAN) * (latest - earlier)
