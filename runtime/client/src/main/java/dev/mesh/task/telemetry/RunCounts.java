package dev.mesh.task.telemetry;

import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.concurrent.atomic.LongAdder;

/** Counts the ended runs of handlers, and their time. Thread-safe. */
public final class RunCounts {
  private final LongAdder succeeded = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder busyNanos = new LongAdder();

  public void count(Outcome outcome, long nanos) {
    busyNanos.add(nanos);
    if (outcome == Outcome.SUCCESS) {
      succeeded.increment();
    } else if (outcome.isFailure()) {
      failed.increment();
    }
  }

  public long succeeded() {
    return succeeded.sum();
  }

  public long failed() {
    return failed.sum();
  }

  public long busyNanos() {
    return busyNanos.sum();
  }
}
