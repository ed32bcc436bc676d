package dev.mesh.protocols;

import java.time.Duration;

/**
 * Exponential back-off: each failure in a row doubles the pause before the next attempt.
 *
 * @param first the pause after the first failure
 * @param longest the limit for all pauses
 */
public record Backoff(Duration first, Duration longest) {
  /** Further doublings could overflow. This many turn a millisecond into more than three weeks. */
  private static final int MAX_DOUBLINGS = 31;

  /** Returns the pause after this many failures in a row; zero after none. */
  public Duration after(long failures) {
    if (failures < 1) {
      return Duration.ZERO;
    }
    Duration doubled = first.multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS));
    return doubled.compareTo(longest) < 0 ? doubled : longest;
  }
}
