package dev.mesh.task.service;

import dev.mesh.persistence.Extensions;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/**
 * Counts the finished handler runs in this actor system, and the threads that hang or wait. A Pekko
 * extension; thread-safe.
 */
public final class AttemptCounts implements Extension {
  private static final ExtensionId<AttemptCounts> ID =
      Extensions.typed(system -> new AttemptCounts());

  private final LongAdder succeeded = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder busyNanos = new LongAdder();

  private volatile SlotUse slots = SlotUse.normal(0);

  AttemptCounts() {}

  public static AttemptCounts get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  void count(Outcome outcome, long nanos) {
    busyNanos.add(nanos);
    if (outcome == Outcome.SUCCESS) {
      succeeded.increment();
    } else if (outcome.isFailure()) {
      failed.increment();
    }
  }

  void update(SlotUse latest) {
    slots = latest;
  }

  public SlotUse slots() {
    return slots;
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
