package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.Backoff;
import java.time.Duration;

/**
 * The limits and time-outs of the ledgers. The ledgers of a mesh share the sizes equally.
 *
 * @param maxOpenBytes the disk space for open tasks, or {@link #BY_DISK}; see {@link DiskShares}
 * @param maxHeldBytes the heap for the tasks that workers hold; beyond it, tasks wait
 * @param retentionMillis how long a task can be read that has ended without failing
 * @param maxEndedBytes the disk space for those tasks, and again for the failed ones; beyond it,
 *     the oldest tasks are dropped early
 * @param minBackoffMillis the pause before the first retry; each failure doubles it
 * @param maxBackoffMillis the longest pause before a retry
 * @param lostAfterMillis how long a peer may be absent before its tasks move to other workers; the
 *     tasks move at once if the peer is confirmed failed
 * @param learnsFromFailures whether failing workers rest, and retries prefer other workers
 */
public record DeskSettings(
    long maxOpenBytes,
    long maxHeldBytes,
    long retentionMillis,
    long failedRetentionMillis,
    long maxEndedBytes,
    long minBackoffMillis,
    long maxBackoffMillis,
    long lostAfterMillis,
    boolean learnsFromFailures) {
  /** Gives the open tasks half of the disk space that they could take. */
  public static final long BY_DISK = 0;

  /** Creates the settings of a desk that learns from failures. */
  public DeskSettings(
      long maxOpenBytes,
      long maxHeldBytes,
      long retentionMillis,
      long failedRetentionMillis,
      long maxEndedBytes,
      long minBackoffMillis,
      long maxBackoffMillis,
      long lostAfterMillis) {
    this(
        maxOpenBytes,
        maxHeldBytes,
        retentionMillis,
        failedRetentionMillis,
        maxEndedBytes,
        minBackoffMillis,
        maxBackoffMillis,
        lostAfterMillis,
        true);
  }

  public Backoff backoff() {
    return new Backoff(Duration.ofMillis(minBackoffMillis), Duration.ofMillis(maxBackoffMillis));
  }
}
