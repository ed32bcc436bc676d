package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.WorkerView;

/**
 * The rest of a worker for one kind. The worker gets single tasks as probes, with growing pauses.
 * Each good probe earns two more at once, so a healed worker is back after three rounds.
 */
final class Rest {
  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 15_000;

  /** The rest ends after so many good probes in a row. */
  private static final int GOOD_PROBES = 5;

  /** After so many failed probes, a few bad tasks no longer explain the rest. */
  private static final int FAILED_PROBES = 3;

  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long probeAt;
  private int earned;

  /** The probes without an outcome. Other outcomes are those of runs from before the rest. */
  private int open;

  private int good;
  private int failed;

  Rest(long now) {
    probeAt = now + pauseMillis;
  }

  boolean isProbeDue(long now) {
    return earned > 0 || now >= probeAt;
  }

  void probe(long now) {
    open++;
    if (earned > 0) {
      earned--;
    } else {
      pauseMillis = Math.min(LONGEST_PAUSE_MILLIS, 2 * pauseMillis);
    }
    probeAt = now + pauseMillis;
  }

  /** Takes the outcome of a try, and returns whether the rest is over. */
  boolean endsWith(boolean hasFailed) {
    if (open > 0) {
      open--;
      good = hasFailed ? 0 : good + 1;
      earned = hasFailed ? 0 : earned + 2;
      failed += hasFailed ? 1 : 0;
    }
    return good >= GOOD_PROBES;
  }

  WorkerView.Health health() {
    return failed >= FAILED_PROBES && good == 0
        ? WorkerView.Health.FAILING
        : WorkerView.Health.RESTING;
  }
}
