package dev.mesh.persistence.store;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Decides when {@link Upkeep} searches one keyspace for dead data. Has no clock. Not thread-safe.
 *
 * <ul>
 *   <li>After deletions, the search is due once the keyspace is quiet, or after five minutes.
 *   <li>After other changes, which may have replaced large values, it is due after an hour.
 *   <li>Without changes, it is never due.
 *   <li>In the long run, searches and their compactions take at most 0.5% of the time.
 * </ul>
 */
final class ReclaimSchedule {
  private static final long QUIET_CHANGES_PER_SECOND = 20;
  private static final long BUSY_WAIT_NANOS = MINUTES.toNanos(5);
  private static final long OVERWRITE_WAIT_NANOS = HOURS.toNanos(1);
  private static final long NANOS_PER_NANO_OF_WORK = 200;
  private static final long MAX_CREDIT_NANOS = SECONDS.toNanos(5);

  private long creditNanos = MAX_CREDIT_NANOS;
  private long waitedNanos;
  private boolean isQuiet;

  // An earlier process may have left dead data.
  private boolean hasChanges = true;
  private boolean hasDeletions = true;

  /** Notes that time has passed, with this many puts and deletions. */
  void advance(long nanos, long puts, long deletions) {
    creditNanos = Math.min(MAX_CREDIT_NANOS, creditNanos + nanos / NANOS_PER_NANO_OF_WORK);
    hasChanges |= puts + deletions > 0;
    hasDeletions |= deletions > 0;
    waitedNanos = hasChanges ? waitedNanos + nanos : 0;
    isQuiet = puts + deletions <= QUIET_CHANGES_PER_SECOND * nanos / SECONDS.toNanos(1);
  }

  boolean isQuiet() {
    return isQuiet;
  }

  boolean isDue() {
    boolean hasWaited =
        hasDeletions
            ? isQuiet || waitedNanos >= BUSY_WAIT_NANOS
            : waitedNanos >= OVERWRITE_WAIT_NANOS;
    return hasWaited && creditNanos > 0;
  }

  /**
   * Notes a search that took {@code nanos}.
   *
   * @param isSettled false if dead data may remain, so that the search must be repeated
   */
  void onSearched(long nanos, boolean isSettled) {
    creditNanos -= nanos;
    waitedNanos = 0;
    hasChanges = !isSettled;
    hasDeletions = !isSettled;
  }
}
