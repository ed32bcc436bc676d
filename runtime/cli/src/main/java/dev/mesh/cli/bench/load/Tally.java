package dev.mesh.cli.bench.load;

import org.HdrHistogram.Histogram;

/** The running counts of a {@link BenchLoad}. Not thread-safe. */
final class Tally {

  private final Histogram nanos = new Histogram(Latencies.SIGNIFICANT_DIGITS);
  private long errors;
  private long takenAtNanos = System.nanoTime();

  void addOperation(long latencyNanos) {
    nanos.recordValue(latencyNanos);
  }

  void addError() {
    errors++;
  }

  /** Returns the counts since the last call, or since the start, and resets them. */
  Counted take(long lastCounter) {
    long now = System.nanoTime();
    double seconds = (now - takenAtNanos) / 1e9;
    Counted counted =
        new Counted(nanos.getTotalCount(), errors, lastCounter, seconds, Latencies.of(nanos));
    errors = 0;
    nanos.reset();
    takenAtNanos = now;
    return counted;
  }
}
