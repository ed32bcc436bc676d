package dev.mesh.task.service;

import dev.mesh.persistence.Extensions;
import dev.mesh.task.telemetry.RunCounts;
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

  private final RunCounts runs = new RunCounts();

  private volatile SlotUse slots = SlotUse.normal(0);

  AttemptCounts() {}

  public static AttemptCounts get(ActorSystem<?> system) {
    return system.registerExtension(ID);
  }

  public RunCounts runs() {
    return runs;
  }

  void update(SlotUse latest) {
    slots = latest;
  }

  public SlotUse slots() {
    return slots;
  }
}
