"""Starts a task afresh under its id."""

from __future__ import annotations

from typing import Any

from ..._codec._packing import _Place
from ..._core._errors import _Left
from ..._core._values import _field
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._scopes import _shielded
from ._undos import _due_undos, _refuse_inside_undo


async def _continue_as_new(flow: _Flow, payload: Any) -> _Left:
    """Ends the run after its started steps, and returns what to raise. A cancelled task may not start afresh."""
    data = flow.values.write(payload, _Place("the new payload", flow.payload_type))
    _refuse_inside_undo(flow, "continue_as_new()")
    flow.mailbox.refuse_inside_listener("continue_as_new()")
    if not flow.run.mode.is_exact:
        return await _leave(flow, data)
    with _shielded(-flow.scope.shields), flow.mailbox.deaf():
        flow.cancels.check_may_start()
        return await flow.host.leave_alone(lambda: _leave(flow, data))


async def _leave(flow: _Flow, data: bytes) -> _Left:
    call, history = _EntryKind.CONTINUE_AS_NEW.entry(), flow.history
    if flow.run.mode.is_exact:
        flow.cancels.check_may_start()
    flow.cancels.replay(call, flow.scope)
    (await flow.await_started()).get()
    ends_first = history.is_at_ending() if flow.run.mode.is_exact else _due_undos(flow, True) and not history.has_cancel
    if not ends_first:  # or else the ending has entries to meet
        await flow.settle_before(call)
        flow.begin_new(call)
    if history.has_cancel and not flow.run.mode.is_exact:
        raise flow.cancels.cancel()
    data = await flow.host.perform(flow.run.upload_aside("the new payload", data))
    return flow.run.leave({"continueAsNew": {**_field("payload", data), "taken": flow.signals.last_taken()}})
