"""Lets an async handler await the calls of its task."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Coroutine, Generator, NoReturn, Protocol

from ..._codec._kinds import Signal
from ..._core._errors import _flat_name, _Left
from ..._core._values import T
from ..._core._waiting import _Outcome
from ..flow._flow import _Flow
from ..flow._pending import Pending

_NO_BRANCH = ("the handler uses its task inside a step or on another thread; use it only in the handler and its"
              " asyncio tasks")


class _AsyncDriver(Protocol):
    """The code that runs an async handler and watches its branches, as the handler's calls see it."""

    flow: _Flow
    unawaited: dict[AsyncPending[Any], None]  # calls that do nothing without an await

    def has_certain_order(self) -> bool:
        """Returns whether the caller's calls have the same place among all calls in every run."""

    def refuse(self, why: str) -> _Left:
        """Ends the run like _Run.refuse(), and returns what to raise."""

    def fail_for_good(self, why: str) -> _Left:
        """Fails the task for good, and returns what to raise."""

    def begin_wait(self, calls: list[AsyncPending[Any]]) -> None:
        """Checks that the caller may wait, and notes these calls as awaited."""

    async def relay(self, call: AsyncPending[Any]) -> _Outcome | None:
        """Returns the outcome for the asyncio task around a call, or None if that task must wait by itself."""

    def abandon(self, call: AsyncPending[Any]) -> None:
        """Learns that asyncio has cancelled a call before its wait."""

    def raise_failure_of_branch(self) -> None:
        """Raises the first exception that nobody has retrieved from a branch with calls."""


class AsyncPending(Coroutine[Any, Any, T]):
    """A call of an AsyncTask. Await it, or give it to asyncio, task.all() or task.first()."""

    __module__ = _flat_name(__name__)

    def __init__(self, driver: _AsyncDriver, what: str, get: Callable[[], Awaitable[T]] | None,
                 start: Callable[[], Pending[T]] | None = None) -> None:
        self._driver = driver
        self._number = next(driver.flow.call_numbers)
        self._what = what
        self._get = get  # unless the call has begun
        self._start = start  # for a wait together with others
        self._pending: Pending[T] | None = None
        self._outcome: _Outcome | None = None  # of a call that has no Pending
        self._wrapped: dict[object, Coroutine[Any, Any, T]] = {}  # by the asyncio task around the call

    if TYPE_CHECKING:  # see _published
        def cancel(self) -> AsyncPending[None]:
            """Stops an AsyncStep, or cancels an AsyncChild."""

        def id(self) -> AsyncPending[str]:
            """Returns the id of an AsyncChild's task."""

        def signal(self, name: Signal[Any] | str, value: Any = None) -> AsyncPending[None]:
            """Queues a signal for an AsyncChild."""

    def __hash__(self) -> int:
        """Gives a set of calls, such as that of asyncio.as_completed(), the same order in each exact run."""
        return self._number

    def __repr__(self) -> str:
        return f"<{self._what}, which needs an await>"

    def __bool__(self) -> NoReturn:
        raise self._driver.refuse(f"the handler uses {self._what} as a condition; await it first")

    def __await__(self) -> Generator[Any, None, T]:
        return self._wait().__await__()

    async def _wait(self) -> T:
        self._driver.begin_wait([self])
        if self._get and not self._pending:
            try:
                self._outcome = self._outcome or _Outcome(await self._get())
            except Exception as error:
                self._outcome = _Outcome(None, error)
        result: T = (self._outcome or await self._driver.flow.get(self._started())).get()
        return result

    def _started(self) -> Pending[T]:
        if not self._pending:
            if not self._start or self._outcome:
                raise self._driver.refuse(f"the handler waits for {self._what} together with others; await it"
                                          " alone, or use next_signal() and timer()")
            self._pending = self._start()
        return self._pending

    # -- asyncio wraps a call in a task of its own

    async def _wait_in_wrapper(self) -> T:
        outcome = await self._driver.relay(self)
        result: T = outcome.get() if outcome else await self._wait()
        return result

    def send(self, value: Any) -> Any:
        if (wrapper := asyncio.current_task()) not in self._wrapped:
            self._wrapped[wrapper] = self._wait_in_wrapper()
        return self._wrapped[wrapper].send(value)

    def throw(self, error: Any, *details: Any) -> Any:
        if inner := self._wrapped.get(asyncio.current_task()):
            return inner.throw(error)
        self._driver.abandon(self)
        raise error

    def close(self) -> None:
        """Does nothing: a step that has been started stays so."""
