"""Makes the handler of a job the work of one step."""

from __future__ import annotations

import contextvars
from typing import Any, Awaitable, Callable, Union

from ..._codec._kinds import Kind, _Unnamed
from ..._core._errors import _flat_name
from ..._core._values import T
from ..flow._tries import _current_try, _result_hint
from ._async_task import AsyncTask, _Rest
from ._step_calls import _StepOptions
from ._task import Task

_AnyTask = Union[Task, AsyncTask]


class Job:
    """A task of a Kind.job() as its handler sees it.

        @worker.handle(mesh.Kind.job("mail", str, None))
        def mail(job: mesh.Job, address: str) -> None:
            send(address, key=job.idempotency_key())

    The handler is ordinary code, plain or async. It runs again from its top after a failure or a crash.
    An async handler awaits save_checkpoint(), emit() and progress(); a plain one only calls them.
    Each thread that the handler starts may use the job, too, until the handler ends.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, task: _AnyTask) -> None:
        self._task = task
        self._try = _current_try.get()
        self.id = task.id
        self.kind = task.kind
        self.token = task.token  # the fencing token: a later run has a greater one
        self.key = task.key
        self.tenant = task.tenant
        self.traceparent = task.traceparent
        self.tracestate = task.tracestate
        self.headers = task.headers
        self.tags = task.tags

    @property
    def is_lost(self) -> bool:
        """Whether the job should stop, as after a cancel, a time-out or a lost lease. Async code is cancelled, too."""
        return self._in_try(lambda: self._task.is_lost)

    def idempotency_key(self) -> str:
        """Returns a UUID by which another system can drop a repeated request. All tries get the same one."""
        return self._in_try(self._task.idempotency_key)

    def try_number(self) -> int:
        """Returns the number of this try, from 1. A try that a crash or a time-out cuts off repeats its number."""
        return self._in_try(self._task.try_number)

    def checkpoint(self, default: Any = None, *, type: Any = Any) -> Any:
        """Returns the value that any try has saved last, or else the default. See Task.checkpoint()."""
        return self._in_try(lambda: self._task.checkpoint(default, type=type))

    def save_checkpoint(self, value: Any) -> Awaitable[None]:
        """Stores how far the job has come, in at most 32 KiB."""
        return self._in_try(lambda: self._task.save_checkpoint(value)) or _Rest()

    def emit(self, chunk: str | bytes) -> Awaitable[None]:
        """Adds up to 64 KiB to the stream that Client.stream() reads. See Task.emit()."""
        return self._in_try(lambda: self._task.emit(chunk)) or _Rest()

    def progress(self, note: str) -> Awaitable[None]:
        """Shows a note with the task."""
        return self._task.progress(note) or _Rest()

    def _in_try(self, call: Callable[[], T]) -> T:
        """Makes a call as the work of the job's step, on any thread."""
        context = contextvars.copy_context()
        context.run(_current_try.set, self._try)
        return context.run(call)


def _handler_of_job(function: Callable[..., Any], kind: Kind[Any, Any], is_async: bool) -> Callable[..., Any]:
    def options(task: _AnyTask) -> _StepOptions:
        claimed = task._flow.run.claimed
        left = claimed.get("ownRetries", kind.retries) - claimed.get("failures", 0)
        pauses = claimed.get("ownPauses")
        return _StepOptions(retries=_Unnamed(max(0, left)), backoff=pauses and (pauses[0] / 1000, pauses[1] / 1000),
                            returns=_result_hint(function, True) if kind.result is Any else kind.result)

    def handle(task: Task, *payload: object) -> Any:
        return task.step("job", lambda: function(Job(task), *payload), **options(task))

    async def handle_async(task: AsyncTask, *payload: object) -> Any:
        async def work() -> Any:
            return await function(Job(task), *payload)

        return await task.step("job", work, **options(task))

    return handle_async if is_async else handle
