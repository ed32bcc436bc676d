package dev.mesh.protocols.placement;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import java.util.OptionalDouble;

/**
 * The recent runs of one kind of task at one peer, as moving averages.
 *
 * @param successRate the share of runs that have succeeded, 0 to 1
 * @param runMillis the duration of a successful run; empty until a run has succeeded
 */
public record Performance(double successRate, OptionalDouble runMillis) {
  /** The performance before the first run. It has the best score, so that a new peer gets tasks. */
  public static final Performance UNTRIED = new Performance(1, OptionalDouble.empty());

  /** The weight of the latest run in the averages. */
  private static final double LATEST = 1.0 / 8;

  /**
   * Added to both durations in a comparison, because differences between very short runs are noise.
   */
  private static final double NOISE_MILLIS = 10;

  public Performance afterSuccess(double millis) {
    return new Performance(
        average(successRate, 1), OptionalDouble.of(average(runMillis.orElse(millis), millis)));
  }

  /**
   * Returns the performance after a failed run. The average duration is unchanged, so failing
   * quickly does not make a peer look fast.
   */
  public Performance afterFailure() {
    return new Performance(average(successRate, 0), runMillis);
  }

  /** Takes one failure back, because the task has turned out to fail at other workers, too. */
  public Performance withoutFailure() {
    return new Performance(Math.min(1, successRate / (1 - LATEST)), runMillis);
  }

  private static double average(double before, double latest) {
    return before + LATEST * (latest - before);
  }

  /** Returns the success rate times the speed relative to the fastest peer, 0 to 1. */
  public double score(double fastestMillis) {
    return runMillis.isEmpty()
        ? successRate
        : successRate * (fastestMillis + NOISE_MILLIS) / (runMillis.getAsDouble() + NOISE_MILLIS);
  }

  public void writeTo(BinaryWriter out) {
    out.i64(Double.doubleToLongBits(successRate)).flag(runMillis.isPresent());
    runMillis.ifPresent(millis -> out.i64(Double.doubleToLongBits(millis)));
  }

  public static Performance readFrom(BinaryReader in) {
    double successRate = Double.longBitsToDouble(in.i64());
    return new Performance(
        successRate,
        in.flag() ? OptionalDouble.of(Double.longBitsToDouble(in.i64())) : OptionalDouble.empty());
  }
}
