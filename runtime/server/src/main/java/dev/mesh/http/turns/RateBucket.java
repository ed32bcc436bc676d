package dev.mesh.http.turns;

import java.util.OptionalLong;

/**
 * A token bucket that holds the permits of one second, and lends future permits to callers that
 * wait for them. A new rate begins with a full bucket. Thread-safe.
 */
final class RateBucket {
  private static final long SECOND_NANOS = 1_000_000_000;

  private int lastRate;

  /** The time at which the bucket is full again. */
  private long fullNanos;

  /**
   * Takes permits, and returns the nanoseconds until they may be used. Takes nothing and returns
   * nothing if that is longer than {@code maxWaitNanos}.
   *
   * @param rate the permits of a second, at least 1
   */
  synchronized OptionalLong take(int permits, int rate, long nowNanos, long maxWaitNanos) {
    if (rate != lastRate || fullNanos - nowNanos < 0) {
      lastRate = rate;
      fullNanos = nowNanos;
    }
    long costNanos = permits * SECOND_NANOS / rate;
    long waitNanos = Math.max(0, fullNanos - nowNanos + costNanos - SECOND_NANOS);
    if (waitNanos > maxWaitNanos) {
      return OptionalLong.empty();
    }
    fullNanos += costNanos;
    return OptionalLong.of(waitNanos);
  }
}
