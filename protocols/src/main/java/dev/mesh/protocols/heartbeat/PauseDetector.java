package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.Quorum;
import java.util.Collection;
import java.util.OptionalLong;

/**
 * Detects pauses of this process (SIGSTOP, a long garbage collection) by noticing that a tick is
 * late. Times are nanoseconds.
 */
final class PauseDetector {
  private final long tickNanos;
  private final long toleranceNanos;
  private OptionalLong tickedAt = OptionalLong.empty();

  /**
   * When the last pause ended; empty once a majority of the peers has answered after that pause.
   */
  private OptionalLong pauseEndedAt = OptionalLong.empty();

  /**
   * Creates a detector that has seen no tick yet.
   *
   * @param tickNanos the time between two ticks
   * @param toleranceNanos how late a tick may be without counting as a pause
   */
  PauseDetector(long tickNanos, long toleranceNanos) {
    this.tickNanos = tickNanos;
    this.toleranceNanos = toleranceNanos;
  }

  /**
   * Returns the length of the pause that has just ended; 0 if there was no pause. Reports each
   * pause once.
   */
  long detectPause(long nowNanos) {
    long lateNanos = tickedAt.isEmpty() ? 0 : nowNanos - tickedAt.getAsLong() - tickNanos;
    if (lateNanos <= toleranceNanos) {
      return 0;
    }
    tickedAt = OptionalLong.of(nowNanos);
    pauseEndedAt = OptionalLong.of(nowNanos);
    return lateNanos;
  }

  /** Records a tick and returns whether it was the first. */
  boolean tick(long nowNanos) {
    boolean isFirst = tickedAt.isEmpty();
    tickedAt = OptionalLong.of(nowNanos);
    return isFirst;
  }

  /** Checks whether a majority has answered pings that were sent after the pause. */
  void checkAnswers(Collection<ObservedPeer> observed) {
    if (pauseEndedAt.isPresent()) {
      long since = pauseEndedAt.getAsLong();
      long answers = observed.stream().filter(peer -> peer.hasAnsweredPingSince(since)).count();
      if (Quorum.isMajority((int) answers + 1, observed.size() + 1)) {
        pauseEndedAt = OptionalLong.empty();
      }
    }
  }

  /** Returns whether a majority has answered since the last pause, or there has been no pause. */
  boolean hasRecovered() {
    return pauseEndedAt.isEmpty();
  }
}
