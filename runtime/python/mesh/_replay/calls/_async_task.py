"""The calls of an async handler."""

from __future__ import annotations

import functools
from datetime import datetime
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Generator, Generic, Iterable, NoReturn, cast, overload
from uuid import UUID

from ..._codec._classes import _UNSET
from ..._codec._kinds import Kind, P, R, Signal
from ..._core._background import _running_loop
from ..._core._errors import _flat_name
from ..._core._values import Seconds, T
from ..._core._waiting import _uncut
from ..._http._large import _reference_in
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._names import _CallId
from ..flow._pending import Pending, Step, _published
from ..flow._signals import _Signal
from ._awaiting import AsyncPending, _AsyncDriver
from ._base_task import _BaseTask
from ._checkpoints import _Checkpoints
from ._child_handles import Child, _ChildHandle
from ._children import _child_id
from ._chunks import _sparing
from ._continuation import _continue_as_new
from ._endings import _Endings
from ._joins import _all_results
from ._listening import Listening, _listen, _until
from ._other_tasks import _OtherTask
from ._replies import Request, _PendingRequest
from ._step_calls import _Later, _StepOptions
from ._task import Task
from ._timers import _next_sleep, _sleep, _start_timer
from ._votes import Verdict

if TYPE_CHECKING:
    from typing_extensions import ParamSpec, TypeVarTuple, Unpack

    _AsyncArguments = ParamSpec("_AsyncArguments")
    _AsyncPositional = TypeVarTuple("_AsyncPositional")


class AsyncRequest(Generic[T]):
    """A request of Client.ask(), with its `value` and the `headers` of its sender."""

    __module__ = _flat_name(__name__)

    def __init__(self, task: AsyncTask, request: Request) -> None:
        self.value: T = request.value
        self._task = task
        self._request = request

    @property
    def headers(self) -> dict[str, str]:
        return self._request.headers

    def reply(self, value: Any = None) -> AsyncPending[None]:
        """Sends the one reply, of at most 256 KiB. Await it outside steps, and before continue_as_new()."""
        return self._task._later(f"the reply to '{self._request._signal}'", lambda: self._request._send(value))

    def reject(self, reason: str) -> AsyncPending[None]:
        """Answers in place of reply(), so that the sender gets mesh.Rejected. Await this call."""
        return self._task._later(f"the rejection of '{self._request._signal}'", lambda: self._request._reject(reason))


class _AsyncStep(AsyncPending[T]):
    """A step of an async handler. Await it for its result."""

    __module__ = _flat_name(__name__)

    def __init__(self, task: AsyncTask, step: Step[T]) -> None:
        super().__init__(task._driver, f"'{step._entry()}'", None)
        self._task = task
        self._pending = self._step = step

    def cancel(self) -> AsyncPending[None]:
        """Stops the step like Step.cancel(). Await this call, which does not wait for the end of the try."""
        return self._task._later(f"the cancel of {self._what}", lambda: self._step._flow.cancel_step(self._step))


class _AsyncChild(AsyncPending[T]):
    """A child as its async parent sees it. Await it for its result. See Child."""

    __module__ = _flat_name(__name__)

    def __init__(self, task: AsyncTask, child: Child[T]) -> None:
        super().__init__(task._driver, f"'{child._entry()}'", None)
        self._task = task
        self._pending = self._child = cast("_ChildHandle[T]", child)

    def id(self) -> AsyncPending[str]:
        """Returns the id of the child's task."""
        return self._task._later(f"the id of {self._what}", lambda: self._task._flow.id_of_child(self._child._name))

    def signal(self, name: Signal[Any] | str, value: Any = None) -> AsyncPending[None]:
        """Queues a signal for the child, once and in order. Await this call."""
        return self._task._later(f"the signal for {self._what}", lambda: self._child._signal(name, value))

    def cancel(self) -> AsyncPending[None]:
        """Cancels the child. Await this call, which does not wait for the end of the child."""
        return self._task._later(f"the cancel of {self._what}", self._child._cancel)


if TYPE_CHECKING:
    AsyncStep = AsyncPending
    AsyncChild = AsyncPending
else:
    AsyncStep = _published(_AsyncStep, "AsyncStep")
    AsyncChild = _published(_AsyncChild, "AsyncChild")


class _Rest:
    """The sending that a call leaves to its await, if there is any."""

    def __init__(self, flow: _Flow | None = None) -> None:
        self._flow = flow

    def __await__(self) -> Generator[Any, None, None]:
        if flow := self._flow:
            sending = flow.history.unsent.send_ahead_or_leave()
            if flow.run.is_on_handler_loop():
                sending = flow.host.perform(sending)
            with _sparing(flow):
                yield from (_uncut(sending) if flow.run.may_suspend() else sending).__await__()


class _BegunRequest:
    """A request that is under way on the worker's loop, and that a handler with its own loop may await."""

    def __init__(self, flow: _Flow, request: Awaitable[None]) -> None:
        self._flow = flow
        self._request = request

    def __await__(self) -> Generator[Any, None, None]:
        return self._flow.host.perform(self._request).__await__()


class AsyncTask(_BaseTask):
    """A task as its async handler sees it. The calls and the rules are those of Task.

        @worker.handle(mesh.Kind.workflow("trip", str, list[str]))
        async def trip(task: mesh.AsyncTask, city: str) -> list[str]:
            room, seat = await asyncio.gather(task.step("room", lambda: book_room(city, task.idempotency_key())),
                                              task.step("seat", lambda: book_seat(city, task.idempotency_key())))
            await task.signal("approved")
            return [room, seat]

    The handler's own asyncio tasks may make calls, too, and every run ends their waits in the same order. A time-out
    of asyncio around a call becomes a timer of the task. An exact kind's handler has an event loop of its own, whose
    timers are all durable, and which refuses I/O. In other kinds, the handler's asyncio.gather() over calls alone ends
    when all have ended.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, flow: _Flow, endings: _Endings, checkpoints: _Checkpoints, driver: _AsyncDriver) -> None:
        super().__init__(flow, endings, checkpoints)
        self._driver = driver
        self._plain = Task(flow, endings, checkpoints)
        flow.wrap_request = functools.partial(AsyncRequest, self)

    async def _load_payload(self, is_needed: bool) -> None:
        """Downloads a large payload beside the event loop. is_needed: whether the handler takes it as an argument"""
        run = self._flow.run
        if _reference_in(run.payload):
            await run.aside(lambda: self.payload if is_needed else self.raw_payload)
        elif is_needed and self._read_payload():
            await self._flow.history.unsent.send_ahead()

    def _begun(self, pending: Pending[Any]) -> AsyncPending[Any]:
        call: AsyncPending[Any] = AsyncPending(self._driver, f"'{pending._entry()}'", None)
        call._pending = pending
        return call

    def _later(self, what: str, get: Callable[[], Awaitable[Any]],
               start: Callable[[], Pending[Any]] | None = None) -> AsyncPending[Any]:
        with self._flow.call():
            call = AsyncPending(self._driver, what, get, start)
            self._driver.unawaited[call] = None
            return call

    def progress(self, note: str) -> Awaitable[None]:
        """Shows a note with the task. Steps may call this, too; plain work does so without await."""
        if (run := self._flow.run).is_on_handler_loop() and run.loop:
            return _BegunRequest(self._flow, run.loop.run_in_executor(None, self._plain.progress, note))
        if loop := _running_loop():
            return loop.run_in_executor(None, self._plain.progress, note)
        self._plain.progress(note)
        return _Rest()

    def refuse(self, why: str) -> NoReturn:
        """Fails the task like Task.refuse()."""
        raise self._driver.fail_for_good(why)

    def emit(self, chunk: str | bytes) -> Awaitable[None]:
        """Adds a chunk like Task.emit(). The await lasts while too much is unsent; plain work needs none."""
        self._plain.emit(chunk)
        return _Rest(self._flow if self._flow.history.unsent.is_half_full() else None)

    def save_checkpoint(self, value: Any) -> Awaitable[None]:
        """Stores a checkpoint like Task.save_checkpoint(). Async work awaits this; plain work needs no await."""
        if not _running_loop():
            self._plain.save_checkpoint(value)
            return _Rest()
        self._checkpoints.save(value)
        return _Rest(self._flow)

    @overload
    def step(self, name: str, work: Callable[[Unpack[_AsyncPositional]], _Later[T]],
             *args: Unpack[_AsyncPositional], **options: Unpack[_StepOptions]) -> AsyncStep[T]: ...

    @overload
    def step(self, name: str, work: Callable[_AsyncArguments, _Later[T]], /, *args: _AsyncArguments.args,
             **keywords: _AsyncArguments.kwargs) -> AsyncStep[T]: ...

    @overload
    def step(self, name: str, work: Callable[[Unpack[_AsyncPositional]], T],
             *args: Unpack[_AsyncPositional], **options: Unpack[_StepOptions]) -> AsyncStep[T]: ...

    @overload
    def step(self, name: str, work: Callable[_AsyncArguments, T], /, *args: _AsyncArguments.args,
             **keywords: _AsyncArguments.kwargs) -> AsyncStep[T]: ...

    def step(self, name: str, work: Callable[..., Any], *args: Any,  # type: ignore[misc]
             **options: Any) -> AsyncStep[Any]:
        """Starts a step, which runs from the handler's next wait on, or at its end. See Task.step().

        Async work runs on the event loop, and is cancelled when the run is lost. Plain work runs on a thread.
        """
        return _AsyncStep(self, self._plain.start(name, work, *args, **options))

    start = step

    def now(self) -> AsyncPending[datetime]:
        """Returns the time in UTC, as a step."""
        return self._begun(self._plain._start_now())

    def uuid(self) -> AsyncPending[UUID]:
        """Returns a random UUID, as a step."""
        return self._begun(self._plain._start_uuid())

    def random(self) -> AsyncPending[float]:
        """Returns a random number from 0 up to, but without, 1, as a step."""
        return self._begun(self._plain._start_random())

    @overload
    def child(self, name: str, kind: Kind[P, R], payload: P = ..., **fields: Any) -> AsyncChild[R]: ...

    @overload
    def child(self, name: str, kind: str, payload: Any = None, **fields: Any) -> AsyncChild[Any]: ...

    def child(self, name: str, kind: Any, payload: Any = None, **fields: Any) -> AsyncChild[Any]:
        """Starts the task ID:name, whether it is awaited or not. See Task.child()."""
        return _AsyncChild(self, self._plain.child(name, kind, payload, **fields))

    @overload
    def winner(self, kind: Kind[Any, R], task_id: str) -> AsyncPending[R]: ...

    @overload
    def winner(self, kind: str, task_id: str) -> AsyncPending[Any]: ...

    def winner(self, kind: Any, task_id: str) -> AsyncPending[Any]:
        """Waits for the task that has superseded a child. See Task.winner()."""
        return self._begun(self._plain._start_winner(kind, task_id))

    def vote(self, name: str, question: str, voters: Iterable[str], *, needed: int,
             within: Seconds, id: _CallId = _UNSET) -> AsyncChild[Verdict]:
        """Starts a vote, which ends when `needed` voters approve, too many reject, or the time is over."""
        return _AsyncChild(self, self._plain.start_vote(name, question, voters, needed=needed, within=within, id=id))

    start_vote = vote

    def child_id(self, name: str, *, id: _CallId = _UNSET) -> AsyncPending[str]:
        """Returns the id of a child that was started."""
        return self._later(f"the id of child '{name}'", lambda: _child_id(self._flow, name, id))

    def sleep(self, span: Seconds) -> AsyncPending[None]:
        """Waits without a slot, which asyncio.sleep() does only in an exact kind. Sleeps are known by their order."""
        def start() -> Pending[None]:
            with self._flow.call() as flow:
                return _start_timer(flow, _next_sleep(flow, span), span)

        return self._later("a sleep", lambda: _sleep(self._flow, span), start)

    def timer(self, name: str, span: Seconds, *, id: _CallId = _UNSET) -> AsyncPending[None]:
        """Starts a timer, for example as a time-out in first()."""
        return self._begun(self._plain.timer(name, span, id=id))

    @overload
    def signal(self, name: Signal[T], timeout: Seconds | None = None) -> AsyncPending[T]: ...

    @overload
    def signal(self, name: str, timeout: Seconds | None = None) -> AsyncPending[Any]: ...

    def signal(self, name: Any, timeout: Seconds | None = None) -> AsyncPending[Any]:
        """Waits for the next signal of a name. After a TimeoutError, a late one is left for later."""
        return self._later(f"the signal {name!r}", lambda: self._plain._take(_Signal, name, timeout),
                           (lambda: self._plain.next_signal(name)) if timeout is None else None)

    def next_signal(self, name: Signal[Any] | str) -> AsyncPending[Any]:
        """Returns the next signal of a name. It is taken only by an await, or by coming first."""
        return self._begun(self._plain.next_signal(name))

    @overload
    def request(self, name: Signal[T], timeout: Seconds | None = None) -> AsyncPending[AsyncRequest[T]]: ...

    @overload
    def request(self, name: str, timeout: Seconds | None = None) -> AsyncPending[AsyncRequest[Any]]: ...

    def request(self, name: Any, timeout: Seconds | None = None) -> AsyncPending[AsyncRequest[Any]]:
        """Waits like signal() for the next request of a name, which the handler then replies to."""
        return self._later(f"the request {name!r}", lambda: self._plain._take(_PendingRequest, name, timeout),
                           (lambda: self._plain.next_request(name)) if timeout is None else None)

    def next_request(self, name: Signal[Any] | str) -> AsyncPending[AsyncRequest[Any]]:
        """Returns the next request of a name, like next_signal()."""
        return self._begun(self._plain.next_request(name))

    def listen_for_requests(self, name: Signal[T] | str, listener: Callable[[AsyncRequest[T]], object]) -> Listening:
        """Is listen() for a function that gets each AsyncRequest, and replies to it or rejects it."""
        return _listen(self._flow, _PendingRequest, name, listener)

    def until(self, condition: Callable[[], object], timeout: Seconds | None = None) -> AsyncPending[bool]:
        """Waits until listeners or other branches have made a condition true. Returns False after the time-out."""
        return self._later("until()", lambda: _until(self._flow, condition, timeout))

    def signal_task(self, name: str, task_id: str, signal: Signal[Any] | str, value: Any = None, *,
                    id: _CallId = _UNSET) -> AsyncPending[bool]:
        """Sends another task a signal, once, as the step `name`. Returns False if no such task is open."""
        return self._begun(_OtherTask(self, name, id, task_id).signal(signal, value))

    def cancel_task(self, name: str, task_id: str, *, id: _CallId = _UNSET) -> AsyncPending[bool]:
        """Cancels another task, as the step `name`, and does not wait for its end. Returns False unless it is open."""
        return self._begun(_OtherTask(self, name, id, task_id).cancel())

    def signal_or_start(self, /, name: str, task_id: str, signal: Signal[Any] | str, value: Any = None, *,
                        kind: Kind[Any, Any] | str, payload: Any = None, id: _CallId = _UNSET,
                        **fields: Any) -> AsyncPending[bool]:
        """Does Client.signal_or_start() once, as the step `name`. Returns True."""
        return self._begun(_OtherTask(self, name, id, task_id).signal_or_start(signal, value, kind, payload, fields))

    def result_of(self, task_id: str, *, type: Any = Any) -> AsyncPending[Any]:
        """Returns the result of a task in `after` or `afterAny`, or raises NotCompleted."""
        return self._later(f"the result of task '{task_id}'", lambda: self._plain._result_of(task_id, type))

    def all(self, pending: Iterable[AsyncPending[T]]) -> AsyncPending[list[T]]:
        """Waits until all have ended. Returns their results, or raises the first failure listed."""
        listed = self._listed(pending)

        async def get() -> Any:
            started = [it._started() for it in listed]
            if self._driver.has_certain_order() or not started:
                return (await self._plain._all(started)).get()
            self._flow.check_own(started)  # a branch has no certain number for its call
            return (await _all_results(self._flow, _EntryKind.ALL.entry(started[0]._entry()), started)).get()

        return self._later("all()", get)

    def first(self, name: str, pending: Iterable[AsyncPending[Any]]) -> AsyncPending[AsyncPending[Any]]:
        """Waits until one of up to 100 has ended in any way, and returns it. Await that one for its outcome."""
        listed = self._listed(pending)

        async def get() -> AsyncPending[Any]:
            started = [it._started() for it in listed]
            return listed[started.index(await self._plain._first(name, started))]

        return self._later(f"'{_EntryKind.FIRST.prefix}{name}'", get)

    def give_up(self, pending: AsyncPending[Any]) -> None:
        """Keeps a step from starting or being retried until it is awaited again. See Task.give_up()."""
        self._plain.give_up(self._listed([pending])[0]._started())

    def unwind(self) -> AsyncPending[None]:
        """Stops and undoes the steps and children of all branches so far. See Task.unwind()."""
        return self._later("unwind()", self._endings.unwind)

    def drop_undos(self, pending: AsyncPending[Any] = _UNSET) -> None:
        """Drops all undos so far, or that of one step or child. It needs no await. See Task.drop_undos()."""
        begun = pending._pending if isinstance(pending, AsyncPending) else None
        self._plain.drop_undos(begun or cast("Pending[Any]", pending))

    def _listed(self, pending: Iterable[AsyncPending[T]]) -> list[AsyncPending[T]]:
        listed = list(pending)
        for call in listed:
            if not isinstance(call, AsyncPending):
                raise self._driver.refuse(f"the handler waits for {call!r:.120}, which is no call of its task;"
                                          " make it the work of a step")
            self._driver.unawaited.pop(call, None)
        return listed

    def continue_as_new(self, payload: Any = None) -> AsyncPending[NoReturn]:
        """Starts the task afresh under its id. The state and the signals not yet taken stay."""
        async def leave() -> NoReturn:
            self._driver.raise_failure_of_branch()
            raise await _continue_as_new(self._flow, self._endings, payload)

        return self._later("continue_as_new()", leave)
