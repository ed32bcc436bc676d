package dev.mesh.protocols.heartbeat;

import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when the connections to a peer that answers no ping are replaced. While packets are lost,
 * TCP doubles the time between its retransmissions (RFC 6298, §5.5). So after a repair, an old
 * connection can stay silent for as long as the cut has lasted, while a new connection works at
 * once.
 *
 * <p>One replacement is usually enough, because the new connection cannot open before the repair.
 * So further replacements come ever more rarely. Times are nanoseconds.
 */
final class ReconnectTimer {
  /** The pauses before the replacements. A busy peer answers before the first pause is over. */
  private static final Backoff PAUSES =
      new Backoff(HeartbeatSettings.BUSY_SILENCE, Duration.ofMinutes(1));

  /** The number of the current pause. A peer that has never answered may still be starting. */
  private int round = 2;

  /** When the current pause began; empty if no ping was sent since the last answer. */
  private OptionalLong sinceNanos = OptionalLong.empty();

  void markPinged(long nowNanos) {
    if (sinceNanos.isEmpty()) {
      sinceNanos = OptionalLong.of(nowNanos);
    }
  }

  void markAnswer() {
    round = 1;
    sinceNanos = OptionalLong.empty();
  }

  /** Subtracts a pause of this peer from the time that it has waited. */
  void excusePause(long pauseNanos, long nowNanos) {
    sinceNanos.ifPresent(
        since -> sinceNanos = OptionalLong.of(Math.min(nowNanos, since + pauseNanos)));
  }

  /**
   * Returns whether to replace the connections now, and begins the next pause if so.
   *
   * @param minPauseNanos prolongs the current pause to this time
   */
  boolean tick(long nowNanos, long minPauseNanos) {
    long pauseNanos = Math.max(minPauseNanos, PAUSES.after(round).toNanos());
    if (nowNanos - sinceNanos.orElse(nowNanos) < pauseNanos) {
      return false;
    }
    round++;
    sinceNanos = OptionalLong.of(nowNanos);
    return true;
  }
}
