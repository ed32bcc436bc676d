package dev.mesh.protocols.tasks.bids;

import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The workers at which one task has failed since it last got on. */
final class FailedTries {
  /** How long the first retry, and each later one, waits for a busy worker that is new to it. */
  private static final long FIRST_WAIT_MILLIS = 2_000;

  private static final long LATER_WAIT_MILLIS = 10_000;
  private static final int MAX_WORKERS = 16;

  private final Set<TrackRecord> workers = new LinkedHashSet<>(2);
  private int count;
  private long token;
  private OptionalLong waitsSince = OptionalLong.empty();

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

  boolean mayWait(long now) {
    return now - waitsSince.orElse(now) < (count == 1 ? FIRST_WAIT_MILLIS : LATER_WAIT_MILLIS);
  }
}
