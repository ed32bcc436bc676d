"""A step, and one try of its work."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import contextvars
import inspect
import threading
import time
import typing
from typing import Any, Awaitable, Callable, ContextManager, Coroutine, NamedTuple

from ..._codec._hints import _function_in, _hint_of, _is_model
from ..._codec._json_forms import _write_json
from ..._codec._mocks import _RESULT_OF_MOCK, _without_mock
from ..._codec._packing import _Place
from ..._codec._tagger import _Undeclared
from ..._codec._typed import _is_beyond_json
from ..._core._errors import Cancelled, PermanentFailure, StepStopped, WrongVersion, _flat_name, _Left
from ..._core._values import _MAX_LARGE_BYTES, _check_size, _checked, _dump
from ..._core._waiting import _call_on
from ..._http._interceptors import _Around
from ..._http._transport import OutcomeUnknown
from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _LooseAnnotation
from ..host._run import _Run
from ._deadlines import _Deadline
from ._executors import _add_job, _Jobs, _WatchedExecutors
from ._pending import _Effect, _StepHandle, _Waits
from ._variables import _StepVariables

_BUILT_IN_VALUES = frozenset((str, int, float, bool, bytes, list, dict, type(None)))  # spares the search for an await
_ANY_CLASS = typing.TypeVar("_ANY_CLASS")  # as a declared type, it lets a value keep its own class


class _Failure(NamedTuple):
    """A failure that the handler has not acted on, so that a retry of the task may undo it."""

    position: int
    error: Exception
    frozen: bytes
    took_millis: int = 0


class _GivenUp(asyncio.CancelledError):
    """Ends a try before its work, because the handler has given the step up while an interceptor was blocking."""

    __module__ = _flat_name(__name__)


class _Step(_Effect[Any], _StepHandle[Any]):
    """A call of step() or start(). The class has the defaults, because most steps keep them."""

    context: contextvars.Context | None = None  # of its start; without one, that of the handler's wait
    blocks_handler = False  # whether this is the step() of a plain handler, whose main flow does nothing else meanwhile
    guards_variables = False  # whether _StepVariables applies, if it has no context
    has_async_handler = False
    around: Callable[[], _Around] | None = None  # makes the interceptors of one try
    timeout: float | None = None  # for each try, in seconds
    heartbeat_timeout: float | None = None
    do_not_retry: tuple[type[Exception], ...] = ()  # with those of its kind
    is_cancelled = False  # by its own cancel()
    is_final = False  # whether its last failure counts as permanent
    is_at_most_once = False
    is_repeatable = False  # only in an exact run, and outside uncancellable()
    names_retries = False  # whether the user has given this step its retries
    ignores_cancel = False  # whether it is now(), uuid() or random() in an exact run
    may_end_late = False  # whether its result still reaches the clean-up after a stop
    is_given_up = False  # whether it neither starts nor is retried, until it is wanted again
    is_drained = False  # whether a failed attempt waits for it, although it is not wanted
    is_interrupted = False  # whether its present try was told to stop
    has_grace = False  # whether that try will be told so, unless it ends in time
    is_stopped = False  # whether it has failed with the cancel after a settling
    async_work: asyncio.Task[Any] | None = None  # of its present try
    lost = 0  # the number of its timers LOST
    may_use_loop = False  # whether its async work needs no thread that waits for it
    is_async = False  # whether its work is an async function
    loose: _LooseAnnotation | None = None  # set if the result need not fit its annotation
    retried = 0
    forgiven = 0  # the retries before the latest manual retry, which no longer count
    unseen = 0  # the number of its entries UNSEEN
    dropped = 0  # the empty ones among them, each of which stands for a try
    knows_try_number = False  # whether its work has asked for that in this run
    began_at = 0.0  # its latest try, by the run's clock
    took_millis = 0  # the length of its latest failed try
    failure: _Failure | None = None
    fresh: bytes | None = None  # a result of this run until the handler gets it, which saves a download
    _scalar: object = None  # the same result itself, if it is immutable and arrives as it was

    def __init__(self, flow: _Waits, name: str, work: Callable[[], Any], retries: int,
                 backoff: tuple[float, float], hint: Any) -> None:
        super().__init__(flow, name, hint)
        self.name = name
        self.work = work
        self.retries = retries
        self.backoff = backoff

    def _read(self, stored: bytes) -> Any:
        fresh, scalar, self.fresh, self._scalar = self.fresh, self._scalar, None, None
        if fresh is None:
            return super()._read(stored)
        return self._convert(fresh) if scalar is None else scalar

    def _convert(self, data: bytes) -> Any:
        hint = Any if self.loose and self.loose.is_plain(data) else self._hint
        return self._flow.values.read(f"the result of step '{self.name}'", data, hint, is_own=True)

    def subject(self) -> str:
        """Returns the beginning of an error about the result."""
        return f"step '{self.name}' has run, but its result"

    def write(self, result: Any) -> bytes:
        """Returns the bytes to store. Raises PermanentFailure."""
        values, subject, self._scalar = self._flow.values, self.subject(), None
        if type(result) is self._hint and self._hint in (str, int, bool) and not self.loose:
            self._scalar = result
            return _checked(subject, result, _dump, _MAX_LARGE_BYTES)
        if self._hint is Any or self._hint is _RESULT_OF_MOCK:
            result = _without_mock(result, subject)
        if self.loose and (plain := self.loose.write_misfit(result, values.warn)):
            return _check_size(subject, plain, _MAX_LARGE_BYTES)
        place = _Place(f"the result of step '{self.name}'", self._hint, write=self._json_of, is_own=True, is_open=False,
                       undeclared=_Undeclared.VALUES)
        return values.checked(result, place, subject=subject)

    def _json_of(self, result: Any) -> bytes:
        if self._hint is bytes and isinstance(result, bytes):
            return result
        if self._hint is not Any:
            return _write_json(result)
        try:
            return _dump(result)
        except TypeError as error:  # without a type, the handler would get a dict for its object
            raise TypeError(f"{error}, and neither an annotation of the work nor returns= names its type") from None

    def is_spared(self) -> bool:
        """Returns whether a settling lets the present try finish."""
        return self.is_shielded or self.is_at_most_once or self.ignores_cancel

    def interrupt(self) -> None:
        """Tells the present try to stop, unless it must finish. Plain work has to ask for that. Thread-safe."""
        if not self.is_spared():
            self.is_interrupted = True
            if work := self.async_work:
                self._flow.run.cancel_soon(work)
        elif self.is_cancelled and not self.is_at_most_once:  # the run itself would spare this work
            work, self.async_work, self.is_interrupted = self.async_work, None, True
            if work:
                _call_on(work.get_loop(), work.cancel)

    def note_async_work(self, work: asyncio.Task[Any]) -> None:
        self.async_work = work
        if self.is_interrupted:
            self.interrupt()

    def stopped(self) -> StepStopped:
        return StepStopped(f"the handler has cancelled step '{self.name}'")

    def never_retries(self, error: object) -> bool:
        return isinstance(error, (StepStopped, *self.do_not_retry)) and not isinstance(error, (Cancelled, WrongVersion))

    def has_permanent_failure(self) -> bool:
        error = self.failure and self.failure.error
        return isinstance(error, PermanentFailure) or self.never_retries(error) or (
            self.is_final and error is not None and not isinstance(error, (Cancelled, WrongVersion)))

    def retry_timer(self, later: int = 0) -> str:
        return _EntryKind.RETRY.numbered(self.name, self.retried + later)

    def lost_timer(self, later: int = 0) -> str:
        return _EntryKind.LOST.numbered(self.name, self.lost + later)

    def unseen_entry(self, later: int = 0) -> str:
        return _EntryKind.UNSEEN.numbered(self.name, self.unseen + later)


def _has_mere_check(hint: Any) -> bool:
    """Returns whether a type has a class like Pydantic's AwareDatetime, which only checks values of another class."""
    if getattr(hint, "__module__", "").startswith("pydantic.") and getattr(hint, "__bases__", ()) == (object,):
        return hasattr(hint, "__get_pydantic_core_schema__") and not _is_model(hint)
    return type(hint) is not type and any(map(_has_mere_check, typing.get_args(hint)))


def _result_hint(work: Callable[..., Any], is_trusted: bool) -> Any:
    """Returns the type of a step's result. An annotation that is not trusted counts only beyond plain JSON."""
    try:
        function = _function_in(work)
        hint = function if isinstance(function, type) else _hint_of(function, "return")
    except (TypeError, NameError):
        return Any
    if hint is Any or hint is None:
        return Any
    if is_trusted and _has_mere_check(hint):
        return _ANY_CLASS
    if is_trusted and type(hint) is type:
        return hint
    origin = typing.get_origin(hint)
    if origin is concurrent.futures.Future or hasattr(origin, "__await__"):
        hint = (Any, *typing.get_args(hint))[-1]
    return hint if (is_trusted and not isinstance(hint, typing.TypeVar)) or _is_beyond_json(hint) else Any


class _Try:
    """One call of a step's work. The code inside it finds it in _current_try."""

    LONG_BLOCK = 0.1  # the seconds in interceptors after which the mesh is asked whether the run still holds the task

    def __init__(self, step: _Step) -> None:
        self.step = step
        self.number = 1 + step.retried + step.dropped
        step.began_at = step._flow.run.clock()
        self.is_over = False
        self.is_in_work = False  # also after its time-out
        self.jobs: _Jobs = set()  # of its async work in executors
        self.was_stopped = False  # whether it has ended early while such jobs were open
        self.lock = threading.Lock()  # keeps a chunk or a checkpoint from following the outcome
        self.has_timed_out = False  # whether async work was cancelled for that reason
        self.rest: tuple[Awaitable[Any], contextvars.Context] | None = None  # that plain work has left to the loop
        self._deadline: _Deadline | None = None  # by the run's clock
        self._loop_deadline: _Deadline | None = None  # by the real one, also in a kit
        if step.timeout or step.heartbeat_timeout:
            self._deadline = _Deadline(step.timeout, step.heartbeat_timeout, step._flow.run.clock)
            self._loop_deadline = _Deadline(step.timeout, step.heartbeat_timeout, time.monotonic)
        self._variables: _StepVariables | None = None
        self._around: _Around | None = None  # while the interceptors are open
        self._context: contextvars.Context | None = None  # of plain work, and so of its interceptors

    def call(self) -> Any:
        if not self._deadline:
            return self._call_in_context()
        outcome = self.step._flow.run.within(self._deadline.left, self._call_in_context)
        if outcome and not self.has_timed_out:
            return outcome.get()
        raise self.time_out()

    @property
    def is_working(self) -> bool:
        return self.is_in_work or bool(self.jobs)

    def beat(self) -> None:
        if self._deadline and self._loop_deadline:
            self._deadline.beat()
            self._loop_deadline.beat()

    def timed(self, on_time_out: Callable[[], None]) -> ContextManager[None]:
        """Returns the block in which the caller's event loop watches the time-outs."""
        return self._loop_deadline.watched(on_time_out) if self._loop_deadline else contextlib.nullcontext()

    def time_out(self) -> Exception:
        """Ends the try, and returns its failure."""
        with self.lock:
            self.is_over = self.has_timed_out = True
        return self._timeout_error()

    def _timeout_error(self) -> Exception:
        why = f"step '{self.step.name}' {self._deadline and self._deadline.describe()}"
        if self.step.is_at_most_once:
            return OutcomeUnknown(f"{why}; check whether it has had its effect")
        return TimeoutError(why)

    def _call_in_context(self) -> Any:
        if self.step.context is None:
            self._variables = _StepVariables() if self.step.guards_variables else None
            return self._variables.run(self._call) if self._variables else self._call()
        self._context = self.step.context.copy()
        try:
            return self._context.run(self._call)
        finally:
            if not self.rest:
                self._context = None

    def _call(self) -> Any:
        step, before = self.step, _current_try.set(self)
        self.is_in_work = True
        try:
            self._open_interceptors()
            returned = self._variables.watch(self._work) if self._variables else self._work()
            if inspect.iscoroutine(returned) and (self._deadline or not (step.may_use_loop or step.is_shielded)):
                returned = self._unless_over(returned)
            if self._deadline and inspect.isawaitable(returned):
                returned = self._until_deadline(returned)
            elif step.may_use_loop and inspect.isawaitable(returned):
                self.rest = returned, contextvars.copy_context()
                return None
            result = _value_of(returned, step._flow.run, not step.is_shielded, step.note_async_work)
            self.close_interceptors(None)
            return result
        except BaseException as error:
            self.close_interceptors(error)
            raise
        finally:
            _current_try.reset(before)
            with self.lock:
                self.is_over, self.is_in_work = not self.rest, False

    def _work(self) -> Any:
        step = self.step
        return step.loose.call(step.work) if step.loose else step._flow.run.call_work(step.work)

    async def _unless_over(self, work: Coroutine[Any, Any, Any]) -> Any:
        """Checks again, because a busy event loop may come to the work much later."""
        with contextlib.closing(work):
            self._check_may_begin()
            return await work

    def _check_may_begin(self) -> None:
        run = self.step._flow.run
        if run.is_over():
            raise _Left()
        if self.step.is_interrupted or self.step.has_grace:
            raise _GivenUp()
        if self.has_timed_out or (self._deadline and self._deadline.left() <= 0):
            raise self._timeout_error()

    async def call_on_loop(self) -> Any:
        self.is_in_work = True
        _watch_executors(self.step._flow.run)
        try:
            if not self.rest:
                self._open_interceptors()
            result = await _awaited_value_of(self.rest[0] if self.rest else self.step.work())
            self.close_interceptors(None)
            return result
        except BaseException as error:
            self.close_interceptors(error)
            raise
        finally:
            with self.lock:
                self.is_over, self.is_in_work = True, False

    def _open_interceptors(self) -> None:
        """Raises unless the work may still begin, because an interceptor may block for long."""
        if self.step.around:
            run = self.step._flow.run
            self._around, began = self.step.around(), run.clock()
            self._around.__enter__()
            if run.clock() - began > self.LONG_BLOCK and not run.is_over():
                run.confirm()
            if self.step.is_given_up:
                raise _GivenUp()
        self._check_may_begin()

    def close_interceptors(self, error: BaseException | None) -> None:
        """Ends the interceptors in the context of their start, also if the work has moved to the event loop."""
        around, self._around = self._around, None
        if around:
            error = self._timeout_error() if self.has_timed_out else error
            if self.rest and self._context is not None:
                self._context.run(around.close, error)
            else:
                around.close(error)

    async def _until_deadline(self, work: Awaitable[Any]) -> Any:
        """Cancels async work when the time is over."""
        task = asyncio.ensure_future(work)

        def cancel() -> None:
            self.has_timed_out = task.cancel()

        with self.timed(cancel):
            return await task


_current_try: contextvars.ContextVar[_Try | None] = contextvars.ContextVar("mesh_try", default=None)


def _jobs_of_try() -> _Jobs | None:
    current = _current_try.get()
    return current.jobs if current and current.is_in_work and current.step._flow.run.mode.is_exact else None


def _watch_executors(run: _Run) -> None:
    if run.mode.is_exact:
        _WatchedExecutors.install(run.loop_of_steps(), _jobs_of_try)


def _value_of(returned: Any, run: _Run, is_cancellable: bool = True,
              on_start: Callable[[asyncio.Task[Any]], object] = bool) -> Any:
    """Returns what a handler or the work of a step has returned, or the value of that future or coroutine."""
    if type(returned) in _BUILT_IN_VALUES:
        return returned
    if isinstance(returned, concurrent.futures.Future):
        return _value_of(returned.result(), run, is_cancellable, on_start)
    if inspect.isawaitable(returned):
        _watch_executors(run)
        return _value_of(run.await_on_loop(returned, is_cancellable, on_start), run, is_cancellable, on_start)
    return returned


async def _awaited_value_of(returned: Any) -> Any:
    """Is _value_of() for a caller on the event loop."""
    while type(returned) not in _BUILT_IN_VALUES and (
            inspect.isawaitable(returned) or isinstance(returned, concurrent.futures.Future)):
        if not inspect.isawaitable(returned):
            returned = asyncio.wrap_future(_add_job(_jobs_of_try(), returned))
        returned = await returned
    return returned
