"""The calls that send signals and requests."""

from __future__ import annotations

import functools
import uuid
from typing import Any, Awaitable, Callable, Mapping, TypeVar, cast

from .._codec._additions import _split_additions
from .._codec._kinds import Kind, Signal
from .._codec._typed import _read_as
from .._core._errors import MeshError, NoReply, Rejected, _log
from .._core._modes import _call
from .._core._values import Json, Seconds, T, _bytes_of, _field, _waits
from .._http._headers import _intercept_signal, _send_task, _with_signal_headers
from .._http._large import _store_large
from .._http._routes import _path, _query
from .._http._transport import _Call
from ._key_order import _submit_in_turn
from ._task_calls import _long_poll, _name_in, _new_task, _TaskCalls

_StartingCall = TypeVar("_StartingCall", bound=Callable[..., Any])


def _with_id_first(method: _StartingCall) -> _StartingCall:
    """Explains the order of the arguments to a caller who begins with the kind, as start() does."""
    @functools.wraps(method)
    async def checked(self: object, /, *args: Any, **options: Any) -> Any:
        if args and isinstance(args[0], Kind):
            raise TypeError(f"{args[0]!r} is no id of a task; write {method.__name__}(task_id, signal, value,"
                            " kind=KIND, payload=payload), where id= would be the id of the signal")
        return await method(self, *args, **options)
    return cast(_StartingCall, checked)


class _SignalCalls(_TaskCalls):
    """A part of Client and AsyncClient. The handler gets the `headers` of a signal with that signal."""

    def _signal_data(self, name: str | Signal[Any], value: Any, receiver: Kind[Any, Any] | str | None,
                     warn: Callable[[str], None] | None = None) -> bytes:
        hint = name.value if isinstance(name, Signal) else Any
        return self._data_of(value, f"the signal '{_name_in(name)}'", hint, receiver, warn)

    @_call
    async def signal(self, task_id: str, name: str | Signal[Any], value: Any = None, *, id: str | None = None,
                     headers: Mapping[str, str] | None = None) -> None:
        """Queues a signal, once for each id.

        With a plain name and without an id, only the first value counts, unless the kind of the task is exact.
        """
        await self._signal(task_id, name, value, id, headers, None)

    async def _signal(self, task_id: str, name: str | Signal[Any], value: Any, id: str | None,
                      headers: Mapping[str, str] | None, receiver: Kind[Any, Any] | str | None) -> bool:
        """Returns False for a repeat."""
        token, packed = str(uuid.uuid4()), self._signal_data(name, value, receiver)
        sent_id = token if id is None and (isinstance(name, Signal) or getattr(receiver, "exact", False)) else id
        call = _Call("POST", _path(task_id, "signals", _name_in(name)) + _query(id=sent_id)).briefly()
        if sent_id is None:
            call = call._replace(headers={**call.headers, "Mesh-Delivery": token})

        async def send(data: bytes) -> Any:
            body = await _store_large(self, task_id, None, data)
            return (await self._fetch(_with_signal_headers(call._replace(body=body), own or None))).value

        with _intercept_signal(self, task_id, _name_in(name), headers) as own:
            answer = await _send_signal(send, packed)
        # A random id can only repeat an earlier try of this very call.
        is_repeat = isinstance(answer, dict) and bool(answer.get("repeat")) and sent_id != token
        if is_repeat and id is None:
            _log.warning("%s", answer["warnings"][-1])
        return not is_repeat

    @_call
    @_with_id_first
    async def signal_or_start(self, /, task_id: str, name: str | Signal[Any], value: Any = None, *,
                              kind: str | Kind[Any, Any], payload: Any = None, id: str | None = None,
                              headers: Mapping[str, str] | None = None, **fields: Any) -> str:
        """Queues a signal, and first starts its task unless that is open. Returns the id of the task.

        id: the signal counts once for each id; random by default
        headers: those of the signal; by default the `task_headers` of this call
        kind, payload, fields: the task, as for submit()
        """
        return (await self._signal_or_start(task_id, name, value, id, headers, kind, payload, fields))[0]

    async def _signal_or_start(self, task_id: str, name: str | Signal[Any], value: Any, id: str | None,
                               headers: Mapping[str, str] | None, kind: str | Kind[Any, Any], payload: Any,
                               fields: Json) -> tuple[str, Mapping[str, str] | None]:
        """Returns the id of the task, and the headers of the signal unless they are those of the task."""
        if not task_id:
            raise ValueError(f"the id of the task is {task_id!r}; name the task that gets the signal")
        own = self._payload_for(kind, payload)
        task = _new_task(kind, {**fields, "id": task_id}, self._team_prefix)
        path = _path(task["id"], "signals", _name_in(name), "start") + _query(id=uuid.uuid4() if id is None else id)
        packed = self._signal_data(name, value, kind)

        async def send(task: Json, call: _Call) -> str:
            stored = await self._with_payload(task, own)

            async def post(data: bytes) -> str:
                body = {"task": stored, **_field("value", await _store_large(self, task["id"], task["kind"], data))}
                return str((await _send_task(self, call._replace(body=body), task))["id"])

            return await _send_signal(post, packed)

        async def send_in_turn(task: Json) -> tuple[str, Mapping[str, str] | None]:
            usual = task.get("taskHeaders") or {}
            with _intercept_signal(self, task["id"], _name_in(name), usual if headers is None else headers) as chosen:
                other = None if chosen == usual else chosen
                call = _with_signal_headers(_Call("POST", path).briefly(), other)
                if not (key := self._key_to_queue(task)):
                    return await send(task, call), other
                await _submit_in_turn(self, key, None, lambda: send(task, call))
                return str(task["id"]), other

        return await self._intercept(task, send_in_turn)

    @_call
    async def ask(self, task_id: str, name: str | Signal[Any], value: Any = None, *, id: str | None = None,
                  timeout: Seconds | None = None, headers: Mapping[str, str] | None = None) -> Any:
        """Sends a request to a workflow, and waits for its reply. Raises Rejected, NoReply or TimeoutError.

        id: the workflow gets one request for each id, and a repeated call the same reply; random by default

        If the task fails first, a MeshError has the code "no-reply-yet". Ask with the same id after a retry.
        """
        return await self._ask(task_id, name, value, id, headers, timeout, None)

    async def _ask(self, task_id: str, name: str | Signal[Any], value: Any, id: str | None,
                   headers: Mapping[str, str] | None, timeout: Seconds | None,
                   receiver: Kind[Any, Any] | str | None) -> Any:
        request_id, packed = str(uuid.uuid4()) if id is None else id, self._signal_data(name, value, receiver)
        with _intercept_signal(self, task_id, _name_in(name), headers) as own:
            return await self._await_reply(task_id, name, packed, request_id, own or None, timeout)

    @_call
    @_with_id_first
    async def ask_or_start(self, /, task_id: str, name: str | Signal[Any], value: Any = None, *,
                           kind: str | Kind[Any, Any], payload: Any = None, id: str | None = None,
                           headers: Mapping[str, str] | None = None, wait: Seconds | None = None, **fields: Any) -> Any:
        """Sends a request like signal_or_start(), and waits for its reply like ask().

        wait: raises TimeoutError after so long, as in run(); `timeout` is a field of the task
        """
        request_id, packed = str(uuid.uuid4()) if id is None else id, self._signal_data(name, value, kind)
        # The wait is a request of its own, so that it holds up neither an interceptor nor the other tasks of a key.
        task_id, own = await self._signal_or_start(task_id, name, value, request_id, headers, kind, payload, fields)
        return await self._await_reply(task_id, name, packed, request_id, own, wait)

    async def _await_reply(self, task_id: str, name: str | Signal[Any], packed: bytes, request_id: str,
                           headers: Mapping[str, str] | None, timeout: Seconds | None) -> Any:
        refusals = ("rejected", "no-reply", "gone", *(["no-reply-yet"] if self._compat.is_0_4 else []))

        async def poll(data: bytes) -> Any:
            data = await _store_large(self, task_id, None, data)
            for wait in _waits(timeout):
                call = _long_poll("POST", _path(task_id, "signals", _name_in(name)), wait, id=request_id)
                call = _with_signal_headers(call._replace(body=data, refusals=refusals), headers)
                status, answer, *_ = await self._fetch(call)
                if status == 422:
                    raise Rejected(answer["message"], answer["reason"], bool(answer.get("setAside")))
                if status >= 300:
                    raise NoReply(answer["message"], "failed" if status == 424 else answer.get("status"))
                if status == 200:
                    return _read_as(_bytes_of(answer, "reply"), name.reply if isinstance(name, Signal) else Any)
            raise TimeoutError(f"task '{task_id}' has not replied to '{_name_in(name)}' yet;"
                               f" ask again with id='{request_id}'")

        with await self._spare_slot_for(task_id, is_request=True):
            return await _send_signal(poll, packed)


async def _send_signal(send: Callable[[bytes], Awaitable[T]], data: bytes) -> T:
    """Sends the value of a signal. After a conflict, it sends the bare JSON, which release 0.4 may have sent."""
    try:
        return await send(data)
    except MeshError as error:
        if error.status != 409 or (bare := _split_additions(data)[0]) == data:
            raise
    return await send(bare)
