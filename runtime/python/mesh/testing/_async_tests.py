"""Lets async steps work on the event loop of an async test, to which the connections of its fixtures belong."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import queue
import threading
from typing import Any, Callable, Iterator

from .._core._background import _running_loop, _start_thread
from .._core._values import T
from .._core._waiting import _call_on, _Outcome, _outcome_of

_PATIENCE = 2  # seconds


class _TestLoop:
    """A call of the kit blocks, so the async client makes it on a second thread. The two threads take turns.

    The test's thread still does all plain work, which a connection of sqlite3 needs. Its loop runs only during an
    async step, so the other tasks of the test never meet the kit in the middle of a change.
    """

    def __init__(self, give_up: Callable[[], None]) -> None:
        self.loop: asyncio.AbstractEventLoop | None = None  # of the async client's latest call
        self.call: asyncio.Event | None = None  # the end of the present call
        self._give_up = give_up
        self._caller: threading.Thread | None = None
        self._orders: queue.SimpleQueue[Any] = queue.SimpleQueue()  # work, a future to await, or the call's outcome
        self._answers: queue.SimpleQueue[_Outcome] = queue.SimpleQueue()

    async def drive(self, work: Callable[[], T]) -> T:
        """Makes a call of the kit. After a cancel, gives up a step that does not end soon."""
        def make_call() -> None:
            self._caller = threading.current_thread()
            self._orders.put(_outcome_of(context.run, work))

        while self.call:
            await self.call.wait()
        self.loop, self.call, context = asyncio.get_running_loop(), asyncio.Event(), contextvars.copy_context()
        cancel: BaseException | None = None
        try:
            _start_thread("mesh-kit", make_call)
            while not isinstance(order := self._orders.get(), _Outcome):
                if callable(order):
                    self._answers.put(_outcome_of(order))
                else:
                    cancel = await self._await_step(asyncio.wrap_future(order), cancel)
                    self._answers.put(_Outcome(None))
        finally:
            self.call.set()
            self.call = self._caller = None
        if cancel:
            raise cancel
        result: T = order.get()
        return result

    async def _await_step(self, end: asyncio.Future[None], cancel: BaseException | None) -> BaseException | None:
        while not end.done():
            try:
                await asyncio.wait([end], timeout=_PATIENCE if cancel else None)
            except asyncio.CancelledError as error:
                cancel = error
            else:
                if not end.done():
                    self._give_up()
        return cancel

    def _is_caller(self) -> bool:
        return threading.current_thread() is self._caller

    def is_blocked_by_plain_work(self) -> bool:
        return bool(self.call) and not self._is_caller()

    def on_thread(self, work: Callable[[], T]) -> T:
        """Does plain work on the test's thread."""
        if not self._is_caller():
            return work()
        context = contextvars.copy_context()
        self._orders.put(lambda: context.run(work))
        result: T = self._answers.get().get()
        for variable, value in context.items():  # for a coroutine that the work has returned
            variable.set(value)
        return result

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Lets the test's loop run during a block."""
        if not self._is_caller():
            yield
            return
        end: concurrent.futures.Future[None] = concurrent.futures.Future()
        self._orders.put(end)
        try:
            yield
        finally:
            end.set_result(None)
            self._answers.get()

    def usable_loop(self) -> asyncio.AbstractEventLoop | None:
        """Returns the test's loop if it can run while the caller blocks, as it can under asyncio.to_thread()."""
        if self._is_caller():
            return self.loop
        if not (self.loop and self.loop.is_running()) or self.loop is _running_loop():
            return None
        answered = threading.Event()
        if not (_call_on(self.loop, answered.set) and answered.wait(_PATIENCE)):  # it waits for the caller's thread
            self.loop = None
        return self.loop
