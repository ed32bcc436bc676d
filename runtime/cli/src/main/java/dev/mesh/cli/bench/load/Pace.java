package dev.mesh.cli.bench.load;

import java.util.OptionalDouble;

/**
 * Decides when the operations of a load begin. At a fixed rate, a latency runs from the planned
 * start, so that it includes the wait for a free client (Tene, "How NOT to Measure Latency"). Not
 * thread-safe.
 */
final class Pace {
  private static final double NANOS_PER_SECOND = 1e9;

  private final OptionalDouble perSecond;
  private final long firstNanos;
  private long begun;

  /**
   * @param perSecond empty to begin an operation whenever a client is free
   */
  Pace(OptionalDouble perSecond, long nowNanos) {
    this.perSecond = perSecond;
    this.firstNanos = nowNanos;
  }

  /** Returns the planned start of the next operation, which may be long ago. */
  long nextNanos(long nowNanos) {
    return perSecond.isEmpty()
        ? nowNanos
        : firstNanos + Math.round(begun * NANOS_PER_SECOND / perSecond.getAsDouble());
  }

  void advance() {
    begun++;
  }
}
