package dev.mesh.task.telemetry;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.TaskMetadata;
import io.opentelemetry.api.OpenTelemetry;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The OpenTelemetry spans of one run of a handler: the wait, the attempt, and each step. Only a
 * task with a trace has spans. The spans go to the JVM's global OpenTelemetry instance, or else to
 * the application's.
 */
public interface TaskSpans {
  TaskSpans NONE = new TaskSpans() {};

  /**
   * One attempt of a task that has a trace.
   *
   * @param waitingSinceMillis empty if the worker does not know when the wait began
   */
  record Attempt(
      String id,
      String kind,
      int number,
      String traceparent,
      Optional<String> tracestate,
      Optional<Long> waitingSinceMillis) {}

  /** Records a span for the time that the task has waited, and starts the attempt's span. */
  static TaskSpans start(Attempt attempt, Supplier<Optional<OpenTelemetry>> ofApplication) {
    return TraceHeaders.hasOpenTelemetry() ? RecordedSpans.start(attempt, ofApplication) : NONE;
  }

  /** Starts the span of an attempt whose wait is not known, if its task has a trace. */
  static TaskSpans start(
      String id,
      String kind,
      int attempt,
      TaskMetadata task,
      Supplier<Optional<OpenTelemetry>> ofApplication) {
    return task.traceparent()
        .map(parent -> new Attempt(id, kind, attempt, parent, task.tracestate(), Optional.empty()))
        .map(it -> start(it, ofApplication))
        .orElse(NONE);
  }

  /**
   * Calls the handler inside the attempt's span. That span becomes the parent of the spans and
   * tasks that the handler creates.
   */
  default <T> T inAttempt(Supplier<T> handler) {
    return handler.get();
  }

  /** Returns work for another thread that runs inside the attempt's span. */
  default Runnable withAttempt(Runnable work) {
    return work;
  }

  /** Calls the work of a step inside a span. {@code describe} explains the step's failure. */
  default <T> T inStep(String name, Callable<T> work, Function<Throwable, String> describe)
      throws Exception {
    return work.call();
  }

  /** Ends the attempt's span. {@code thrown} is the exception behind a failure, if it has one. */
  default void end(Outcome outcome, Bytes output, Optional<Throwable> thrown) {}
}
