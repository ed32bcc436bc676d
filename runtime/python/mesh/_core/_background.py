"""The threads that all workers of a process share: one for timers, one with an event loop, and some pools."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import heapq
import itertools
import math
import os
import queue
import threading
import time
from typing import Callable


def _start_thread(name: str, work: Callable[[], object]) -> threading.Thread:
    thread = threading.Thread(target=work, name=name, daemon=True)
    thread.start()
    return thread


_running_loop: Callable[[], asyncio.AbstractEventLoop | None] = asyncio._get_running_loop  # raises no exception


class _Threads:
    """A pool whose threads, unlike those of a ThreadPoolExecutor, end when idle and never hold up the exit.

    Work goes to the oldest idle thread, and the first one stays until close(). So work that never overlaps has one
    thread, which a connection of sqlite3 needs.
    """

    IDLE_SECONDS = 10

    def __init__(self, name: str, limit: float = math.inf) -> None:
        self._name = name
        self._room = limit
        self._numbers = itertools.count()
        self._idle: dict[int, queue.SimpleQueue[Callable[[], object] | None]] = {}  # the inboxes, by number
        self._waiting: collections.deque[Callable[[], object]] = collections.deque()
        self._is_closed = False
        self._lock = threading.Lock()

    def submit(self, work: Callable[[], object]) -> None:
        """Raises RuntimeError if no thread can be started."""
        with self._lock:
            if self._idle:
                self._idle.pop(min(self._idle)).put(work)
                return
            if self._room > 0:
                _start_thread(self._name, functools.partial(self._serve, next(self._numbers)))
                self._room -= 1
            self._waiting.append(work)

    def close(self) -> None:
        """Lets each thread end when it has no work."""
        with self._lock:
            self._is_closed = True
            while self._idle:
                self._idle.popitem()[1].put(None)

    def _serve(self, number: int) -> None:
        process = os.getpid()
        while process == os.getpid() and (work := self._next_work(number)):
            work()
            del work

    def _next_work(self, number: int) -> Callable[[], object] | None:
        with self._lock:
            if self._waiting or self._is_closed:
                return self._waiting.popleft() if self._waiting else None
            inbox = self._idle[number] = queue.SimpleQueue()
        with contextlib.suppress(queue.Empty):
            return inbox.get(timeout=self.IDLE_SECONDS if number else None)
        with self._lock:
            if self._idle.pop(number, None):
                self._room += 1
                return None
        return inbox.get()


class _Background:
    """Starts each thread at its first use, also after a fork. Thread-safe."""

    TICK = 0.002  # while timers are set, a new one wakes nobody

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._ticker: threading.Thread | None = None
        self._timers: queue.SimpleQueue[tuple[float, int, Callable[[], None]]] = queue.SimpleQueue()
        self._numbers = itertools.count()
        self.senders = _Threads("mesh-outbox")  # for the requests of plain handlers that leave by themselves
        self.batches = _Threads("mesh-batch")  # for the plain handlers of tasks that follow the head of their key
        self.chores = _Threads("mesh-chore", 16)  # for the rare work that would block an event loop

    def loop(self) -> asyncio.AbstractEventLoop:
        with self._lock:
            if not self._loop:
                loop = asyncio.new_event_loop()
                _start_thread("mesh-loop", loop.run_forever)
                self._loop = loop
            return self._loop

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Calls an action, which must not block, after a few milliseconds; perhaps not, if no thread can be started."""
        if not self._ticker:
            with self._lock, contextlib.suppress(RuntimeError):
                self._ticker = self._ticker or _start_thread("mesh-timers", self._tick)
        if self._ticker:
            self._timers.put((time.monotonic() + seconds, next(self._numbers), action))

    def _tick(self) -> None:
        timers: list[tuple[float, int, Callable[[], None]]] = []
        while True:
            while not timers or not self._timers.empty():
                heapq.heappush(timers, self._timers.get())
            now = time.monotonic()
            with contextlib.suppress(RuntimeError):  # the action has got no thread
                while timers and timers[0][0] <= now:
                    heapq.heappop(timers)[2]()
            if timers:
                time.sleep(self.TICK)


_shared = _Background()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_shared.reset)
