"""Starts a task afresh under its id."""

from __future__ import annotations

from typing import Any

from ..._codec._packing import _Place
from ..._core._errors import _Left
from ..._core._values import _field
from ..flow._flow import _Flow
from ._endings import _Endings
from ._undos import _refuse_inside_undo


async def _continue_as_new(flow: _Flow, endings: _Endings, payload: Any) -> _Left:
    """Ends the run after its started steps, and returns what to raise. A cancelled task may not start afresh."""
    data = flow.values.write(payload, _Place("the new payload", flow.payload_type))
    _refuse_inside_undo(flow, "continue_as_new()")
    flow.mailbox.refuse_inside_listener("continue_as_new()")
    return await endings.continue_as_new(lambda: _leave(flow, data))


async def _leave(flow: _Flow, data: bytes) -> _Left:
    data = await flow.host.perform(flow.run.upload_aside("the new payload", data))
    return flow.run.leave({"continueAsNew": {**_field("payload", data), "taken": flow.signals.last_taken()}})
