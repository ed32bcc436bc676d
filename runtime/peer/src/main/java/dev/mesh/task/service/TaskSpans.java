package dev.mesh.task.service;

import dev.mesh.persistence.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Trace;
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
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The OpenTelemetry spans of one run of a handler: the wait, the attempt, and each step. Only a
 * task with a trace has spans. The spans go to the JVM's global OpenTelemetry instance, or else to
 * the application's.
 */
record TaskSpans(Tracer tracer, Optional<Span> attempt) {
  private static final String SCOPE = "dev.mesh";
  static final TaskSpans NONE = new TaskSpans(TracerProvider.noop().get(SCOPE), Optional.empty());

  /**
   * Whether the API can be asked for the global instance without a side effect. The version that
   * Spring Boot 3 chooses has only {@code get}, after which nobody can set an instance any more.
   */
  private static final boolean HAS_GET_OR_NOOP =
      Stream.of(GlobalOpenTelemetry.class.getMethods())
          .anyMatch(it -> it.getName().equals("getOrNoop"));

  /**
   * Records a span for the time that the task has waited, and starts the attempt's span. For the
   * first attempt, the wait begins when the task is submitted; for a later attempt, when the task
   * is awarded to the peer.
   */
  static TaskSpans start(Execution.Run run, Supplier<OpenTelemetry> ofApplication) {
    return run.award()
        .content()
        .readTrace()
        .map(
            trace -> {
              Tracer tracer = tracer(ofApplication);
              long sinceMillis =
                  run.award().attempt() == 1 ? trace.submittedAtMillis() : run.award().at();
              child(tracer, "wait", run, trace)
                  .setStartTimestamp(
                      Math.min(sinceMillis, System.currentTimeMillis()), TimeUnit.MILLISECONDS)
                  .startSpan()
                  .end();
              return new TaskSpans(
                  tracer,
                  Optional.of(
                      child(tracer, "run", run, trace).setSpanKind(SpanKind.CONSUMER).startSpan()));
            })
        .orElse(NONE);
  }

  private static SpanBuilder child(Tracer tracer, String verb, Execution.Run run, Trace trace) {
    return child(tracer, verb + " " + run.kind(), TraceHeaders.submitter(trace))
        .setAttribute("mesh.task.id", run.award().id())
        .setAttribute("mesh.task.attempt", run.award().attempt());
  }

  private static SpanBuilder child(Tracer tracer, String name, Span parent) {
    return tracer.spanBuilder(name).setParent(Context.root().with(parent));
  }

  private static Tracer tracer(Supplier<OpenTelemetry> ofApplication) {
    OpenTelemetry global =
        HAS_GET_OR_NOOP ? GlobalOpenTelemetry.getOrNoop() : GlobalOpenTelemetry.get();
    boolean isUnset = global.getTracerProvider().equals(TracerProvider.noop());
    return (isUnset ? ofApplication.get() : global).getTracer(SCOPE);
  }

  /**
   * Calls the handler inside the attempt's span. That span becomes the parent of the spans and
   * tasks that the handler creates.
   */
  <T> T inAttempt(Callable<T> handler) throws Exception {
    return attempt.isEmpty() ? handler.call() : within(attempt.get(), handler);
  }

  <T> T inStep(String name, Callable<T> work) throws Exception {
    if (attempt.isEmpty()) {
      return work.call();
    }
    Span step = child(tracer, "step " + name, attempt.get()).startSpan();
    try {
      return within(step, work);
    } catch (Exception e) {
      step.setStatus(StatusCode.ERROR, Failures.describe(e));
      throw e;
    } finally {
      step.end();
    }
  }

  private static <T> T within(Span span, Callable<T> work) throws Exception {
    return Context.root().with(span).wrap(work).call();
  }

  void end(Outcome outcome, Bytes output) {
    attempt.ifPresent(
        span -> {
          if (outcome.isFailure() || outcome == Outcome.WRONG_VERSION) {
            span.setStatus(StatusCode.ERROR, output.asUtf8());
          }
          span.setAttribute("mesh.task.outcome", outcome.name().toLowerCase(Locale.ROOT)).end();
        });
  }
}
