"""The steps that signal, cancel or start another task."""

from __future__ import annotations

import copy
from typing import Any, Callable

from ..._codec._kinds import Kind, Signal, _Unnamed
from ..._core._errors import MeshError, _refusal
from ..._core._values import Json
from ..._core._waiting import _outcome_of
from ..._http._routes import _in_camel_case, _path
from ..flow._names import _CallId
from ..flow._pending import Pending
from ._base_task import _BaseTask
from ._step_calls import _start_step, _StepOptions


class _OtherTask:
    """One such step. Its work uses the worker's Client, and each of its tries gives the same result.

    The call packs its values, because the handler may change them before the work. Only the work raises a refusal.
    """

    RETRIES = _Unnamed(1000)  # for a mesh that is unavailable; a refusal is permanent

    def __init__(self, own: _BaseTask, step: str, call_id: _CallId, task_id: str) -> None:
        self._own = own
        self._step = step
        self._call_id = call_id
        self._id = task_id
        self._client: Any = own._flow.run.client  # its class stands above the engine
        self._warn = own._flow.values.warn if own._flow.run.mode.is_exact else None

    def signal(self, signal: Signal[Any] | str, value: Any) -> Pending[bool]:
        def send() -> bool:
            try:
                self._client.signal(self._id, signal, data, id=self._own.idempotency_key(), headers=self._own.headers)
            except MeshError as error:
                if error.status in (404, 410) or (error.status == 409 and not self._is_open()):
                    return False
                raise
            return True

        data = _outcome_of(lambda: self._client._signal_data(signal, value, None, self._warn))
        return self._start(send)

    def cancel(self) -> Pending[bool]:
        def send() -> bool:
            own = self._own
            if not own.checkpoint(False):  # or else an earlier try may have ended the task
                if not self._is_open():
                    return False
                own._checkpoints.save(True)
                own._flow.run.block(own._flow.history.unsent.send_ahead_or_leave())
            try:
                self._client.cancel(self._id, if_open=True)
            except MeshError as error:
                if error.status not in (404, 409, 410):
                    raise
            return True

        return self._start(send)

    def signal_or_start(self, signal: Signal[Any] | str, value: Any, kind: Kind[Any, Any] | str, payload: Any,
                        fields: Json) -> Pending[bool]:
        def send() -> bool:
            own = self._own
            trace = {"traceparent": own.traceparent, "tracestate": own.tracestate}
            given = {**{name: it for name, it in trace.items() if it}, **_in_camel_case(fields)}
            given["taskHeaders"] = {**own.headers, **(given.get("taskHeaders") or {})}
            self._client.signal_or_start(self._id, signal, data, kind=kind, payload=packed, id=own.idempotency_key(),
                                         **given)
            return True

        data = _outcome_of(lambda: self._client._signal_data(signal, value, kind, self._warn))
        packed = _outcome_of(lambda: self._client._payload_for(kind, payload, self._warn))
        fields = {name: copy.copy(it) if isinstance(it, (dict, list)) else it for name, it in fields.items()}
        return self._start(send)

    def _is_open(self) -> bool:
        try:
            status = self._client.request("GET", _path(self._id))["status"]
        except MeshError as error:
            if error.status in (404, 410):
                return False
            raise
        return status not in ("completed", "failed", "cancelled", "expired")

    def _start(self, send: Callable[[], bool]) -> Pending[bool]:
        def work(task_id: str) -> bool:
            try:
                return send()
            except (MeshError, TypeError, ValueError) as error:
                if isinstance(error, MeshError) and error.is_passing:
                    raise
                raise _refusal(f"step '{self._step}' is refused for task '{task_id}': {error}") from error

        with self._own._flow.call() as flow:
            if not (isinstance(self._id, str) and self._id):
                raise flow.run.refuse(f"step {self._step!r:.120} is for the task {self._id!r:.120}; give the name of"
                                      " the step first, and then the id of the task")
            return _start_step(flow, self._step, work, (self._id,), {"id": self._call_id},
                               _StepOptions(returns=bool, retries=self.RETRIES))
