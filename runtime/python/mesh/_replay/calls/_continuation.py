"""Starts a task afresh under its id."""

from __future__ import annotations

from typing import Any

from ..._codec._packing import _Place
from ..._core._errors import _Left
from ..._core._values import _field
from ..._stored._entries import _EntryKind, _signal_entry
from ..flow._flow import _Flow


async def _continue_as_new(flow: _Flow, payload: Any) -> _Left:
    """Ends the run after its started steps, and returns what to raise. A cancelled task may not start afresh."""
    data = flow.values.write(payload, _Place("the new payload", flow.payload_type))
    flow.cancels.replay(_EntryKind.CONTINUE_AS_NEW.entry())
    (await flow.await_started()).get()
    flow.begin_new(_EntryKind.CONTINUE_AS_NEW.entry())
    if flow.history.is_cleanup:
        raise flow.cancels.cancel()
    data = await flow.host.perform(flow.run.upload_aside("the new payload", data))
    taken = [_signal_entry(*it) for it in flow.signals.taken.items()]
    return flow.run.leave({"continueAsNew": {**_field("payload", data), "taken": taken}})
