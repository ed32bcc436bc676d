"""An event loop without I/O, whose callbacks run in the same order in every run."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import contextvars
import gc
import math
import sys
from typing import Any, AsyncGenerator, Callable, NoReturn

from ..._core._background import _running_loop
from ..host._run import _Run

_RULE_1 = "rule 1: only steps touch the world"
_RULE_5 = "rule 5: outside steps, wait only for your task"
_IO_METHODS = (
    "add_reader add_signal_handler add_writer connect_accepted_socket connect_read_pipe connect_write_pipe"
    " create_connection create_datagram_endpoint create_server create_unix_connection create_unix_server getaddrinfo"
    " getnameinfo run_in_executor sendfile sock_accept sock_connect sock_recv sock_recv_into sock_recvfrom"
    " sock_recvfrom_into sock_sendall sock_sendfile sock_sendto start_tls subprocess_exec subprocess_shell")


class _Callback:
    """A scheduled call, with the methods of asyncio.Handle. That class offers no public way to run one."""

    is_cancelled = False
    is_futile = False  # whether it has tried to cancel a task that holds cancels back

    def __init__(self, function: Callable[..., object], args: tuple[Any, ...],
                 context: contextvars.Context | None) -> None:
        self.function = function
        self.args = args
        self.context = contextvars.copy_context() if context is None else context

    def cancel(self) -> None:
        self.is_cancelled = True

    def cancelled(self) -> bool:
        return self.is_cancelled

    def get_context(self) -> contextvars.Context:
        return self.context


class _LoopTimer(_Callback):
    """The same for asyncio.TimerHandle."""

    deadline: float  # by the loop's clock
    seconds: float
    owner: asyncio.Task[Any] | None  # the task that has set it
    number: int  # lower than that of each task that is started later

    def when(self) -> float:
        return self.deadline


class _NumberedFuture(asyncio.Future[Any]):
    """Has the same place in a set in every run."""

    number = 0

    def __hash__(self) -> int:
        return self.number


class _HandlerLoop(asyncio.AbstractEventLoop):
    """The loop of one run. It has no thread: the run's task on the worker's loop calls run_ready().

    Only the run wakes it, so an empty queue means that the handler is idle. It fires no later timer by itself;
    _ExactHost does that from the history, and moves the clock.
    """

    SLICE = 1000  # the callbacks after which the worker's loop gets its turn
    TIMERS_PER_TICK = 100  # so many timers for the present time move the clock by its smallest step

    def __init__(self, run: _Run) -> None:
        self.outer = asyncio.get_running_loop()
        self.ready: collections.deque[_Callback] = collections.deque()
        self.new_timers: list[_LoopTimer] = []
        self.now = 0.0
        self.is_paused = False  # whether run_ready() returns after the present callback
        self.is_ending = False
        self._run = run
        self._new_task: Callable[..., asyncio.Task[Any]] | None = None  # while the loop is open
        self._running: _Callback | None = None
        self._put_off: list[_Callback] = []  # until the next turn
        self._dropped_generators: list[AsyncGenerator[Any, Any]] = []
        self._numbers = 0
        self._present_timers = 0
        if _hide_loop_from_finalizers not in gc.callbacks:
            gc.callbacks.append(_hide_loop_from_finalizers)

    # -- for the run

    def open(self, new_task: Callable[..., asyncio.Task[Any]]) -> None:
        """Opens the loop for the handler, and again for the last undos, which may use the handler's locks.

        new_task: makes an asyncio task from a coroutine and the options of create_task()
        """
        self._new_task, self.is_ending, self._numbers = new_task, False, 0

    def run_ready(self, caller: asyncio.Task[Any]) -> None:
        """Runs one slice of the queue inside a task of the worker's loop. Raises the exception of a callback."""
        ready, hooks = self.ready, sys.get_asyncgen_hooks()
        # asyncio exports these three functions for the authors of other loops and tasks.
        asyncio._leave_task(self.outer, caller)
        asyncio._set_running_loop(self)
        sys.set_asyncgen_hooks(None, self._close_generator)
        try:
            for _ in range(self.SLICE):
                if not ready or self.is_paused:
                    return
                callback = self._running = ready.popleft()
                if not callback.is_cancelled:
                    callback.context.run(callback.function, *callback.args)
        finally:
            self._running = None
            sys.set_asyncgen_hooks(*hooks)
            asyncio._set_running_loop(self.outer)
            asyncio._enter_task(self.outer, caller)

    def inject(self, function: Callable[..., object], *args: Any) -> None:
        """Is call_soon() for the run, which alone may wake the handler."""
        self.ready.append(_Callback(function, args, None))

    def resume(self, future: asyncio.Future[Any], value: object) -> None:
        """Ends a pause, and lets the task that awaits a future go on first, as if it had never waited."""
        def wake() -> None:
            if not future.done():
                future.set_result(value)
                self.ready.rotate()

        self.is_paused = False
        self.ready.appendleft(_Callback(wake, (), None))

    def note_futile_cancel(self) -> None:
        """Keeps the running callback from repeating itself in this turn. A scope of anyio would do so without end."""
        if self._running and not asyncio.current_task(self):
            self._running.is_futile = True

    def begin_turn(self) -> None:
        if self._put_off:
            self.ready.extend(self._put_off)
            self._put_off.clear()

    def next_number(self) -> int:
        self._numbers += 1
        return self._numbers

    def refuse(self, what: str, rule: str, remedy: str) -> BaseException:
        """Fails the task for good, unless its run has ended. Returns what to raise. Thread-safe."""
        return self._run.left() if self.is_ending or self._run.end else self._run.refuse(f"{what} ({rule}); {remedy}")

    def _close_generator(self, generator: AsyncGenerator[Any, Any]) -> None:
        if _running_loop() is self:
            self.create_task(generator.aclose())
        elif self._new_task:  # the garbage collector comes at another point in each run
            self._dropped_generators.append(generator)
        else:
            with contextlib.suppress(BaseException):
                generator.aclose().send(None)

    # -- for asyncio

    def call_soon(self, callback: Any, *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        made, running = _Callback(callback, args, context), self._running
        if not running or _running_loop() is not self:
            self.refuse("a step, a thread or another task wakes the handler", _RULE_5,
                        "share no future, event, lock or queue with them, and let a step return its value")
        elif running.is_futile and callback == running.function:
            self._put_off.append(made)
        else:
            self.ready.append(made)
        return made

    call_soon_threadsafe = call_soon  # type: ignore[assignment]

    def call_later(self, delay: float, callback: Any, *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        return self.call_at(self.now + delay, callback, *args, context=context)

    def call_at(self, when: float, callback: Any, *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        timer = _LoopTimer(callback, args, context)
        timer.deadline, timer.seconds, timer.owner = when, when - self.now, asyncio.current_task(self)
        timer.number = self._numbers
        if _running_loop() is not self:
            self.call_soon(callback)  # refuses
            return timer
        (self.new_timers if timer.seconds > 0 else self.ready).append(timer)
        if timer.seconds == 0:  # a rate limiter repeats a wait that was rounded to nothing, until the clock moves
            self._present_timers += 1
            if self._present_timers % self.TIMERS_PER_TICK == 0:
                self.now = math.nextafter(self.now, math.inf)
        return timer

    def time(self) -> float:
        return self.now

    def create_future(self) -> asyncio.Future[Any]:
        future = _NumberedFuture(loop=self)
        future.number = self.next_number()
        return future

    def create_task(self, coro: Any, **options: Any) -> asyncio.Task[Any]:
        if not self._new_task:
            raise RuntimeError("the run of this event loop has ended; keep no loop beyond its handler")
        return self._new_task(coro, **options)

    def get_task_factory(self) -> None:
        return None

    def get_debug(self) -> bool:
        return False

    def is_running(self) -> bool:
        return not self.is_closed()

    def is_closed(self) -> bool:
        return self._new_task is None

    def close(self) -> None:
        self._new_task = None
        for queued in (self.ready, self.new_timers, self._put_off):
            queued.clear()
        while self._dropped_generators:
            self._close_generator(self._dropped_generators.pop())

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Passes real failures on. The end of a run is none, although it unwinds the handler."""
        if isinstance(context.get("exception"), Exception) and not self.is_ending:
            self.outer.call_exception_handler(context)


def _refusing_io(method: str) -> Callable[..., NoReturn]:
    def refuse(loop: _HandlerLoop, *args: Any, **options: Any) -> NoReturn:
        raise loop.refuse(f"the handler does I/O or uses a thread outside a step, by the event loop's {method}()",
                          _RULE_1, 'move that into a step, as in await task.step("fetch", fetch, url)')
    return refuse


for _io_method in _IO_METHODS.split():
    setattr(_HandlerLoop, _io_method, _refusing_io(_io_method))

_hidden_loops: list[_HandlerLoop] = []  # one at most, because collections do not overlap


def _hide_loop_from_finalizers(phase: str, details: object) -> None:
    """Shows the worker's loop during a garbage collection, because a forgotten HTTP client closes itself in a task."""
    if phase == "stop":
        if _hidden_loops:
            asyncio._set_running_loop(_hidden_loops.pop())
    elif isinstance(loop := _running_loop(), _HandlerLoop):
        _hidden_loops.append(loop)
        asyncio._set_running_loop(loop.outer)
