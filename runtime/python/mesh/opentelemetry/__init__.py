"""OpenTelemetry spans for tasks. This module needs the package opentelemetry-api, and only the public API of mesh.

    client = mesh.Client(interceptors=[Tracing()])
    worker = mesh.Worker(client)
"""

from __future__ import annotations

import weakref
from typing import ContextManager, Iterator

from opentelemetry import context, trace
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

import mesh

__all__ = ["Tracing"]

_SCOPE = "dev.mesh"
_MAX_TRACESTATE = 2048
_W3C = TraceContextTextMapPropagator()


class Tracing(mesh.Interceptor):
    """Gives each new task the current span as its parent, and records the spans `run KIND` and `step NAME`.

    Only a task with a trace has spans. A wait is no error.

    tracer_provider: the global one by default
    """

    def __init__(self, tracer_provider: trace.TracerProvider | None = None) -> None:
        self._tracer = trace.get_tracer(_SCOPE, tracer_provider=tracer_provider)
        self._runs: weakref.WeakKeyDictionary[mesh.TaskRun, trace.Span] = weakref.WeakKeyDictionary()

    def start(self, task: mesh.NewTask) -> Iterator[None]:
        if not task.traceparent:
            current: dict[str, str] = {}
            _W3C.inject(current)
            if current:
                task.traceparent, task.tracestate = current["traceparent"], _fitted(current.get("tracestate", ""))
        yield

    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        if not task.traceparent:
            yield
            return
        submitter = _W3C.extract({"traceparent": task.traceparent, "tracestate": task.tracestate or ""},
                                 context.Context())
        span = self._runs[task] = self._tracer.start_span(
            f"run {task.kind}", submitter, trace.SpanKind.CONSUMER,
            {"mesh.task.id": task.id, "mesh.task.attempt": task.attempt})
        with _inside(span):
            try:
                yield
            finally:
                span.set_attribute("mesh.task.outcome", str(task.outcome))
                if task.error is not None:
                    span.set_status(trace.StatusCode.ERROR, task.error)

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        if (run := self._runs.get(task)) is None:
            yield
            return
        with _inside(self._tracer.start_span(f"step {name}", trace.set_span_in_context(run))) as span:
            try:
                yield
            except Exception as error:
                span.set_status(trace.StatusCode.ERROR, f"{type(error).__name__}: {error}")
                raise


def _inside(span: trace.Span) -> ContextManager[trace.Span]:
    return trace.use_span(span, end_on_exit=True, record_exception=False, set_status_on_exception=False)


def _fitted(tracestate: str) -> str | None:
    """Drops the last members of a tracestate that the mesh would refuse as too long."""
    while len(tracestate) > _MAX_TRACESTATE:
        tracestate = tracestate.rpartition(",")[0]
    return tracestate or None
