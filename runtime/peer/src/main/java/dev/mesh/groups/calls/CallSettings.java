package dev.mesh.groups.calls;

import java.time.Duration;

/**
 * Bounds of the calls that this peer makes to groups.
 *
 * @param timeout a call is answered, or fails, within this time
 * @param retryAfter if a replica has not answered for this long, the call is sent again, to the
 *     same replica or to another
 * @param retryInterval how often waiting calls are checked
 * @param maxPending the maximum number of calls that wait for one group at this peer; more are
 *     refused
 * @param maxPendingBytes the maximum total size of the commands and queries in the waiting calls
 */
public record CallSettings(
    Duration timeout,
    Duration retryAfter,
    Duration retryInterval,
    int maxPending,
    long maxPendingBytes) {

  /**
   * The maximum size of a message that gathers several commands or answers. A command or answer
   * above this size is sent alone. The frames of Pekko's remoting must be larger than this size.
   */
  public static final int MAX_MESSAGE_BYTES = 384 * 1024;

  private static final Duration RETRY_AFTER = Duration.ofSeconds(2);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

  /** Creates settings with the usual times between retries. */
  public static CallSettings of(Duration timeout, int maxPending, long maxPendingBytes) {
    return new CallSettings(timeout, RETRY_AFTER, RETRY_INTERVAL, maxPending, maxPendingBytes);
  }
}
