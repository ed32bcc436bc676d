package dev.mesh.task.calls;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Saves the commits that renew the sessions of claims. A claim's session lasts longer than its
 * lease by a margin: a tenth, and at most a second. Until the margin is used up, the whole lease is
 * still left, so a renewal needs no commit. Thread-safe. Times are milliseconds of a monotonic
 * clock.
 */
final class LeaseMargins {
  private static final long MAX_MARGIN_MILLIS = 1_000;
  private static final int LEASE_PER_MARGIN = 10;

  /** The margin of the shortest lease. */
  private static final long RENEWAL_MILLIS = 100;

  private static final int MAX_REMEMBERED = 4_096;

  /** When the margin of each of the latest sessions ends. */
  private final Map<String, Long> ends = new LinkedHashMap<>();

  /** Returns the time-out of the session for a lease. */
  static Duration timeoutFor(Duration lease) {
    return lease.plusMillis(marginMillis(lease));
  }

  private static long marginMillis(Duration lease) {
    return Math.min(lease.toMillis() / LEASE_PER_MARGIN, MAX_MARGIN_MILLIS);
  }

  /**
   * Records a new session.
   *
   * @param askedAt when the session was asked for; its time-out began later
   */
  synchronized void add(String session, Duration lease, long askedAt) {
    put(session, askedAt + marginMillis(lease));
  }

  /** Records a renewal, which also stands for the further ones of the next moment. */
  synchronized void renewed(String session, long askedAt) {
    put(session, askedAt + RENEWAL_MILLIS);
  }

  private void put(String session, long end) {
    ends.merge(session, end, Math::max);
    if (ends.size() > MAX_REMEMBERED) {
      ends.remove(ends.keySet().iterator().next());
    }
  }

  /** Returns whether a session needs no renewal now. */
  synchronized boolean hasMargin(String session, long now) {
    Long end = ends.get(session);
    return end != null && now < end;
  }
}
