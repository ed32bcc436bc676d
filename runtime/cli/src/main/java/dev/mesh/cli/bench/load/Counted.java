package dev.mesh.cli.bench.load;

/**
 * The measurements of a period of load.
 *
 * @param lastCounter the highest answer of a {@link BenchServer} so far; 0 for other loads
 */
public record Counted(
    long operations, long errors, long lastCounter, double seconds, Latencies latencies) {
  public double perSecond() {
    return operations / seconds;
  }

  /** Returns the measurements of this period and the next one together. */
  public Counted plus(Counted next) {
    return new Counted(
        operations + next.operations,
        errors + next.errors,
        next.lastCounter,
        seconds + next.seconds,
        latencies.plus(next.latencies));
  }
}
