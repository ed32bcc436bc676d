"""Lets one coroutine wait in two ways: it blocks a thread, or it suspends on an event loop."""

from __future__ import annotations

import asyncio
import collections
import contextvars
import threading
from typing import Any, Awaitable, Callable, Coroutine, NamedTuple

from ._background import _running_loop
from ._values import T

_own_tasks: set[asyncio.Task[None]] = set()  # a loop holds its tasks only weakly


class _Outcome(NamedTuple):
    """The result or the exception of a call. A coroutine cannot raise StopIteration, but it can return this."""

    value: Any
    error: BaseException | None = None

    def get(self) -> Any:
        if self.error is not None:
            raise self.error
        return self.value


def _outcome_of(call: Callable[..., Any], *args: Any) -> _Outcome:
    try:
        return _Outcome(call(*args))
    except BaseException as error:
        return _Outcome(None, error)


async def _awaited_outcome(work: Awaitable[Any]) -> _Outcome:
    try:
        return _Outcome(await work)
    except BaseException as error:  # a SystemExit would stop the loop
        return _Outcome(None, error)


def _settle(future: asyncio.Future[Any], value: object) -> None:
    if not future.done():
        future.set_result(value)


def _call_on(loop: asyncio.AbstractEventLoop, action: Callable[..., object], *args: Any) -> bool:
    """Lets a loop call an action soon. Returns False if the loop is closed. Thread-safe."""
    try:
        loop.call_soon_threadsafe(action, *args)
    except RuntimeError:
        return False
    return True


def _start_task(work: Callable[..., Coroutine[Any, Any, None]], *args: Any) -> None:
    """Starts an asyncio task in an empty context, so that it is no branch of a handler."""
    task = contextvars.Context().run(asyncio.get_running_loop().create_task, work(*args))
    _own_tasks.add(task)
    task.add_done_callback(_own_tasks.discard)


async def _uncut(work: Awaitable[T], future: asyncio.Future[Any] | None = None) -> T:
    """Awaits a request that goes on if its caller is cancelled, so that no later one overtakes it."""
    async def finish() -> None:
        _settle(end, await _awaited_outcome(work))

    end = asyncio.get_running_loop().create_future() if future is None else future
    _start_task(finish)
    result: T = (await end).get()
    return result


class _Bell:
    """Wakes one blocked thread. A ring before the wait counts. Only one thread may ring at a time."""

    def __init__(self) -> None:
        self._silence = threading.Lock()
        self._silence.acquire()

    async def wait(self, seconds: float | None = None) -> None:
        self._silence.acquire(timeout=-1 if seconds is None else seconds)

    def ring(self) -> None:
        if self._silence.locked():
            self._silence.release()


class _LoopBell:
    """A _Bell for a coroutine on an event loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._rung: asyncio.Future[None] = loop.create_future()

    async def wait(self, seconds: float | None = None) -> None:
        timer = None if seconds is None else self._loop.call_later(seconds, self.ring)
        try:
            await self._rung
        finally:
            self._rung = self._loop.create_future()
            if timer:
                timer.cancel()

    def ring(self) -> None:
        if _running_loop() is self._loop:
            _settle(self._rung, None)
        else:
            _call_on(self._loop, self.ring)


def _bell_for(may_suspend: bool) -> _Bell | _LoopBell:
    return _LoopBell(asyncio.get_running_loop()) if may_suspend else _Bell()


class _FairLock:
    """A lock that threads and coroutines get in the order in which they ask.

    may_suspend: says whether the caller is such a coroutine
    """

    def __init__(self, may_suspend: Callable[[], bool]) -> None:
        self.is_held = False
        self._may_suspend = may_suspend
        self._lock = threading.Lock()
        self._line: collections.deque[_Bell | _LoopBell] = collections.deque()

    async def __aenter__(self) -> None:
        with self._lock:
            if not self.is_held:
                self.is_held = True
                return
            self._line.append(bell := _bell_for(self._may_suspend()))
        try:
            await bell.wait()
        except BaseException:
            with self._lock:
                if bell in self._line:
                    self._line.remove(bell)
                else:
                    self._pass_on()
            raise

    async def __aexit__(self, *error: object) -> None:
        with self._lock:
            self._pass_on()

    def _pass_on(self) -> None:
        if self._line:
            self._line.popleft().ring()
        else:
            self.is_held = False
