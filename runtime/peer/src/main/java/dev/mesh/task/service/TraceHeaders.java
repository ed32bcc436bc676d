package dev.mesh.task.service;

import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Converts between OpenTelemetry's spans and the headers of W3C Trace Context. */
public final class TraceHeaders {
  private static final String PARENT = "traceparent";
  private static final String STATE = "tracestate";

  private TraceHeaders() {}

  /** Returns the headers that continue the current span; none if there is no such span. */
  public static Map<String, String> current() {
    if (!Span.current().getSpanContext().isValid()) {
      return Map.of();
    }
    Map<String, String> headers = new HashMap<>();
    W3CTraceContextPropagator.getInstance().inject(Context.current(), headers, Map::put);
    headers.computeIfPresent(STATE, (name, state) -> Trace.fitState(state));
    return headers;
  }

  /** Returns the trace that a task names, or else the trace of the current span. */
  public static Optional<Trace> traceOf(Task task) {
    TaskMetadata named = task.metadata();
    if (named.traceparent().isPresent()) {
      return named.traceparent().map(parent -> begin(parent, named.tracestate()));
    }
    Map<String, String> headers = current();
    return Optional.ofNullable(headers.get(PARENT))
        .map(parent -> begin(parent, Optional.ofNullable(headers.get(STATE))));
  }

  private static Trace begin(String parent, Optional<String> state) {
    return new Trace(parent, state.filter(it -> !it.isEmpty()), System.currentTimeMillis());
  }

  static Span submitter(Trace trace) {
    return Span.fromContext(
        W3CTraceContextPropagator.getInstance()
            .extract(Context.root(), trace, TraceHeaders::header));
  }

  private static String header(Trace trace, String name) {
    return name.equals(PARENT) ? trace.traceparent() : trace.tracestate().orElse("");
  }
}
