"""Lets an async handler await the calls of its task."""

from __future__ import annotations

import asyncio
import gc
import queue
import types
from typing import Any, Callable, Coroutine, Generator, Iterator, NoReturn

from ._background import _running_loop
from ._entries import _EntryKind
from ._errors import _Left
from ._flow import _Flow
from ._pending import Pending
from ._run import _Outcome, _outcome_of
from ._values import T

_RACE = ("the handler gives {} to asyncio.wait, wait_for, timeout, as_completed or a TaskGroup, or awaits it beside"
         " other code, which a later run could not repeat; use asyncio.gather over calls of the task, task.first()"
         " with task.timer(), or a time-out inside the step")
_OTHER_TASK = ("the handler uses its task inside a step, on another thread or in another asyncio task; give"
               " asyncio.gather the steps themselves, and let children run several steps beside each other")


class AsyncPending(Coroutine[Any, Any, T]):
    """A call of an AsyncTask. Await it, or give it to asyncio.gather(), task.all() or task.first()."""

    def __init__(self, driver: _Driver, what: str, get: Callable[[], T],
                 start: Callable[[], Pending[T]] | None = None) -> None:
        self._driver = driver
        self._what = what
        self._get = get  # blocks
        self._start = start  # for a wait together with others
        self._pending: Pending[T] | None = None
        self._outcome: _Outcome | None = None  # of a call that has no Pending

    def __repr__(self) -> str:
        return f"<{self._what}, which needs an await>"

    def __bool__(self) -> NoReturn:
        raise self._driver.refuse(f"the handler uses {self._what} as a condition; await it first")

    def __await__(self) -> Generator[Any, None, T]:
        if not self._driver.is_handler():
            raise self._driver.refuse(_OTHER_TASK)
        result: Any = yield self
        return result  # type: ignore[no-any-return]

    def _block(self) -> Any:
        if self._pending:
            return self._pending.get()
        self._outcome = self._outcome or _outcome_of(self._get)
        return self._outcome.get()

    def _started(self) -> Pending[T]:
        if not self._pending:
            if not self._start or self._outcome:
                raise self._driver.run.refuse(f"the handler waits for {self._what} together with others; await it"
                                              " alone, or use next_signal() and timer()")
            self._pending = self._start()
        return self._pending

    # -- asyncio wraps a call in a task of its own, which only passes the outcome on

    def send(self, value: Any) -> Any:
        relay = self._driver.relay(self)
        if not relay.done():
            return next(relay.__await__())
        try:
            result = relay.result().get()
        except StopIteration as error:
            raise RuntimeError(f"{self._what} has raised StopIteration") from error
        raise StopIteration(result)

    def throw(self, error: Any, *details: Any) -> NoReturn:
        self._driver.note_cancel(self._what)
        raise error

    def close(self) -> None:
        """Does nothing: a step that has been started stays so."""


def _gathered(future: Any) -> Iterator[Any]:
    """Yields the futures inside nested calls of asyncio.gather(), or else the future itself."""
    if not hasattr(future, "_children"):
        yield future
    for child in getattr(future, "_children", ()):
        yield from _gathered(child)


def _is_under_timeout(coroutine: Any) -> bool:
    """Returns whether a suspended coroutine is inside asyncio.timeout(), which wait_for() uses, too."""
    timeout = getattr(asyncio, "Timeout", None)
    while timeout and coroutine:
        for held in gc.get_referents(coroutine):  # the frame holds the exit of each open `with`
            manager: Any = held.__self__ if type(held) is types.MethodType else held
            if type(manager) is timeout and manager.when() is not None and "[active]" in repr(manager):
                return True
        coroutine = getattr(coroutine, "cr_await", None)
    return False


@types.coroutine
def _pass_on(future: Any) -> Generator[Any, None, None]:
    yield future


class _Driver:
    """Runs an async handler on the event loop, and its waits on the run's thread, as those of a plain one.

    The driver sees all that the handler awaits. One call is a get(), and asyncio.gather() over calls is
    an all(). Anything else goes to asyncio, unless a call of the task races with it.
    """

    def __init__(self, flow: _Flow) -> None:
        self.run = flow.run
        self.unawaited: dict[AsyncPending[Any], None] = {}  # calls that do nothing without an await
        self._flow = flow
        self._jobs: queue.SimpleQueue[Callable[[], object] | _Outcome] = queue.SimpleQueue()
        self._main: asyncio.Task[Any] | None = None
        self._relays: dict[Any, asyncio.Future[_Outcome]] = {}  # by the asyncio task that wraps a call
        self._open: dict[Any, AsyncPending[Any]] = {}  # the same, until the handler awaits that task
        self._is_elsewhere = False  # whether the handler awaits something that is no call of its task
        self._is_over = False
        flow.is_handler, flow.refuse_caller = self.is_handler, lambda: self.refuse(_OTHER_TASK)

    def call(self, handler: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        """Blocks until the handler has ended."""
        try:
            return self.run.await_on_loop(self._drive(handler), jobs=self._jobs)
        finally:
            self._flow.upload_payloads()

    def is_handler(self) -> bool:
        return _running_loop() is not None and asyncio.current_task() is self._main

    def refuse(self, why: str) -> _Left:
        left = self.run.refuse(why)
        if self._is_elsewhere and self._main:
            self._main.get_loop().call_soon_threadsafe(self._main.cancel)
        return left

    def note_cancel(self, what: str) -> None:
        if not self._is_over:  # a loop that shuts down does this, too, so the task may be retried
            self.run.leave({"error": f"asyncio has cancelled the wait for {what}, which a later run could not repeat;"
                                     " use task.first() with task.timer()"})

    def relay(self, call: AsyncPending[Any]) -> asyncio.Future[_Outcome]:
        """Returns the future for which the asyncio task around a call waits."""
        wrapper = asyncio.current_task()
        if wrapper not in self._relays:
            if self._is_elsewhere:
                self.refuse(_RACE.format(call._what))
            if self._is_elsewhere or self._is_over:
                raise asyncio.CancelledError()
            self._relays[wrapper], self._open[wrapper] = asyncio.Future(), call
        return self._relays[wrapper]

    async def _drive(self, handler: Callable[[], Coroutine[Any, Any, Any]]) -> Any:
        self._main = asyncio.current_task()
        coroutine, (value, error) = handler(), _Outcome(None)
        try:
            while True:
                try:
                    awaited = coroutine.send(value) if error is None else coroutine.throw(error)
                except StopIteration as end:
                    self._check_awaited()
                    return end.value
                try:
                    value, error = await self._serve(coroutine, awaited)
                except BaseException as thrown:
                    value, error = None, thrown
        finally:
            self._is_over = True
            for relay in self._relays.values():
                relay.cancel()

    def _check_awaited(self) -> None:
        if self.unawaited and not self.run.end:
            raise self.refuse(f"the handler goes on without waiting for {next(iter(self.unawaited))._what}; await it")

    async def _serve(self, coroutine: Any, awaited: Any) -> _Outcome:
        if isinstance(awaited, AsyncPending):
            return await self._on_thread(coroutine, [awaited], awaited._block)
        futures = dict.fromkeys(_gathered(awaited))
        calls = {it: call for it in futures if isinstance(it, asyncio.Task)
                 and isinstance(call := it.get_coro(), AsyncPending)}
        if calls:
            awaited.add_done_callback(lambda it: it.cancelled() or it.exception())  # the run may end before
            if len(calls) < len(futures):
                raise self.refuse(_RACE.format(next(iter(calls.values()))._what))
            await self._settle(coroutine, calls, awaited in calls)
        elif self._open and not self.run.end:
            raise self.refuse(_RACE.format(next(iter(self._open.values()))._what))
        self._is_elsewhere = not (calls or self.run.end)
        try:
            await _pass_on(awaited)
        finally:
            self._is_elsewhere = False
        return _Outcome(None)

    async def _settle(self, coroutine: Any, wrapped: dict[Any, AsyncPending[Any]], is_alone: bool) -> None:
        """Waits for all calls, and then ends their asyncio tasks in the order of the list."""
        calls = list(wrapped.values())

        def block() -> list[_Outcome]:
            if is_alone:
                return [_Outcome(calls[0]._block())]
            pending = [it._started() for it in calls]
            with self._flow.call(pending) as flow:
                return flow.outcomes(flow.names.next(_EntryKind.ALL), pending)

        whole = await self._on_thread(coroutine, calls, block)
        for wrapper, outcome in zip(wrapped, whole.value or [whole] * len(calls)):
            if self._open.pop(wrapper, None) is not None:
                self._relays[wrapper].set_result(outcome)

    async def _on_thread(self, coroutine: Any, calls: list[AsyncPending[Any]], block: Callable[[], Any]) -> _Outcome:
        self.run.check_goes_on()
        for call in calls:
            self.unawaited.pop(call, None)
        self._check_awaited()
        if _is_under_timeout(coroutine):
            raise self.refuse(_RACE.format(calls[0]._what))
        done: asyncio.Future[_Outcome] = asyncio.Future()

        def work() -> Any:
            self._flow.upload_payloads()
            return block()

        def finish(outcome: _Outcome) -> None:
            if not done.cancelled():
                done.set_result(outcome)

        self._jobs.put(lambda: done.get_loop().call_soon_threadsafe(finish, _outcome_of(work)))
        try:
            await done
        except asyncio.CancelledError:
            self.note_cancel(calls[0]._what)
        self.run.check_goes_on()
        return done.result()
