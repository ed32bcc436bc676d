package dev.mesh.task.telemetry;

import dev.mesh.protocols.tasks.spec.Trace;
import dev.mesh.task.Task;
import dev.mesh.task.TaskMetadata;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Converts between OpenTelemetry's spans and the headers of W3C Trace Context. A program without
 * OpenTelemetry's API has no current span.
 */
public final class TraceHeaders {
  private static final String PARENT = "traceparent";
  private static final String STATE = "tracestate";
  private static final boolean HAS_API = findApi();

  private TraceHeaders() {}

  private static boolean findApi() {
    try {
      Class.forName("io.opentelemetry.api.trace.Span", false, TraceHeaders.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /** Returns whether OpenTelemetry's API is on the class path. */
  public static boolean hasOpenTelemetry() {
    return HAS_API;
  }

  /** Returns the headers that continue the current span; none if there is no such span. */
  public static Map<String, String> current() {
    return HAS_API ? W3c.current() : Map.of();
  }

  /** Names the current span in a task, unless the task names a trace. */
  public static Task traced(Task task) {
    return task.metadata().traceparent().isPresent()
        ? task
        : traceOf(task)
            .map(it -> task.metadata().withTrace(Optional.of(it.traceparent()), it.tracestate()))
            .map(task::metadata)
            .orElse(task);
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

  /** The code that needs the API, in a class that is loaded only if the API is there. */
  static final class W3c {
    private W3c() {}

    static Map<String, String> current() {
      if (!Span.current().getSpanContext().isValid()) {
        return Map.of();
      }
      Map<String, String> headers = new HashMap<>();
      W3CTraceContextPropagator.getInstance().inject(Context.current(), headers, Map::put);
      headers.computeIfPresent(STATE, (name, state) -> Trace.fitState(state));
      return headers;
    }

    static Span spanOf(String parent, Optional<String> state) {
      return Span.fromContext(
          W3CTraceContextPropagator.getInstance()
              .extract(Context.root(), Map.of(PARENT, parent, STATE, state.orElse("")), Map::get));
    }
  }
}
