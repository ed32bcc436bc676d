"""The two time-outs of a try."""

from __future__ import annotations

import asyncio
import math
from typing import Callable, Iterator

from ..._core._blocks import _block


class _Deadline:
    """The time that a try has as a whole, and between its heartbeats. Both are in seconds. Thread-safe."""

    def __init__(self, timeout: float | None, heartbeat_timeout: float | None, clock: Callable[[], float]) -> None:
        self._timeout = timeout or math.inf
        self._heartbeat_timeout = heartbeat_timeout or math.inf
        self._clock = clock
        self._began_at = self._beaten_at = clock()

    def left(self) -> float:
        """Rounds to microseconds, because the clock of a kit may stand exactly at the deadline."""
        end = min(self._began_at + self._timeout, self._beaten_at + self._heartbeat_timeout)
        return round(end - self._clock(), 6)

    def beat(self) -> None:
        if self.left() > 0:
            self._beaten_at = self._clock()

    def describe(self) -> str:
        if self._beaten_at + self._heartbeat_timeout < self._began_at + self._timeout:
            return f"has given no heartbeat for {self._heartbeat_timeout:g} s"
        return f"has not ended within {self._timeout:g} s"

    @_block
    def watched(self, on_end: Callable[[], None]) -> Iterator[None]:
        """Lets the caller's event loop call a function if the time ends inside the block."""
        timer: asyncio.TimerHandle

        def check() -> None:
            nonlocal timer
            if (left := self.left()) > 0:
                timer = loop.call_later(left, check)
            else:
                on_end()

        loop = asyncio.get_running_loop()
        timer = loop.call_later(self.left(), check)
        try:
            yield
        finally:
            timer.cancel()
