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


def _cgroups_from_top(root: str, controller: str) -> list[str]:
    """Returns the paths from the top down to this process's cgroup. In cgroups v2, the controller is ""."""
    groups = [""]
    with contextlib.suppress(OSError, ValueError), open(os.path.join(root, "proc/self/cgroup"), "rb") as file:
        for line in os.fsdecode(file.read()).splitlines():
            _, controllers, path = line.split(":", 2)
            if controller in controllers.split(","):
                for name in filter(None, path.split("/")):
                    groups.append(f"{groups[-1]}/{name}")
    return groups


def _processor_times(now: float, root: str = "/") -> _ProcessorTimes | None:
    """Reads the counters of the cgroup with the lowest quota, or else the machine's. Only Linux has these files."""
    def words(path: str) -> list[bytes]:
        with open(os.path.join(root, path), "rb") as file:
            return file.readline().split()

    unreadable = contextlib.suppress(OSError, ValueError, IndexError, ZeroDivisionError)
    limited = []
    for group in _cgroups_from_top(root, ""):
        with unreadable:  # "max" stands for no quota
            quota, period = map(int, words(f"sys/fs/cgroup{group}/cpu.max"))
            limited.append(_ProcessorTimes(int(words(f"sys/fs/cgroup{group}/cpu.stat")[1]) / 1e6, now, quota / period))
    for group in _cgroups_from_top(root, "cpu"):
        with unreadable:
            if (quota := int(words(f"sys/fs/cgroup/cpu{group}/cpu.cfs_quota_us")[0])) > 0:
                period = int(words(f"sys/fs/cgroup/cpu{group}/cpu.cfs_period_us")[0])
                used = int(words(f"sys/fs/cgroup/cpuacct{group}/cpuacct.usage")[0]) / 1e9
                limited.append(_ProcessorTimes(used, now, quota / period))
    if limited:
        return min(limited, key=lambda it: it.processors)  # of equal quotas the outer one, which counts more work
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
