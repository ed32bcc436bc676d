"""The calls about schedules."""

from __future__ import annotations

from datetime import datetime
from typing import Any, AsyncGenerator

from .._codec._kinds import Kind
from .._core._modes import _call, _calls
from .._core._values import Json, _field
from .._http._headers import _send_task, _with_checked_headers
from .._http._routes import _route, _task_fields, _with_time_fields
from .._http._transport import _Call
from ._signal_calls import _SignalCalls
from ._task_calls import _name_in, _paged


class _ScheduleCalls(_SignalCalls):
    """A part of Client and AsyncClient."""

    @_call
    async def schedule(self, /, name: str, when: str, kind: str | Kind[Any, Any], payload: Any = None, *,
                       zone: str = "UTC", missed: str = "latest", overlap: str = "allow", paused: bool = False,
                       **fields: Any) -> None:
        """Adds or replaces a schedule, like PUT /v1/schedules/NAME. The fields are those of submit().

        when: a cron expression, or an interval like "every 5m"
        paused: also pauses the schedule, in the same step; False does not end a pause
        """
        data = self._payload_for(kind, payload)
        task = _with_checked_headers({**_task_fields(kind, fields), "kind": _name_in(kind), **_field("payload", data)})
        body: Json = {"when": when, "zone": zone, "missed": missed, "overlap": overlap, "task": task}
        if paused:  # peers of 0.5 refuse the field
            body["paused"] = paused
        await _send_task(self, _Call("PUT", _route("schedules", name), body), task)

    @_calls
    def schedules(self) -> AsyncGenerator[Json, None]:
        """Lists the schedules by their names. Reads each page when it is needed."""
        return _paged(self, "/v1/schedules", "")

    @_call
    async def get_schedule(self, name: str) -> Json:
        """Returns a schedule with its last "runs"."""
        return await self._json(_Call("GET", _route("schedules", name)))

    @_call
    async def pause_schedule(self, name: str) -> None:
        """Leaves the times of a schedule out until it is resumed."""
        await self._json(_Call("POST", _route("schedules", name, "pause")))

    @_call
    async def resume_schedule(self, name: str) -> None:
        """Ends the pause of a schedule."""
        await self._json(_Call("POST", _route("schedules", name, "resume")))

    @_call
    async def run_schedule(self, name: str) -> str:
        """Runs a schedule once now, and returns the id of its task. Raises OutcomeUnknown if the answer is lost."""
        return str((await self._json(_Call("POST", _route("schedules", name, "run"), is_repeatable=False)))["task"])

    @_call
    async def backfill_schedule(self, name: str, start: datetime | str, end: datetime | str, *,
                                allow_overlap: bool = False) -> list[str]:
        """Runs a schedule for its past times from start to end, both included, and returns the ids of their tasks.

        A time whose id the mesh remembers does not run again.
        allow_overlap: needed for a schedule that skips overlapping runs, because the tasks are submitted at once
        """
        body = _with_time_fields({"from": start, "to": end, "allowOverlap": allow_overlap}, "from", "to")
        return list((await self._json(_Call("POST", _route("schedules", name, "backfill"), body)))["tasks"])

    @_call
    async def remove_schedule(self, name: str) -> bool:
        """Removes a schedule, and returns whether it has existed. Raises OutcomeUnknown if the answer is lost."""
        call = _Call("DELETE", _route("schedules", name), refusals=("not-found",), is_repeatable=False)
        return (await self._fetch(call)).status < 300
