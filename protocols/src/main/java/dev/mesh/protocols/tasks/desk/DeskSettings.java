package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.Backoff;
import java.time.Duration;

/**
 * The limits and time-outs of the ledger.
 *
 * @param maxOpenBytes the approximate heap limit for open tasks; beyond this limit, the ledger
 *     refuses new tasks
 * @param retentionMillis how long an ended task can be read
 * @param maxEndedBytes the maximum disk space for ended tasks; beyond this limit, the oldest tasks
 *     are dropped early
 * @param minBackoffMillis the pause before the first retry; each failure doubles it
 * @param maxBackoffMillis the longest pause before a retry
 * @param lostAfterMillis how long a peer may be absent before its tasks move to other workers; the
 *     tasks move at once if the peer is confirmed failed
 */
public record DeskSettings(
    long maxOpenBytes,
    long retentionMillis,
    long maxEndedBytes,
    long minBackoffMillis,
    long maxBackoffMillis,
    long lostAfterMillis) {
  Backoff backoff() {
    return new Backoff(Duration.ofMillis(minBackoffMillis), Duration.ofMillis(maxBackoffMillis));
  }
}
