package dev.mesh.cli.bench.load;

import org.HdrHistogram.Histogram;

/** The distribution of the latencies of operations. Immutable. */
public final class Latencies {
  static final int SIGNIFICANT_DIGITS = 3;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double PERCENT = 100;

  private final Histogram nanos;

  private Latencies(Histogram nanos) {
    this.nanos = nanos;
  }

  /** Copies the current content of {@code nanos}. */
  public static Latencies of(Histogram nanos) {
    return new Latencies(nanos.copy());
  }

  public Latencies plus(Latencies other) {
    Histogram both = nanos.copy();
    both.add(other.nanos);
    return new Latencies(both);
  }

  public double percentileMillis(double fraction) {
    return nanos.getValueAtPercentile(fraction * PERCENT) / NANOS_PER_MILLI;
  }
}
