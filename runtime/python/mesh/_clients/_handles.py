"""The calls about one task, with the types of its kind."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, AsyncGenerator, Generic, Mapping

from .._codec._kinds import Kind, R, Signal
from .._core._errors import _flat_name
from .._core._modes import _Async, _call, _calls, _finish, _Plain, _written
from .._core._values import Json, Seconds, T, _field
from .._http._streams import StreamEvent
from ._passes import Pass, _make_pass
from ._signal_calls import _SignalCalls
from ._task_calls import _name_in, _TaskCalls


class _TaskHandle(Generic[R]):
    """The calls of Handle and AsyncHandle."""

    def __init__(self, client: _SignalCalls, task_id: str, result: Any,
                 kind: Kind[Any, Any] | str | None = None) -> None:
        if isinstance(task_id, Kind):
            raise TypeError(f"{task_id!r} is no id of a task; write client.task(task_id, KIND)")
        self.id = task_id
        self._client = client
        self._result = result
        self._kind = kind

    @_call
    async def result(self, timeout: Seconds | None = None) -> R:
        """Waits for the result. Raises NotCompleted or TimeoutError."""
        result: R = await _written(_TaskCalls.result)(self._client, self.id, timeout, type=self._result)
        return result

    @_call
    async def ask(self, name: str | Signal[Any], value: Any = None, *, id: str | None = None,
                  timeout: Seconds | None = None, headers: Mapping[str, str] | None = None) -> Any:
        """Sends a request, once for each id, and waits for its reply. Raises Rejected, NoReply or TimeoutError."""
        return await self._client._ask(self.id, name, value, id, headers, timeout, self._kind)

    @_call
    async def send(self, name: str | Signal[Any], value: Any = None, *, id: str | None = None,
                   headers: Mapping[str, str] | None = None) -> bool:
        """Sends a signal like signal(), and returns False if it has counted as a repeat."""
        return await self._client._signal(self.id, name, value, id, headers, self._kind)

    @_calls
    def stream(self, *, after: int = 0, timeout: Seconds | None = None) -> AsyncGenerator[StreamEvent, None]:
        """Follows what the handler emits, up to the event "end"."""
        events: AsyncGenerator[StreamEvent, None]
        events = _written(_TaskCalls.stream)(self._client, self.id, after=after, timeout=timeout)
        return events

    @_call
    async def stream_pass(self, *, ttl: Seconds | None = None, origin: str | None = None) -> Pass:
        """Makes a pass with which a browser follows the stream.

        ttl: 1 second to 30 days; 15 minutes by default
        origin: the only origin whose pages may use the pass, like "https://shop.example.org"
        """
        return await _make_pass(self._client, self.id, ttl, {"origin": origin})

    @_call
    async def signal_pass(self, name: str | Signal[Any], value: Any = ..., *, ttl: Seconds | None = None,
                          origin: str | None = None, signal_id: str | None = None, label: str | None = None) -> Pass:
        """Makes a pass with which a browser queues one signal. ttl and origin are those of stream_pass().

        value: up to 4 KiB, which a button with the `label` sends; without a value, the page sends its own
        signal_id: of the passes with one signal and id, only the first used one counts
        """
        fixed = {} if value is ... else _field("value", self._client._signal_data(name, value, self._kind))
        fields = {"origin": origin, "signal": _name_in(name), "signalId": signal_id, "label": label, **fixed}
        return await _make_pass(self._client, self.id, ttl, fields)

    @_call
    async def get(self) -> Json:
        """Returns the task as GET /v1/tasks/ID shows it."""
        return dict(await _written(_TaskCalls.get)(self._client, self.id))

    @_call
    async def state(self, type: Any = Any) -> Any:
        """Returns what the workflow has published, or None."""
        return await _written(_TaskCalls.state)(self._client, self.id, type)

    @_call
    async def cancel(self, *, if_open: bool = False) -> None:
        """Cancels the task and its children, like Client.cancel()."""
        await _written(_TaskCalls.cancel)(self._client, self.id, if_open=if_open)

    @_call
    async def terminate(self, *, reason: str = "") -> list[str]:
        """Ends the task at once like Client.terminate(), and returns the calls that are not undone."""
        return list(await _written(_TaskCalls.terminate)(self._client, self.id, reason=reason))

    @_call
    async def retry(self) -> None:
        """Runs the failed task again, with its history."""
        await _written(_TaskCalls.retry)(self._client, self.id)

    @_call
    async def skip(self) -> None:
        """Lets the blocked key go on without this task, which is its failed head."""
        await _written(_TaskCalls.skip)(self._client, self.id)

    @_calls
    def history(self) -> AsyncGenerator[Json, None]:
        """Lists the entries of the history, oldest first."""
        entries: AsyncGenerator[Json, None] = _written(_TaskCalls.history)(self._client, self.id)
        return entries

    @_call
    async def repair(self, /, action: str, *, preview: bool = False, **fields: Any) -> Json:
        """Repairs the task like Client.repair(), and returns the effects."""
        return dict(await _written(_TaskCalls.repair)(self._client, self.id, action, preview=preview, **fields))

    if not TYPE_CHECKING:  # a type checker would accept any name
        def __getattr__(self, name: str) -> Any:
            meant = {"describe": "get", "view": "get", "request": "ask"}.get(name)
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}"
                                 + (f"; call {meant}()" if meant else ""))

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.id!r})"


class Handle(_TaskHandle[R], _Plain):
    """A task by its `id`."""

    __module__ = _flat_name(__name__)

    def signal(self, name: str | Signal[T], value: T | None = None, *, id: str | None = None,
               headers: Mapping[str, str] | None = None) -> None:
        """Sends a signal, like Client.signal()."""
        _finish(self._client._signal(self.id, name, value, id, headers, self._kind))


class AsyncHandle(_TaskHandle[R], _Async):
    """A Handle whose calls are awaited."""

    __module__ = _flat_name(__name__)

    async def signal(self, name: str | Signal[T], value: T | None = None, *, id: str | None = None,
                     headers: Mapping[str, str] | None = None) -> None:
        """Sends a signal, like Client.signal()."""
        await self._client._signal(self.id, name, value, id, headers, self._kind)
