package dev.mesh.testkit;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * A bad link of a {@link ProxyNetwork}. As with TCP, all bytes arrive in order, and a lost packet
 * holds back the bytes behind it until it has been sent again.
 *
 * @param delay the time that bytes take in one direction
 * @param bytesPerSecond the rate of each connection
 * @param loss the share of the packets that are lost, from 0 to below 1
 */
public record LinkQuality(Duration delay, long bytesPerSecond, double loss) {
  private static final int PACKET_BYTES = 1_448;
  private static final Duration FIRST_TIMEOUT = Duration.ofMillis(200);
  private static final int MAX_DOUBLINGS = 9;

  public LinkQuality {
    if (delay.isNegative() || bytesPerSecond < 1 || !(loss >= 0 && loss < 1)) {
      throw new IllegalArgumentException(
          "a link cannot have the delay %s, %d bytes/s and the loss %s; give a delay from 0, a rate from 1, and a loss from 0 to below 1"
              .formatted(delay, bytesPerSecond, loss));
    }
  }

  /** Draws the time until these bytes have arrived. */
  Duration timeFor(int bytes, RandomGenerator random) {
    Duration time = delay.plusNanos(bytes * 1_000_000_000L / bytesPerSecond);
    for (int sent = 0; sent < bytes; sent += PACKET_BYTES) {
      for (int losses = 0; losses < MAX_DOUBLINGS && random.nextDouble() < loss; losses++) {
        time = time.plus(FIRST_TIMEOUT.multipliedBy(1L << losses));
      }
    }
    return time;
  }
}
