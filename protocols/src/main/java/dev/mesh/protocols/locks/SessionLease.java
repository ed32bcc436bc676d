package dev.mesh.protocols.locks;

/**
 * Tells the owner of a session whether the session is guaranteed to be alive. The mesh ends a
 * session when it has received no renewal for the time-out. The lease is measured from the moment
 * at which the owner sent the last acknowledged renewal. The lease lasts only nine tenths of the
 * time-out, because clocks do not run at the same speed. So no other client can get the owner's
 * locks while {@link #isValid} returns true. Thread-safe.
 */
public final class SessionLease {
  /** The time-out divided by this number is the safety margin for clock drift. */
  private static final int MARGIN_DIVISOR = 10;

  private static final int RENEWALS = 6;

  /**
   * A reading of the monotonic clock, and of a clock that also advances while the machine sleeps
   * ({@link SleepClock}).
   */
  public record Moment(long monotonicMillis, long withSleepMillis) {
    long millisUntil(Moment later) {
      return Math.max(
          later.monotonicMillis - monotonicMillis, later.withSleepMillis - withSleepMillis);
    }
  }

  private final long trustedMillis;
  private Moment renewedAt;

  /**
   * @param openedAt when the request for the session was sent
   */
  public SessionLease(long timeoutMillis, Moment openedAt) {
    this.trustedMillis = timeoutMillis - timeoutMillis / MARGIN_DIVISOR;
    this.renewedAt = openedAt;
  }

  /**
   * Notes that a renewal was acknowledged.
   *
   * @param sentAt when the renewal was sent
   */
  public synchronized void renewed(Moment sentAt) {
    if (sentAt.monotonicMillis() > renewedAt.monotonicMillis()) {
      renewedAt = sentAt;
    }
  }

  /** Returns the time between two renewals. Several renewals may fail before the lease ends. */
  public long renewalIntervalMillis() {
    return trustedMillis / RENEWALS;
  }

  public boolean isValid(Moment now) {
    return remainingMillis(now) > 0;
  }

  /**
   * Returns how long the session is guaranteed to last without another renewal; 0 or less if it may
   * have expired.
   */
  public synchronized long remainingMillis(Moment now) {
    return trustedMillis - renewedAt.millisUntil(now);
  }
}
