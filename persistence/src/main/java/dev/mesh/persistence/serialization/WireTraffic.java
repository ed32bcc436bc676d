package dev.mesh.persistence.serialization;

import dev.mesh.persistence.Extensions;
import java.util.OptionalDouble;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Counts the messages that this actor system has sent: its {@link WireMessage}s, and the messages
 * on the streams between replicas. The messages of Pekko itself and of pBFT are not included. A
 * Pekko extension; thread-safe.
 */
public final class WireTraffic implements Extension {
  private static final AbstractExtensionId<WireTraffic> ID =
      Extensions.classic(system -> new WireTraffic(System::nanoTime));

  /** The shortest time over which a rate is meaningful. */
  private static final double MIN_SECONDS = 1;

  /** The time after which a new measurement of the rate begins. */
  private static final double SAMPLE_SECONDS = 30;

  private static final double NANOS_PER_SECOND = 1e9;

  private record Sample(long atNanos, long sent) {}

  private final LongSupplier nanoTime;
  private final LongAdder sent = new LongAdder();
  private Sample earlier;
  private Sample later;

  WireTraffic(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.earlier = new Sample(nanoTime.getAsLong(), 0);
    this.later = earlier;
  }

  public static WireTraffic get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  void countSent() {
    sent.increment();
  }

  /** Counts messages that were sent without Pekko's remoting. */
  public void countSent(int messages) {
    sent.add(messages);
  }

  /** Returns the number of messages sent since the actor system was started. */
  public long sent() {
    return sent.sum();
  }

  /**
   * Returns the messages sent per second, averaged over the last 30 to 60 s. The period is longer
   * if this method is called rarely. The result is empty during the first second of counting.
   */
  public synchronized OptionalDouble sentPerSecond() {
    Sample now = new Sample(nanoTime.getAsLong(), sent.sum());
    if (seconds(later, now) >= SAMPLE_SECONDS) {
      earlier = later;
      later = now;
    }
    double seconds = seconds(earlier, now);
    return seconds < MIN_SECONDS
        ? OptionalDouble.empty()
        : OptionalDouble.of((now.sent() - earlier.sent()) / seconds);
  }

  private static double seconds(Sample from, Sample to) {
    return (to.atNanos() - from.atNanos()) / NANOS_PER_SECOND;
  }
}
