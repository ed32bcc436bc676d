"""Leads the mesh's own exceptions to the handler. The SDK would tell the model of them, or wrap them in a UserError."""

from __future__ import annotations

import contextlib
import sys
from typing import Any, Callable, Iterator

import agents
from agents.tracing.scope import Scope

import mesh

from ._views import View

_CONTROL_FLOW = (mesh.Cancelled, mesh.WrongVersion, mesh.OutcomeUnknown, mesh.PermanentFailure)


class Carrier(Exception):
    """Holds the error of a model's provider, while its own class tells the step whether and when to retry."""

    error: Exception


def control_flow_in(error: BaseException | None) -> BaseException | None:
    if isinstance(error, _CONTROL_FLOW) and not isinstance(error, Carrier):
        return error
    if sys.version_info >= (3, 11) and isinstance(error, ExceptionGroup):  # noqa: F821
        return next(filter(None, map(control_flow_in, error.exceptions)), None)
    return control_flow_in(error.__cause__) if isinstance(error, agents.UserError) else None


@contextlib.contextmanager
def unwrapping() -> Iterator[None]:
    """Raises the very exception of the mesh that the SDK has wrapped."""
    try:
        yield
        return
    except agents.UserError as error:
        if not (found := control_flow_in(error)):
            raise
    raise found


@contextlib.contextmanager
def handled_failures() -> Iterator[list[BaseException]]:
    """Collects the exception that a tool turns into a text for the model, and raises it if it is control flow.

    A finished tool has no public way to replace its failure_error_function. But it reports to the current span while it
    handles the exception, also if tracing is off.
    """
    failures: list[BaseException] = []
    span = agents.get_current_span()
    before = Scope.set_current_span(span and _ToolSpan(span, failures.append))  # type: ignore[arg-type]
    try:
        yield failures
    finally:
        Scope.reset_current_span(before)
    for found in filter(None, map(control_flow_in, failures)):
        raise found


class _ToolSpan(View):
    def __init__(self, span: Any, note: Callable[[BaseException], None]) -> None:
        super().__init__(span)
        object.__setattr__(self, "mesh_note", note)

    def set_error(self, error: agents.SpanError) -> None:
        self.mesh_original.set_error(error)
        is_of_sdk = {"tool_name", "error"} <= set(error.get("data") or ())  # a tool that recovers may report, too
        if is_of_sdk and (failure := sys.exc_info()[1]):
            self.mesh_note(failure)
