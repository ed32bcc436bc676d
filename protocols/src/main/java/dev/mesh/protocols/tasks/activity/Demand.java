package dev.mesh.protocols.tasks.activity;

import java.util.List;

/**
 * The tasks of one kind and one set of capabilities that have a worker, or lack nothing else.
 *
 * @param due the tasks that could start now
 * @param isAtLeast whether more tasks may be due than the leader has counted
 * @param workers the workers that can run these tasks, and neither drain nor rest. A program counts
 *     for a minute after its latest claim
 * @param slots the slots of these workers, which other tasks may use as well
 * @param why the reason why the due tasks wait, as a text for users; empty if none is due
 */
public record Demand(
    String kind,
    List<String> capabilities,
    long running,
    long due,
    boolean isAtLeast,
    long oldestWaitMillis,
    int workers,
    long slots,
    String why) {

  /** Returns a text by which demands are told apart and sorted. */
  public String key() {
    return kind + " " + String.join(" ", capabilities);
  }

  /** Returns the number of slots with which none of these tasks would wait. */
  public long neededSlots() {
    return running + due;
  }

  public Demand withDue(long tasks) {
    return new Demand(
        kind, capabilities, running, tasks, isAtLeast, oldestWaitMillis, workers, slots, why);
  }

  /** Adds further tasks with the same {@link #key}. */
  public Demand plus(Demand other) {
    return new Demand(
        kind,
        capabilities,
        running + other.running,
        due + other.due,
        isAtLeast || other.isAtLeast,
        Math.max(oldestWaitMillis, other.oldestWaitMillis),
        Math.max(workers, other.workers),
        Math.max(slots, other.slots),
        why.isEmpty() || other.oldestWaitMillis > oldestWaitMillis ? other.why : why);
  }

  /** Returns at least the size of the binary form. */
  public int bytes() {
    return 200 + key().length() + 3 * why.length();
  }
}
