"""OpenTelemetry spans and metrics. This module needs the package opentelemetry-api, and only the public API of mesh.

    client = mesh.Client(interceptors=[Tracing(), Metrics()])
    worker = mesh.Worker(client)
"""

from __future__ import annotations

import contextlib
import weakref
from typing import Iterator

from opentelemetry import context, trace
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

import mesh

from ._metrics import Metrics

__all__ = ["Metrics", "Tracing"]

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
        with _Inside(span):
            try:
                yield
            except BaseException as error:
                if task.error is not None:
                    _record(span, error)
                raise
            finally:
                span.set_attribute("mesh.task.outcome", str(task.outcome))
                if task.error is not None:
                    span.set_status(trace.StatusCode.ERROR, task.error)

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        if (run := self._runs.get(task)) is None:
            yield
            return
        with _Inside(self._tracer.start_span(f"step {name}", trace.set_span_in_context(run))) as span:
            try:
                yield
            except BaseException as error:  # the time-out of an async step is a CancelledError
                _record(span, error)
                span.set_status(trace.StatusCode.ERROR, _describe(error))
                raise


class _Inside:
    """Makes a span the current one, and ends it. trace.use_span() fails for an exception that is a frozen dataclass."""

    def __init__(self, span: trace.Span) -> None:
        self._span = span

    def __enter__(self) -> trace.Span:
        self._token = context.attach(trace.set_span_in_context(self._span))
        return self._span

    def __exit__(self, *error: object) -> None:
        context.detach(self._token)
        self._span.end()


def _record(span: trace.Span, error: BaseException) -> None:
    span.set_attribute("error.type", f"{type(error).__module__}.{type(error).__qualname__}".removeprefix("builtins."))
    with contextlib.suppress(Exception):  # of its __str__
        span.record_exception(error)


def _describe(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:  # of its __str__, which must not replace the step's failure
        return type(error).__name__


def _fitted(tracestate: str) -> str | None:
    """Drops the last members of a tracestate that the mesh would refuse as too long."""
    while len(tracestate) > _MAX_TRACESTATE:
        tracestate = tracestate.rpartition(",")[0]
    return tracestate or None
