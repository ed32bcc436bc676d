"""The calls of a handler."""

from __future__ import annotations

import concurrent.futures
import random
from datetime import datetime
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Iterable, NoReturn, Union, overload
from uuid import UUID, uuid4

from ..._codec._classes import _UNSET
from ..._codec._kinds import _WINNER_KIND, Kind, P, R, Signal
from ..._core._errors import _flat_name
from ..._core._modes import _finish
from ..._core._values import Seconds, T
from ..._core._waiting import _Outcome
from ..._http._streams import _MAX_CHUNK_BYTES
from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _Feature
from ..flow._names import _CallId
from ..flow._pending import Pending, Step
from ..flow._scopes import _id_or_inherited
from ..flow._signals import _Signal
from ..flow._tries import _Step
from ..flow._turns import _MAX_AWAITED
from ..host._run_mode import _RunMode
from ._base_task import _BaseTask
from ._child_handles import Child, _ChildHandle
from ._children import _child_id, _start_child
from ._chunks import _emit_chunk, _sparing
from ._continuation import _continue_as_new
from ._joins import _all_results, _first_of
from ._listening import Listening, _listen, _next_signal, _until
from ._other_tasks import _OtherTask
from ._replies import Request, _PendingRequest
from ._step_calls import _Later, _start_step, _StepOptions
from ._timers import _comes_in_time, _sleep, _start_timer
from ._undos import _drop_undos, _Undo
from ._votes import _VOTE_KIND, Verdict, _PendingVote, _vote_payload

if TYPE_CHECKING:
    from typing_extensions import ParamSpec, TypeVarTuple, Unpack

    # A type checker knows either the keyword arguments of the work, or the options of its step.
    _WorkArguments = ParamSpec("_WorkArguments")
    _Positional = TypeVarTuple("_Positional")

Handler = Callable[["Task"], Any]
Work = Callable[..., Union["concurrent.futures.Future[T]", Coroutine[Any, Any, T], T]]


class Task(_BaseTask):
    """A task of a Kind.workflow() as its handler sees it.

        @worker.handle(mesh.Kind.workflow("order", int, str))
        def order(task: mesh.Task, cents: int) -> str:
            receipt = task.step("charge", lambda: charge(cents, key=task.idempotency_key()))
            task.sleep("1d")
            return receipt

    After a failure or a wait, the handler runs again from its top, perhaps at another worker, and
    its calls return what they have returned before. So everything with a side effect, a clock or
    chance belongs in a step. Each step, child and timer needs a name of its own. Only the handler's
    thread may use these methods, and never inside a step. A wait ends the run with a BaseException,
    which the handler must let pass. Any step or wait may raise Cancelled.
    """

    __module__ = _flat_name(__name__)

    def progress(self, note: str) -> None:
        """Shows a note with the task. Steps may call this, too."""
        self._flow.run.renew(note)

    def refuse(self, why: str) -> NoReturn:
        """Ends the run at once, and fails the task for good. No code can catch that. Steps may call this, too."""
        raise self._flow.run.fail_for_good(why)

    def emit(self, chunk: str | bytes) -> None:
        """Adds up to 64 KiB to the stream that Client.stream() reads. Blocks while too much is unsent.

        Call it inside a step; if that step runs again, a reset withdraws its text since the last checkpoint.
        If the handler goes on without the step's result, all of it is withdrawn. Outside steps, each run emits again.
        """
        if not isinstance(chunk, (str, bytes)):
            raise TypeError(f"the chunk is a {type(chunk).__name__}; emit text or bytes")
        data = chunk.encode() if isinstance(chunk, str) else chunk
        if len(data) > _MAX_CHUNK_BYTES:
            raise self._flow.run.refuse(f"a chunk has {len(data)} bytes, more than {_MAX_CHUNK_BYTES}; split it")
        if data:
            _emit_chunk(self._flow, data)

    def save_checkpoint(self, value: Any) -> None:
        """Stores how far the calling step has come, for checkpoint() in its next try. Returns when a majority has it.

        The checkpoints of a task's open steps may have 32 KiB together.
        """
        self._checkpoints.save(value)
        with _sparing(self._flow):
            self._flow.run.block(self._flow.history.unsent.send_ahead_or_leave())

    @overload
    def step(self, name: str, work: Callable[[Unpack[_Positional]], _Later[T]], *args: Unpack[_Positional],
             **options: Unpack[_StepOptions]) -> T: ...

    @overload
    def step(self, name: str, work: Callable[_WorkArguments, _Later[T]], /, *args: _WorkArguments.args,
             **keywords: _WorkArguments.kwargs) -> T: ...

    @overload
    def step(self, name: str, work: Callable[[Unpack[_Positional]], T], *args: Unpack[_Positional],
             **options: Unpack[_StepOptions]) -> T: ...

    @overload
    def step(self, name: str, work: Callable[_WorkArguments, T], /, *args: _WorkArguments.args,
             **keywords: _WorkArguments.kwargs) -> T: ...

    def step(self, name: str, work: Callable[..., Any], *args: Any, retries: int | None = None,  # type: ignore[misc]
             backoff: tuple[Seconds, Seconds] | None = None, returns: Any = _UNSET, timeout: Seconds | None = None,
             final_failure: bool = False, at_most_once: bool = False, **keywords: Any) -> Any:
        """Returns a copy of work(*args, **keywords). A step that has finished does not run again.

        work: may return a concurrent.futures.Future or a coroutine, which the step waits for
        id: in an exact kind, tells the steps of one name apart: a text, an integer or a UUID. Other kinds pass it to
            work that takes it, and else ignore it
        retries: how often the work is repeated after a failure, without using the task's retries;
            by default those of a Kind, or else none
        backoff: the pause before the first retry, and the longest one; each retry doubles it. RetryAfter overrides it
        returns: the type of the result; by default the work's annotation, or else plain JSON
        timeout: for each try, which then fails with TimeoutError. Async work is cancelled; a thread goes on
        heartbeat_timeout: the same for the time between two calls of heartbeat(), save_checkpoint() or emit()
        do_not_retry: classes of exceptions that count as permanent, besides those of the Kind
        final_failure: whether no retry of the task runs the failed step again; it has no retries by default
        at_most_once: whether the work never starts twice; after a crash, the step fails with OutcomeUnknown
        repeatable: in an exact kind, whether the work is harmless to repeat, like a read. Such steps follow each other
            without a commit, so a crash may repeat up to 32 of them, with other results
        undo: in an exact kind, handler code that gets a mesh.Undone, and takes the effect back with steps of its own.
            It runs after a cancel, a failure for good or unwind(), and after a return without this step's result
        """
        with self._flow.call() as flow:
            step = _start_step(flow, name, work, args, keywords, _StepOptions(
                retries=retries, backoff=backoff, returns=returns, timeout=timeout, final_failure=final_failure,
                at_most_once=at_most_once))
        step.context, step.blocks_handler = None, True
        return step.get()

    @overload
    def start(self, name: str, work: Callable[[Unpack[_Positional]], _Later[T]], *args: Unpack[_Positional],
              **options: Unpack[_StepOptions]) -> Step[T]: ...

    @overload
    def start(self, name: str, work: Callable[_WorkArguments, _Later[T]], /, *args: _WorkArguments.args,
              **keywords: _WorkArguments.kwargs) -> Step[T]: ...

    @overload
    def start(self, name: str, work: Callable[[Unpack[_Positional]], T], *args: Unpack[_Positional],
              **options: Unpack[_StepOptions]) -> Step[T]: ...

    @overload
    def start(self, name: str, work: Callable[_WorkArguments, T], /, *args: _WorkArguments.args,
              **keywords: _WorkArguments.kwargs) -> Step[T]: ...

    def start(self, name: str, work: Callable[..., Any], *args: Any, retries: int | None = None,  # type: ignore[misc]
              backoff: tuple[Seconds, Seconds] | None = None, returns: Any = _UNSET, timeout: Seconds | None = None,
              final_failure: bool = False, at_most_once: bool = False, **keywords: Any) -> Step[Any]:
        """Starts a step, which runs beside others from the handler's next wait on."""
        with self._flow.call() as flow:
            return _start_step(flow, name, work, args, keywords, _StepOptions(
                retries=retries, backoff=backoff, returns=returns, timeout=timeout, final_failure=final_failure,
                at_most_once=at_most_once))

    def now(self) -> datetime:
        """Returns the time in UTC, as a step. Such steps are known by their order, like those of uuid and random."""
        return self._start_now().get()

    def uuid(self) -> UUID:
        """Returns a random UUID, as a step."""
        return self._start_uuid().get()

    def random(self) -> float:
        """Returns a random number from 0 up to, but without, 1, as a step."""
        return self._start_random().get()

    def _start_now(self) -> Pending[datetime]:
        return self._start_own("mesh.now", self._flow.run.now, datetime)

    def _start_uuid(self) -> Pending[UUID]:
        return self._start_own("mesh.uuid", uuid4, UUID)

    def _start_random(self) -> Pending[float]:
        return self._start_own("mesh.random", random.SystemRandom().random, float)

    def _start_own(self, series: str, work: Callable[[], T], hint: type[T]) -> Pending[T]:
        with self._flow.call() as flow:
            step = _start_step(flow, flow.names.next_step(series), work, (), {}, _StepOptions(returns=hint), True)
        step.around = None
        return step

    @overload
    def child(self, name: str, kind: Kind[P, R], payload: P = ..., **fields: Any) -> Child[R]: ...

    @overload
    def child(self, name: str, kind: str, payload: Any = None, **fields: Any) -> Child[Any]: ...

    def child(self, name: str, kind: Kind[Any, Any] | str, payload: Any = None, *, detached: bool = False,
              id: _CallId = _UNSET, undo: _Undo | None = None, task_id: str | None = None,
              **fields: Any) -> Child[Any]:
        """Starts the task ID:name, which is cancelled with this one unless it is detached.

        The fields are those of Client.submit(). get() raises NotCompleted if there is no result.
        For a child with a key, ID:name is a proxy that ends as the real task does.
        id: in an exact kind, tells the children of one name apart; the task is then ID:name~id
        undo: like that of a step, but it runs only if the child has completed
        task_id: in an exact kind, the whole id of the task. If another task has it, the child fails without running
        """
        with self._flow.call() as flow:
            if isinstance(name, Kind):
                raise flow.run.refuse(f"a child has {name!r} as its name; write task.child(name, kind, payload), and"
                                      " wait for its result with get() or await")
            return _start_child(flow, name, kind, payload, detached, fields, _id_or_inherited(id), undo,
                                task_id=task_id)

    @overload
    def winner(self, kind: Kind[Any, R], task_id: str) -> R: ...

    @overload
    def winner(self, kind: str, task_id: str) -> Any: ...

    def winner(self, kind: Kind[Any, Any] | str, task_id: str) -> Any:
        """Waits without a slot for the task that has superseded a child, or for the one that runs in the end.

        Returns the result of that task, or fails as it does. task_id: the superseded_by of the child's NotCompleted
        """
        return self._start_winner(kind, task_id).get()

    def _start_winner(self, kind: Kind[Any, Any] | str, task_id: str) -> Pending[Any]:
        self._flow.check_call()
        run = self._flow.run
        if not isinstance(task_id, str) or not task_id:
            raise run.refuse(f"the winner {task_id!r:.120} is no id of a task; pass the exception's superseded_by")
        if not run.has(_Feature.WINNERS):
            raise run.refuse(f"the handler waits for the winner '{task_id}', for which all peers need release 0.5;"
                             " finish the upgrade, and retry this task")
        names = self._flow.names
        name = _WINNER_KIND if run.mode is not _RunMode.UNTYPED else names.next_step(_WINNER_KIND)
        with self._flow.call() as flow:
            return _start_child(flow, name, _WINNER_KIND, task_id, False, {}, names.next_id(_EntryKind.CHILD, name),
                                hint=getattr(kind, "result", Any))

    def vote(self, name: str, question: str, voters: Iterable[str], *, needed: int, within: Seconds,
             id: _CallId = _UNSET) -> Verdict:
        """Waits without a slot until `needed` voters approve, too many reject, or the time is over."""
        return self.start_vote(name, question, voters, needed=needed, within=within, id=id).get()

    def start_vote(self, name: str, question: str, voters: Iterable[str], *, needed: int,
                   within: Seconds, id: _CallId = _UNSET) -> Child[Verdict]:
        """Starts a vote as the child ID:name, which publishes the id of its decision as {"decision": ID}."""
        run = self._flow.run
        run.require(_Feature.NOTES, f"the handler asks for the vote '{name}'")
        try:
            payload = _vote_payload(question, voters, needed, within)
        except (TypeError, ValueError) as error:
            raise run.refuse(f"vote '{name}' is invalid: {error}") from None
        with self._flow.call() as flow:
            return _start_child(flow, name, _VOTE_KIND, payload, False, {}, _id_or_inherited(id), handle=_PendingVote)

    def child_id(self, name: str, *, id: _CallId = _UNSET) -> str:
        """Returns the id of a child that was started. It is ID:name, unless another task has that id."""
        return self._flow.block(_child_id, self._flow, name, id)

    def sleep(self, span: Seconds) -> None:
        """Waits without a thread or a slot. Sleeps are known by their order."""
        self._flow.block(_sleep, self._flow, span)

    def timer(self, name: str, span: Seconds, *, id: _CallId = _UNSET) -> Pending[None]:
        """Starts a timer, for example as a time-out in first()."""
        with self._flow.call() as flow:
            flow.names.note_pause()
            return _start_timer(flow, flow.names.identified(_EntryKind.TIMER, name, _id_or_inherited(id)), span)

    @overload
    def signal(self, name: Signal[T], timeout: Seconds | None = None) -> T: ...

    @overload
    def signal(self, name: str, timeout: Seconds | None = None) -> Any: ...

    def signal(self, name: Signal[Any] | str, timeout: Seconds | None = None) -> Any:
        """Waits for the next signal of a name. After a TimeoutError, a late one is left for later."""
        return self._flow.block(self._take, _Signal, name, timeout)

    def _next(self, kind: type[_Signal], name: Signal[Any] | str) -> _Signal:
        self._flow.names.note_pause()
        signal = _next_signal(self._flow, kind, name)
        signal._ask()
        return signal

    async def _take(self, kind: type[_Signal], name: Signal[Any] | str, timeout: Seconds | None) -> Any:
        flow, pending = self._flow, self._next(kind, name)
        if timeout is not None and not await _comes_in_time(flow, pending, timeout):
            raise TimeoutError(f"the signal '{pending._name}' has not come in time")
        return (await flow.get(pending)).get()

    def next_signal(self, name: Signal[Any] | str) -> Pending[Any]:
        """Returns the next signal of a name. It is taken only by get(), or by coming first."""
        with self._flow.call():
            return self._next(_Signal, name)

    def request(self, name: Signal[Any] | str, timeout: Seconds | None = None) -> Request:
        """Waits like signal() for the next request of a name, which the handler then replies to."""
        request: Request = self._flow.block(self._take, _PendingRequest, name, timeout)
        return request

    def next_request(self, name: Signal[Any] | str) -> Pending[Request]:
        """Returns the next request of a name, like next_signal()."""
        with self._flow.call():
            return self._next(_PendingRequest, name)

    def listen_for_requests(self, name: Signal[Any] | str, listener: Callable[[Request], object]) -> Listening:
        """Is listen() for a function that gets each Request, and replies to it or rejects it."""
        return _listen(self._flow, _PendingRequest, name, listener)

    def until(self, condition: Callable[[], object], timeout: Seconds | None = None) -> bool:
        """Waits until the listeners have made a condition true. Returns False if the time is over first."""
        return self._flow.block(_until, self._flow, condition, timeout)

    def signal_task(self, name: str, task_id: str, signal: Signal[Any] | str, value: Any = None, *,
                    id: _CallId = _UNSET) -> bool:
        """Sends another task a signal, once, as the step `name`. Returns False if no such task is open."""
        return _OtherTask(self, name, id, task_id).signal(signal, value).get()

    def cancel_task(self, name: str, task_id: str, *, id: _CallId = _UNSET) -> bool:
        """Cancels another task, as the step `name`, and does not wait for its end. Returns False unless it is open."""
        return _OtherTask(self, name, id, task_id).cancel().get()

    def signal_or_start(self, /, name: str, task_id: str, signal: Signal[Any] | str, value: Any = None, *,
                        kind: Kind[Any, Any] | str, payload: Any = None, id: _CallId = _UNSET, **fields: Any) -> bool:
        """Does Client.signal_or_start() once, as the step `name`. Returns True."""
        return _OtherTask(self, name, id, task_id).signal_or_start(signal, value, kind, payload, fields).get()

    def result_of(self, task_id: str, *, type: Any = Any) -> Any:
        """Returns the result of a task in `after` or `afterAny`, or raises NotCompleted."""
        return self._flow.block(self._result_of, task_id, type)

    async def _result_of(self, task_id: str, hint: Any) -> Any:
        flow, entry = self._flow, _EntryKind.AFTER.entry(task_id)
        if entry not in flow.history and _EntryKind.ENDED.entry(entry) not in flow.history:
            raise flow.run.refuse(f"the handler asks for the result of task '{task_id}', which"
                                  " its task has not waited for; name it in 'after'")
        flow.history.meet(entry)
        return (await flow.get(Pending(flow, entry, hint))).get()

    def all(self, pending: Iterable[Pending[T]]) -> list[T]:
        """Waits until all have ended. Returns their results, or raises the first failure listed."""
        results: list[T] = self._flow.block(self._all, list(pending)).get()  # a generator may start the steps only now
        return results

    async def _all(self, listed: list[Pending[Any]]) -> _Outcome:
        self._flow.check_own(listed)
        return await _all_results(self._flow, self._flow.names.next(_EntryKind.ALL), listed)

    def first(self, name: str, pending: Iterable[Pending[Any]]) -> Pending[Any]:
        """Waits until one of up to 100 has ended in any way, and returns it. The others go on."""
        return self._flow.block(self._first, name, list(pending))

    async def _first(self, name: str, listed: list[Pending[Any]]) -> Pending[Any]:
        flow = self._flow
        flow.check_own(listed)
        if not 1 <= len(listed) <= _MAX_AWAITED:
            raise flow.run.refuse(f"'{name}' waits for the first of {len(listed)}; give it 1 to {_MAX_AWAITED}")
        entry = flow.names.identified(_EntryKind.FIRST, name, flow.names.next_id(_EntryKind.FIRST, name))
        return await _first_of(flow, entry, listed)

    def give_up(self, pending: Pending[Any]) -> None:
        """Keeps a step, such as a loser of first(), from starting or being retried until it is awaited again.

        A try that works now goes on. Only an exact task waits for it. In an exact kind, this also cancels a child.
        """
        with self._flow.call([pending]) as flow:
            if isinstance(pending, _ChildHandle) and flow.run.mode.has_exact_kind:
                return pending._stop()
            if not isinstance(pending, _Step):
                raise flow.run.refuse(f"the handler gives up '{pending._entry()}', which is no step;"
                                      " give up only what start() has returned, or a child in an exact kind")
            flow.steps.give_up(pending)

    def unwind(self) -> None:
        """Stops all steps and attached children so far, waits for their outcomes, and runs their undos, latest first.

        The handler may then go on. Call it before a compensation by hand. It needs an exact kind.
        """
        self._flow.check_call()
        _finish(self._endings.unwind())

    def drop_undos(self, pending: Pending[Any] = _UNSET) -> None:
        """Lets work stand: drops all undos so far, or that of one step or child. It needs an exact kind.

        Use it at a point of no return. It never raises Cancelled, and it neither stops nor spares running work.
        """
        with self._flow.call() as flow:
            flow.run.require_exact_kind("drop_undos()")
            if flow.run.mode.is_exact and not flow.run.has(_Feature.STANDING_WORK):
                raise flow.run.refuse("the handler uses drop_undos(), for which all peers need release 0.7; finish the"
                                      " upgrade, and retry this task")
            _drop_undos(flow, pending, is_stored=flow.run.mode.is_exact)

    def continue_as_new(self, payload: Any = None) -> NoReturn:
        """Starts the task afresh under its id. The state and the signals not yet taken stay."""
        raise self._flow.block(_continue_as_new, self._flow, self._endings, payload)
