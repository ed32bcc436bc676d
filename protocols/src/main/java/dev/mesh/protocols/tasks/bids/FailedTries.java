package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The workers at which one task has failed since it last got on. */
final class FailedTries {

  /** How long a retry waits for a busy worker that is new to it. */
  private static final long WAIT_MILLIS = 2_000;

  /** How long the first retry, and each later one, waits before it serves as a probe. */
  private static final long FIRST_PROBE_MILLIS = 10_000;

  private static final long LATER_PROBE_MILLIS = 60_000;

  /** A task whose deadline is this near takes any worker. */
  private static final long URGENT_MILLIS = 60_000;

  private static final int MAX_WORKERS = 16;

  private final Set<TrackRecord> workers = new LinkedHashSet<>(2);
  private int count;
  private long token;
  private OptionalLong waitsSince = OptionalLong.empty();

  private final long deadline;

  /** A task with a limit stands in front of the others of that limit, so it must not wait. */
  private final boolean hasLimit;

  FailedTries(TaskSpec task) {
    this.deadline = task.deadline();
    this.hasLimit = task.limit().isPresent();
  }

  /** Adds a failed run, and returns whether it is the first one at its worker. */
  boolean add(Contender worker, long runToken) {
    count++;
    token = runToken;
    waitsSince = OptionalLong.empty();
    boolean isFirst = workers.add(worker.record);
    if (workers.size() > MAX_WORKERS) {
      workers.remove(workers.iterator().next());
    }
    return isFirst;
  }

  /** Returns the first worker if the task has failed at exactly two. */
  Optional<TrackRecord> firstOfTwo() {
    return workers.size() == 2 ? workers.stream().findFirst() : Optional.empty();
  }

  boolean hasRun(long runToken) {
    return token == runToken;
  }

  boolean has(Contender worker) {
    return workers.contains(worker.record);
  }

  /** Notes that the task is due, and has got no worker. */
  void waits(long now) {
    waitsSince = OptionalLong.of(waitsSince.orElse(now));
  }

  boolean mayWait(LedgerClock clock) {
    return !hasLimit && waited(clock) < WAIT_MILLIS && deadline - clock.wall() > URGENT_MILLIS;
  }

  /**
   * Returns whether the task has waited so long that a resting worker is worth one of its retries.
   */
  boolean mayProbe(LedgerClock clock) {
    return waited(clock) >= (count == 1 ? FIRST_PROBE_MILLIS : LATER_PROBE_MILLIS);
  }

  private long waited(LedgerClock clock) {
    return clock.steady() - waitsSince.orElse(clock.steady());
  }

  boolean isAtOneWorker() {
    return workers.size() == 1;
  }
}
