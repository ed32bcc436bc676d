package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.WorkerView;

/**
 * The rest of a worker for one kind. The worker gets single tasks as probes, with growing pauses.
 * Each good probe earns two more at once, so a healed worker is back after three rounds.
 *
 * <p>While the other workers end no task, a burst of bad tasks explains the failures just as well.
 * So the pauses grow, and an alert comes, only once another worker has succeeded.
 */
final class Rest {
  private static final long FIRST_PAUSE_MILLIS = 1_000;
  private static final long LONGEST_PAUSE_MILLIS = 15_000;

  /** The rest ends after so many good probes in a row. */
  private static final int GOOD_PROBES = 5;

  /**
   * With this evidence from the probes alone, chance no longer explains the rest. That takes three
   * probes beside sound workers.
   */
  private static final double EVIDENCE_FOR_ALERT = 6.5;

  private static final long NEW_TASKS_FIRST_MILLIS = 500;

  private final long since;
  private boolean hasOtherSucceeded;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long probeAt;
  private int earned;
  private long earnedAt;

  /** The probes without an outcome. Other outcomes are those of runs from before the rest. */
  private int open;

  private int good;
  private double evidence;
  private boolean isConfirmed;

  Rest(long now) {
    since = now;
    probeAt = now + pauseMillis;
  }

  boolean isProbeDue(long now) {
    return earned > 0 || now >= probeAt;
  }

  /** Returns whether a probe is due, and no new task has come to serve as one. */
  boolean isProbeLeftOver(long now) {
    return now >= (earned > 0 ? earnedAt : probeAt) + NEW_TASKS_FIRST_MILLIS;
  }

  void probe(long now) {
    open++;
    if (earned > 0) {
      earned--;
    } else if (hasOtherSucceeded) {
      pauseMillis = Math.min(LONGEST_PAUSE_MILLIS, 2 * pauseMillis);
    }
    probeAt = now + pauseMillis;
  }

  boolean isHealing() {
    return earned > 0;
  }

  /** Takes the evidence of a try, which is negative for a success. */
  void tried(double more, long now) {
    if (open > 0) {
      earnedAt = now;
      open--;
      good = more < 0 ? good + 1 : 0;
      earned = more < 0 ? earned + 2 : 0;
      evidence += more;
      isConfirmed |= hasOtherSucceeded && evidence >= EVIDENCE_FOR_ALERT;
    }
  }

  /** Takes the time of another worker's latest success. */
  void compare(long succeededAt) {
    hasOtherSucceeded |= succeededAt > since;
  }

  boolean isOver() {
    return good >= GOOD_PROBES;
  }

  WorkerView.Health health() {
    return isConfirmed ? WorkerView.Health.FAILING : WorkerView.Health.RESTING;
  }
}
