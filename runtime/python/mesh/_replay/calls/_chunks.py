"""The chunks that a handler and its steps add to their task's stream."""

from __future__ import annotations

import contextlib
from typing import Iterator

from ..._core._errors import _Left
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ..flow._tries import _current_try


def _emit_chunk(flow: _Flow, data: bytes) -> None:
    """Adds a chunk for the step whose work calls this. Thread-safe."""
    run, current = flow.run, _current_try.get()
    if run.is_forked():
        raise RuntimeError("a forked process cannot emit; hand its chunks to the worker's process")
    if run.is_lost and _is_spared():
        return
    if run.is_lost or run.has_returned or (current.step.is_interrupted if current else run.end):
        raise run.left()
    run.require(_Feature.NOTES, "the handler emits a chunk")
    if current and current.step._flow is flow:
        with current.lock, _sparing(flow):
            if current.is_over:
                raise RuntimeError(f"step '{current.step.name}' has ended; emit before its work returns")
            current.beat()
            flow.history.unsent.add_chunk(current.step.name, data)
    elif flow.is_own_caller() or not flow.steps.running:
        flow.history.unsent.add_chunk("", data)
    else:
        raise run.refuse("a thread emits while steps work, and its step is unknown; let the step start"
                         " that thread's function with contextvars.copy_context().run")


def _is_spared() -> bool:
    """Returns whether the caller is the work of a step that the loss of the run must not abort."""
    current = _current_try.get()
    return bool(current and current.step.may_end_late and current.step.is_at_most_once and not current.is_over)


@contextlib.contextmanager
def _sparing(flow: _Flow) -> Iterator[None]:
    """Lets such work go on after a refused report."""
    try:
        yield
    except _Left:
        if not (flow.run.is_lost and _is_spared()):
            raise
