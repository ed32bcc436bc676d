package dev.mesh.task.telemetry;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.Context;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The {@link TaskSpans} of a task with a trace, in a program that has OpenTelemetry's API. */
record RecordedSpans(Tracer tracer, Span attempt) implements TaskSpans {
  private static final String SCOPE = "dev.mesh";

  /**
   * Whether the API can be asked for the global instance without a side effect. The version that
   * Spring Boot 3 chooses has only {@code get}, after which nobody can set an instance any more.
   */
  private static final boolean HAS_GET_OR_NOOP =
      Stream.of(GlobalOpenTelemetry.class.getMethods())
          .anyMatch(it -> it.getName().equals("getOrNoop"));

  static TaskSpans start(Attempt attempt, Supplier<Optional<OpenTelemetry>> ofApplication) {
    Tracer tracer = tracer(ofApplication);
    attempt
        .waitingSinceMillis()
        .map(it -> Math.min(it, System.currentTimeMillis()))
        .ifPresent(since ->
            child(tracer, "wait", attempt)
                .setStartTimestamp(since, TimeUnit.MILLISECONDS)
                .startSpan()
                .end());
    return new RecordedSpans(
        tracer, child(tracer, "run", attempt).setSpanKind(SpanKind.CONSUMER).startSpan());
  }

  private static SpanBuilder child(Tracer tracer, String verb, Attempt attempt) {
    Span submitter = TraceHeaders.W3c.spanOf(attempt.traceparent(), attempt.tracestate());
    return child(tracer, verb + " " + attempt.kind(), submitter)
        .setAttribute("mesh.task.id", attempt.id())
        .setAttribute("mesh.task.attempt", attempt.number());
  }

  private static SpanBuilder child(Tracer tracer, String name, Span parent) {
    return tracer.spanBuilder(name).setParent(Context.root().with(parent));
  }

  private static Tracer tracer(Supplier<Optional<OpenTelemetry>> ofApplication) {
    OpenTelemetry global =
        HAS_GET_OR_NOOP ? GlobalOpenTelemetry.getOrNoop() : GlobalOpenTelemetry.get();
    boolean isUnset = global.getTracerProvider().equals(TracerProvider.noop());
    return (isUnset ? ofApplication.get().orElse(global) : global).getTracer(SCOPE);
  }

  @Override
  public <T> T inAttempt(Supplier<T> handler) {
    return Context.root().with(attempt).wrapSupplier(handler).get();
  }

  @Override
  public Runnable withAttempt(Runnable work) {
    return Context.root().with(attempt).wrap(work);
  }

  @Override
  public <T> T inStep(String name, Callable<T> work, Function<Throwable, String> describe)
      throws Exception {
    Span step = child(tracer, "step " + name, attempt).startSpan();
    try {
      return Context.root().with(step).wrap(work).call();
    } catch (Throwable e) {
      step.setStatus(StatusCode.ERROR, describe.apply(e));
      record(step, e);
      throw e;
    } finally {
      step.end();
    }
  }

  @Override
  public void end(Outcome outcome, Bytes output, Optional<Throwable> thrown) {
    if (outcome.isFailure() || outcome == Outcome.WRONG_VERSION) {
      attempt.setStatus(StatusCode.ERROR, output.asUtf8());
      thrown.ifPresent(it -> record(attempt, it));
    }
    attempt.setAttribute("mesh.task.outcome", outcome.name().toLowerCase(Locale.ROOT)).end();
  }

  private static void record(Span span, Throwable thrown) {
    span.setAttribute("error.type", thrown.getClass().getName());
    try {
      span.recordException(thrown);
    } catch (RuntimeException unprintable) {
      // An exception out of getMessage must not replace the failure.
    }
  }
}
