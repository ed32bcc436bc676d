package dev.mesh.protocols.heartbeat;

import java.time.Duration;

/**
 * How a {@link FailureDetector} observes other peers. All peers of a mesh use the same values for
 * the constants below.
 *
 * @param interval the time between two pings to a peer
 * @param timeout the silence after which a peer is suspected; longer than the interval
 */
public record HeartbeatSettings(Duration interval, Duration timeout) {
  /**
   * How many peers observe each peer. In a mesh of up to {@code OBSERVERS + 1} peers, all peers
   * observe each other.
   */
  public static final int OBSERVERS = 9;

  /** The highest score of {@link LocalHealth}, as in Lifeguard (Dadgar et al. 2017, §V.A). */
  static final int MAX_LOCAL_HEALTH = 8;

  /** Each peer repeats an update {@code RETRANSMIT_FACTOR * log2(peers + 1)} times. */
  static final int RETRANSMIT_FACTOR = 4;

  /** The number of ticks in an interval. */
  static final int TICKS = 4;

  /** How long processor load alone may silence a peer, whatever the time-out is. */
  static final Duration BUSY_SILENCE = Duration.ofSeconds(5);

  /**
   * The same for a peer whose answers were already slow, see {@link ObservedPeer#patienceNanos}.
   */
  static final Duration MAX_BUSY_SILENCE = Duration.ofSeconds(30);

  public HeartbeatSettings {
    if (interval.toMillis() < TICKS || timeout.compareTo(interval) <= 0) {
      throw new IllegalArgumentException(
          ("heartbeat interval %s and time-out %s: use an interval of at least %d ms and a longer"
                  + " time-out")
              .formatted(interval, timeout, TICKS));
    }
  }

  /** Returns how often each peer repeats an update in a mesh of {@code peers} peers. */
  static int retransmissions(int peers) {
    return RETRANSMIT_FACTOR * (Integer.SIZE - Integer.numberOfLeadingZeros(peers));
  }

  /** Returns how often {@link FailureDetector.Input.Tick} must come. */
  public Duration tick() {
    return interval.dividedBy(TICKS);
  }

  /**
   * Returns how long it can take until all peers have noticed the same failure and have told each
   * other. Two peers may have last heard the failed peer up to two intervals apart, because a
   * message may have been lost.
   */
  public Duration agreement() {
    return interval.plus(tick()).multipliedBy(2);
  }

  /**
   * Returns how long a peer stays in the cluster after its links count as cut, which they do after
   * half the time-out. A peer that is only busy is heard again before its removal.
   */
  public Duration removalDelay() {
    Duration delay = BUSY_SILENCE.minus(timeout.dividedBy(2));
    return delay.isNegative() ? Duration.ZERO : delay;
  }
}
