"""The calls about tasks and their keys."""

from __future__ import annotations

import contextlib
import contextvars
import time
import uuid
from typing import Any, AsyncGenerator, Awaitable, Callable, Container, ContextManager, Mapping, NamedTuple

from .._codec._json_forms import _write
from .._codec._kinds import Kind, Signal
from .._codec._packing import _is_repetition, _pack_at_client, _pack_supplied
from .._codec._typed import _read_as
from .._core._errors import MeshError, NotCompleted, _log
from .._core._modes import _Async, _call, _calls, _written
from .._core._values import Json, Seconds, T, _bytes_of, _dump, _duration_text, _field, _seconds, _waits
from .._core._waiting import _Outcome
from .._http._headers import _send_task, _with_checked_headers
from .._http._interceptors import NewTask, _Around
from .._http._large import _load_large, _needs_reference, _reference_in, _store_large
from .._http._routes import (
    _id_with_key,
    _id_with_team,
    _in_camel_case,
    _path,
    _query,
    _route,
    _task_fields,
    _with_time_fields,
)
from .._http._streams import StreamEvent, _events_of, _WholeCharacters
from .._http._transport import _Call, _Peers
from .._http._type_fields import _ASKS_FOR_TYPES
from ._key_order import _submit_in_turn


class _OwnWorker(NamedTuple):
    """The worker of the handler that makes a call."""

    run: object
    kinds: Container[str]
    lend_slot: Callable[[Json, bool], ContextManager[None]]  # while the handler waits for that task, or for its reply
    locks: set[object]  # those that the run holds


_own_worker: contextvars.ContextVar[_OwnWorker | None] = contextvars.ContextVar("mesh_worker", default=None)


class _TaskCalls(_Peers):
    """A part of Client and AsyncClient. A parameter `type` says what a value is read as."""

    @_call
    async def submit(self, /, kind: str | Kind[Any, Any], payload: Any = None, **fields: Any) -> str:
        """Returns the id of a new task once it is stored. The fields are those of POST /v1/tasks, and:

        again: whether a new task begins if the one with this id has ended. A text is a request id, such as a step's
            idempotency key: all calls with that text start at most one task
        key: tasks with the same key run one at a time and in order, and share a state; the id becomes KEY~ID
        debounce: whether the task replaces the debounced task of its key and kind that has not started
        singleton: whether the task is cancelled at once while a singleton of its key and kind is open
        key_ttl: how long the state of the idle key is kept; for ever by default
        key_wait: how long a child waits for its key while its open parent holds another; no bound by default
        tenant, weight: waiting tasks are served in rounds, which take `weight` (1 to 100) tasks of each tenant
        limits: up to 4 of {"key": "api", "max": 10, "per": "1s"}; without "per", "max" tasks run at once
        tags: up to 16 names with values, by which tasks() finds the task and its children
        task_headers: up to 16 names with texts, which the handler, its interceptors and its children get

        A duration is seconds, a timedelta or a text. not_before and deadline also take a datetime with a zone.
        After a debounce or a singleton, get() names the other task as "replaces" or "supersededBy".
        """
        return str((await self._submit(kind, payload, fields))["id"])

    async def _submit(self, kind: str | Kind[Any, Any], payload: Any, fields: Json, wait: float = 0) -> Json:
        data, task = self._payload_for(kind, payload), _new_task(kind, {**fields, "again": None}, self._team_prefix)
        if request_id := _request_id(fields.get("again")):
            if not fields.get("id"):
                raise ValueError("the start has 'again', but no id; give it the id of the task that is to start again")
            task["startAgain"] = request_id
        # The interceptors wrap only the start, so its request does not wait for the result.
        wait = 0 if self._interceptors.starts else wait
        return await self._intercept(task, lambda it: self._send_new(kind, it, data, payload, wait))

    def _payload_for(self, kind: str | Kind[Any, Any], payload: Any,
                     warn: Callable[[str], None] | None = None) -> bytes:
        hint = kind.payload if isinstance(kind, Kind) else Any
        return self._data_of(payload, f"the payload of kind '{_name_in(kind)}'", hint, kind, warn)

    def _data_of(self, value: Any, name: str, hint: Any, receiver: Kind[Any, Any] | str | None,
                 warn: Callable[[str], None] | None = None) -> bytes:
        if isinstance(value, _Outcome):  # of an earlier call of this method
            data: bytes = value.get()
            return data
        is_plain = self._compat.is_0_4 and not getattr(receiver, "strict", False)
        return _write(value) if is_plain else _pack_at_client(value, name, hint, receiver, warn)

    async def _intercept(self, task: Json, start: Callable[[Json], Awaitable[T]]) -> T:
        """Starts a task with the headers and the trace that the interceptors give it."""
        if not self._interceptors.starts:
            return await start(_with_checked_headers(task))
        with _Around(self._interceptors.starts, new := NewTask(str(task["id"]), task)):
            return await start(_with_checked_headers(new._applied_to(task)))

    async def _send_new(self, kind: str | Kind[Any, Any], task: Json, data: bytes, payload: Any, wait: float) -> Json:
        if not (key := self._key_to_queue(task)):
            return await self._post(kind, task, data, payload, wait)
        # A wait for the end of this task would hold up the later ones.
        await _submit_in_turn(self, key, None if _needs_reference(data) else {**task, **_field("payload", data)},
                              lambda: self._post(kind, task, data, payload, 0))
        return {"id": task["id"]}

    def _key_to_queue(self, task: Json) -> str:
        """Returns the key of a task whose caller may go on without an answer. A plain call blocks its caller."""
        return str(task.get("serialKey") or "") if isinstance(self, _Async) and not self._compat.is_0_4 else ""

    async def _post(self, kind: str | Kind[Any, Any], task: Json, data: bytes, payload: Any, wait: float) -> Json:
        task = await self._with_payload(task, data)
        call = _long_poll("POST", "/v1/tasks", wait) if wait else _Call("POST", "/v1/tasks")
        try:
            return await _send_task(self, call._replace(body=task), task)
        except MeshError as error:
            if error.status != 409 or not (same := await self._as_stored(task, data, payload, kind)):
                raise
        return await _send_task(self, call._replace(body=same), same)

    async def _run(self, kind: str | Kind[Any, Any], payload: Any, wait: Seconds | None, fields: Json) -> Any:
        began, hint = time.monotonic(), getattr(kind, "result", Any)
        # A handler must lend its slot before it waits.
        task = await self._submit(kind, payload, fields, 0 if _own_worker.get() else next(_waits(wait)))
        if task.get("status") == "completed":
            return await self._result_in(task, hint)
        left = None if wait is None else max(0, _seconds(wait) - (time.monotonic() - began))
        return await _written(_TaskCalls.result)(self, task["id"], left, type=hint)

    async def _result_in(self, task: Json, hint: Any) -> Any:
        return _read_as(await _load_large(self, task["id"], _bytes_of(task, "result")), hint)

    async def _as_stored(self, task: Json, data: bytes, payload: Any, kind: str | Kind[Any, Any]) -> Json | None:
        """Returns a submission with the bytes of the stored task, if those are another form of an equal payload."""
        with contextlib.suppress(MeshError):  # the conflict stands if the caller may not read the task
            stored = _bytes_of(await self._json(_Call("GET", _path(task["id"]))), "payload")
            if stored != _bytes_of(task, "payload") and _is_repetition(
                    await _load_large(self, task["id"], stored), data, payload, getattr(kind, "payload", Any)):
                return {**{name: it for name, it in task.items() if not name.startswith("payload")},
                        **_field("payload", stored)}
        return None

    async def _with_payload(self, task: Json, payload: bytes) -> Json:
        return {**task, **_field("payload", await _store_large(self, str(task["id"]), task["kind"], payload))}

    @_call
    async def result(self, task_id: str, timeout: Seconds | None = None, *, type: Any = Any) -> Any:
        """Waits for the result of a task. Raises NotCompleted or TimeoutError."""
        with await self._spare_slot_for(task_id), self._limit_runs(timeout):
            for wait in _waits(timeout):
                task = await self._json(_long_poll("GET", _path(task_id), wait))
                status = task["status"]
                if status == "completed":
                    return await self._result_in(task, type)
                if status in ("failed", "cancelled", "expired"):
                    raise _not_completed(task)
        why = f" ({task['why']})" if "why" in task else ""
        raise TimeoutError(f"task '{task_id}' is still {status}{why}; wait again, or cancel it")

    def _is_called_by_handler(self) -> bool:
        return _own_worker.get() is not None

    def _limit_runs(self, timeout: Seconds | None) -> ContextManager[None]:
        """Lets the test kit, whose handlers run inside a wait, learn the time-out of that wait."""
        return contextlib.nullcontext()

    async def _spare_slot_for(self, task_id: str, is_request: bool = False) -> ContextManager[None]:
        """Keeps a handler that waits for a task of its own worker from taking that task's slot."""
        if (own := _own_worker.get()) and (task := await self._json(_Call("GET", _path(task_id))))["kind"] in own.kinds:
            return own.lend_slot(task, is_request)
        return contextlib.nullcontext()

    @_call
    async def get(self, task_id: str) -> Json:
        """Returns a task as GET /v1/tasks/ID shows it: "status", and any "state", "warnings", "stack" and "unread"."""
        task = await self._json(_Call("GET", _path(task_id)))
        for name in ("payload", "result"):
            if _reference_in(data := _bytes_of(task, name)):
                task.pop(name, None)
                task.update(_field(name, await _load_large(self, task_id, data)))
        return task

    @_call
    async def state(self, task_id: str, type: Any = Any) -> Any:
        """Returns what a workflow has published, or None."""
        state = (await self._json(_Call("GET", _path(task_id)))).get("state")
        return None if state is None else _read_as(_dump(state), type)

    @_calls
    async def history(self, task_id: str) -> AsyncGenerator[Json, None]:
        """Lists the entries of a workflow's history, oldest first. Reads each page when it is needed."""
        page: Json = {"next": 0}
        while "next" in page:
            page = await self._json(_Call("GET", _path(task_id, "history") + _query(**{"from": page["next"]})))
            for entry in page["entries"]:
                yield entry

    @_calls
    def tasks(self, /, *, tags: Mapping[str, str | int | uuid.UUID] | None = None,
              kind: str | Kind[Any, Any] | None = None, status: str | None = None, with_state: bool = False,
              **filters: Any) -> AsyncGenerator[Json, None]:
        """Lists the tasks that match all filters, without their values. Reads each page when it is needed.

        with_state: whether each task has its published "state"
        filters: the other parameters of GET /v1/tasks, like since="2h" or stuck=True; `limit` is a page's size
        """
        query = _query(tag=[f"{name}={it}" for name, it in (tags or {}).items()], kind=kind and _name_in(kind),
                       status=status, withState=with_state or None,
                       **_with_time_fields(_in_camel_case(filters), "since", "until"))
        return _paged(self, "/v1/tasks", query)

    @_calls
    async def stream(self, task_id: str, *, after: int = 0,
                     timeout: Seconds | None = None) -> AsyncGenerator[StreamEvent, None]:
        """Follows what a task's handler emits, up to the event "end". Goes on at another peer if one fails.

        after: the number of the last known event
        timeout: raises TimeoutError when no event has come for so long
        """
        characters = _WholeCharacters()
        with await self._spare_slot_for(task_id):
            while True:
                for wait in _waits(timeout):
                    page = await self._json(_long_poll("GET", _path(task_id, "stream"), wait, after=after))
                    events = list(_events_of(page, characters))
                    if events or page["last"] != after:  # a page leaves withdrawn chunks out, which may be all
                        break
                else:
                    raise TimeoutError(f"task '{task_id}' has emitted nothing in time; read on with after={after}")
                for event in events:
                    yield event
                if "end" in page:
                    return
                after = page["last"]

    @_call
    async def cancel(self, task_id: str, *, if_open: bool = False) -> None:
        """Cancels a task and its children, also if it has failed. It stays open until its work is stopped and undone.

        Meanwhile it shows "stopping". A workflow whose kind is not exact instead cleans up as the task ID:cleanup.

        if_open: whether a failed workflow stays as it is, so that it can be retried
        """
        call = _Call("DELETE", _path(task_id) + _query(ifOpen=bool(if_open) or None))
        await self._fetch(call._replace(headers={**call.headers, "Prefer": "respond-async"}))

    @_call
    async def terminate(self, task_id: str, *, reason: str = "") -> list[str]:
        """Ends an open or a stuck task and its attached descendants at once. Returns the calls that are not undone."""
        plan = await _written(_TaskCalls.repair)(self, task_id, "terminate", reason=reason)
        return list(plan.get("skips", ()))

    @_call
    async def retry(self, task_id: str) -> None:
        """Runs a failed task again, with its history. Logs what the retry leaves wrong."""
        await self._json(_Call("POST", _path(task_id, "retry")))

    @_call
    async def skip(self, task_id: str) -> None:
        """Lets a blocked key go on without this task, which is its failed head."""
        await self._fetch(_Call("POST", _path(task_id, "skip"), is_repeatable=False))

    @_call
    async def repair(self, /, task_id: str, action: str, *, preview: bool = False, **fields: Any) -> Json:
        """Repairs a task, and returns the effects. Raises OutcomeUnknown if the answer is lost.

        action: "rerun", "copy", "dropSignal", "redeliver", "supply", "terminate" or "delete"
        preview: whether nothing is changed; the answer's "check" then lets a repair insist on these effects
        fields: entry, copy, reason, check and force, as in POST /v1/tasks/ID/repairs.
            A supply has the call as entry, and either its value as result or a message as failure
        """
        body = {**fields, "action": action, "preview": preview}
        if "result" in body:
            body.update(_field("result", _pack_supplied(body.pop("result"))))
        plan = await self._json(_Call("POST", _path(task_id, "repairs"), body, is_repeatable=preview))
        for warning in () if preview else plan.get("warnings", ()):
            _log.warning("%s", warning)
        return plan

    @_call
    async def decisions(self, *, voter: str | None = None) -> list[Json]:
        """Returns all decisions, or those that wait for a voter."""
        return list((await self._fetch(_Call("GET", "/v1/decisions" + _query(voter=voter)))).value)

    @_call
    async def vote(self, decision: str, approve: bool, *, voter: str | None = None) -> Json:
        """Votes on a decision, and returns that. The voter is the token's name by default."""
        body: Json = {"approve": approve} if voter is None else {"approve": approve, "voter": voter}
        # Without a named token, each peer would vote under its own name.
        return await self._json(_Call("POST", _route("decisions", decision, "votes"), body, is_repeatable=bool(voter)))

    @_call
    async def key(self, key: object, type: Any = Any) -> Json:
        """Returns a key as GET /v1/serial-keys/KEY shows it, without waiting for its tasks.

        "state" is decoded like a result, and is None if the key has no state.
        """
        found = await self._json(_Call("GET", _route("serial-keys", str(key)), headers=_ASKS_FOR_TYPES))
        found["state"] = _read_as(data, type) if (data := _bytes_of(found, "state")) else None
        found.pop("stateBase64", None)
        return found

    @_calls
    async def keys(self, *, prefix: str | None = None, largest_first: bool = False,
                   limit: int | None = None) -> AsyncGenerator[Json, None]:
        """Lists the keys that have a state or a head, with "stateBytes" and "stateVersion".

        largest_first: whether only keys with states are listed, by their sizes and not by their names
        limit: the size of a page, which is read when it is needed
        """
        page: Json = {"after": None}
        while "after" in page:
            query = _query(prefix=prefix, largestFirst=largest_first or None, limit=limit, after=page["after"])
            page = await self._json(_Call("GET", "/v1/serial-keys" + query))
            for key in page["keys"]:
                yield key

    @_call
    async def delete_key_state(self, key: object, version: int) -> None:
        """Deletes the state of a key, unless the key has a head, or keys() would show another "stateVersion"."""
        await self._fetch(_Call("DELETE", _route("serial-keys", str(key), "state") + _query(version=version)))

    @_call
    async def blocked_keys(self) -> Json:
        """Returns the "count" of the keys whose head has failed, and the first 100 as "keys"."""
        return await self._json(_Call("GET", "/v1/blocked-keys"))

    @_call
    async def tenants(self) -> list[Json]:
        """Returns up to 100 tenants with the most open tasks of a kind."""
        return list((await self._json(_Call("GET", "/v1/tenants")))["tenants"])


def _new_task(kind: str | Kind[Any, Any], fields: Json, team_prefix: str) -> Json:
    """Returns a task without its payload."""
    if "headers" in fields and getattr(kind, "exact", False):  # for other kinds, the mesh warns of an unknown field
        raise TypeError("a task has no field 'headers'; write task_headers=")
    task = {**_task_fields(kind, fields), "kind": _name_in(kind)}
    task["id"] = fields.get("id") or str(uuid.uuid4())  # a repeated request adds no second task
    if "serialKey" in task:
        task["id"] = _id_with_key(task)  # a peer of 0.3 refuses this id; it would ignore the key
    else:
        task["id"] = _id_with_team(team_prefix, task["id"])
    return task


def _request_id(again: object) -> str:
    """Returns the id that all tries of one call share; empty without the option."""
    if again is None or isinstance(again, bool):
        return str(uuid.uuid4()) if again else ""
    if not (again and isinstance(again, (str, uuid.UUID))):
        raise ValueError(f"again is {again!r:.120}; give True, or a request id as text")
    return str(again)


def _not_completed(task: Json) -> NotCompleted:
    reason = f": {task['error']}" if "error" in task else ""
    error = NotCompleted(f"task '{task['id']}' has ended as {task['status']}{reason}")
    if task.get("supersededBy"):
        error.superseded_by = task["supersededBy"]
    if failure := task.get("failure"):
        error.error_type, error.error_fields = failure["type"], failure.get("fields", {})
    if task.get("stack"):
        error.stack = task["stack"]
        if hasattr(error, "add_note"):  # from Python 3.11 on
            error.add_note("The handler's latest exception:\n" + error.stack)
    return error


def _long_poll(method: str, path: str, wait: float, **parameters: Any) -> _Call:
    return _Call(method, path + _query(wait=_duration_text(wait), **parameters), timeout=wait + 15,
                 is_long_poll=True)


def _name_in(named: str | Kind[Any, Any] | Signal[Any]) -> str:
    return named.name if isinstance(named, (Kind, Signal)) else named


async def _paged(client: _Peers, path: str, query: str | None) -> AsyncGenerator[Json, None]:
    while query is not None:
        answer = await client._fetch(_Call("GET", path + query, headers={}))
        query = answer.next_page
        for item in answer.value:
            yield item
