package dev.mesh.protocols.reputation;

import dev.mesh.protocols.reputation.ReputationEvent.Aspect;
import java.util.EnumMap;
import java.util.Map;

/**
 * This peer's observations of one other peer: the weights of good and bad events (Jøsang and
 * Ismail, The Beta Reputation System, 2002, §3). Both weights decay over time, so a score returns
 * to neutral if nothing new happens. Times are milliseconds of a monotonic clock.
 */
final class Experience {
  /** The prior weight of both good and bad events. It makes the score neutral before any event. */
  static final double PRIOR = 1;

  /** Observations about a peer are forgotten when their total weight falls below this value. */
  private static final double NEGLIGIBLE = 0.01;

  private static final class Counts {
    double good;
    double bad;

    void fade(double factor) {
      good *= factor;
      bad *= factor;
    }

    void add(boolean isGood, double weight) {
      if (isGood) {
        good += weight;
      } else {
        bad += weight;
      }
    }
  }

  private final Map<Aspect, Counts> counts = new EnumMap<>(Aspect.class);
  private long fadedAt;

  /** When the last event was seen. */
  private long lastSeen;

  Experience(long now) {
    this.fadedAt = now;
    this.lastSeen = now;
  }

  void add(ReputationEvent event, int times, long now, long halfLifeMillis) {
    fade(now, halfLifeMillis);
    lastSeen = fadedAt;
    Counts held = counts.computeIfAbsent(event.aspect, any -> new Counts());
    double weight = Math.min(event.weight * times, event.aspect.maxWeight);
    double room = event.aspect.maxWeight - weight;
    if (held.good + held.bad > room) {
      held.fade(room / (held.good + held.bad));
    }
    held.add(event.isGood, weight);
  }

  /** Applies the decay up to {@code now}. Call this before reading any value. */
  Experience fade(long now, long halfLifeMillis) {
    if (now > fadedAt) {
      double left = Math.pow(0.5, (double) (now - fadedAt) / halfLifeMillis);
      counts.values().forEach(held -> held.fade(left));
      fadedAt = now;
    }
    return this;
  }

  boolean isForgotten() {
    return good() + bad() < NEGLIGIBLE;
  }

  double good() {
    return counts.values().stream().mapToDouble(held -> held.good).sum();
  }

  double bad() {
    return counts.values().stream().mapToDouble(held -> held.bad).sum();
  }

  /** Returns the expected share of good events, in [0, 1]. */
  double score() {
    return (PRIOR + good()) / (2 * PRIOR + good() + bad());
  }

  long lastSeen() {
    return lastSeen;
  }
}
