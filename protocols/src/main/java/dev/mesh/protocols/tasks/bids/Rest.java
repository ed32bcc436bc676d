package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.activity.WorkerView;

/**
 * The rest of a worker for one kind. The worker gets single tasks as probes, with pauses that
 * double. Each good probe earns two more at once, so a healed worker is back after three rounds.
 *
 * <p>The longest pause follows the pace of the {@link SoundWorkers}, so probes cost few tasks
 * whatever the length of a task is.
 */
final class Rest {
  private static final long FIRST_PAUSE_MILLIS = 1_000;

  /** The longest pause beside workers with short tasks. */
  private static final long SHORT_PAUSE_MILLIS = 15_000;

  /** The rest ends after so many good probes in a row. */
  private static final int GOOD_PROBES = 5;

  /**
   * With this evidence from the probes alone, chance no longer explains the rest. That takes three
   * probes beside workers that never fail.
   */
  private static final double EVIDENCE_FOR_ALERT = 6.5;

  /** After this time, failed probes raise the alert even if the other workers are still busy. */
  private static final long ALERT_AFTER_MILLIS = 600_000;

  private static final long NEW_TASKS_FIRST_MILLIS = 500;

  private final long since;
  private long probedAt;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long longestPauseMillis = SHORT_PAUSE_MILLIS;
  private int earned;
  private long earnedAt;

  /** The probes without an outcome. Other outcomes are those of runs from before the rest. */
  private int open;

  private int good;
  private double evidence;
  private boolean hasOtherSucceeded;
  private boolean isConfirmed;

  Rest(long now) {
    since = now;
    probedAt = now;
  }

  /** Returns the number of tasks that the worker may take now. */
  int dueProbes(long now) {
    return Math.max(earned, now >= probeAt() ? 1 : 0);
  }

  private long probeAt() {
    return probedAt + Math.min(pauseMillis, longestPauseMillis);
  }

  /** Returns whether a probe is due, and no new task has come to serve as one. */
  boolean isProbeLeftOver(long now) {
    return now >= (earned > 0 ? earnedAt : probeAt()) + NEW_TASKS_FIRST_MILLIS;
  }

  void probe(long now) {
    open++;
    if (earned > 0) {
      earned--;
    } else {
      pauseMillis = 2 * Math.min(pauseMillis, longestPauseMillis);
    }
    probedAt = now;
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
    }
  }

  /**
   * Adapts the pauses and the alert to the workers that stand in. An outage explains the failures,
   * too, until one of those workers completes a try that it has begun during the rest.
   */
  void compare(SoundWorkers sound, long now) {
    long withoutSuccess = now - Math.max(since, sound.succeededAt());
    long pace = Math.max(sound.runMillis(), withoutSuccess / 4);
    longestPauseMillis = Math.min(Math.max(SHORT_PAUSE_MILLIS, pace), sound.patienceMillis());
    hasOtherSucceeded |= sound.goodTryBeganAt() > since;
    isConfirmed |=
        evidence >= EVIDENCE_FOR_ALERT && (hasOtherSucceeded || now - since >= ALERT_AFTER_MILLIS);
  }

  /** Returns whether a sound worker has completed a try that it has begun during the rest. */
  boolean hasOtherSucceeded() {
    return hasOtherSucceeded;
  }

  boolean isOver() {
    return good >= GOOD_PROBES;
  }

  WorkerView.Health health() {
    return isConfirmed ? WorkerView.Health.FAILING : WorkerView.Health.RESTING;
  }
}
