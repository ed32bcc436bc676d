package dev.mesh.task.telemetry;

import com.sun.management.OperatingSystemMXBean;
import dev.mesh.protocols.placement.Heat;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * The recent load of the machine's processors, or of a {@linkplain QuotaLoad quota}. It has no
 * thread, and measures when it is asked. Thread-safe.
 */
public final class ProcessorLoad {
  /** All peers and workers share this one, because each reading restarts the JVM's measurement. */
  public static final ProcessorLoad OF_JVM =
      new ProcessorLoad(ofPlatform(), () -> System.nanoTime() / 1_000_000);

  private static final long SHORTEST_MILLIS = 1_000;

  /** A shorter measurement is blended with the earlier ones, so that a spike moves no work. */
  private static final double MEAN_MILLIS = 3_000;

  /** A longer measurement says too little about the present. */
  private static final long LONGEST_MILLIS = 60_000;

  private final DoubleSupplier platform;
  private final LongSupplier nowMillis;
  private long measuredMillis;
  private double latest;
  private double share = Double.NaN;

  /**
   * @param platform returns the busy share since its last call; outside 0 to 1 if it is unknown
   * @param nowMillis reads a monotonic clock
   */
  public ProcessorLoad(DoubleSupplier platform, LongSupplier nowMillis) {
    this.platform = platform;
    this.nowMillis = nowMillis;
    this.measuredMillis = nowMillis.getAsLong();
    this.latest = platform.getAsDouble(); // begins the first measurement
  }

  /** Returns 0 to 100, or {@link Heat#UNKNOWN_PERCENT}. */
  public synchronized int percent() {
    long millis = nowMillis.getAsLong() - measuredMillis;
    if (millis >= SHORTEST_MILLIS) {
      measuredMillis += millis;
      latest = platform.getAsDouble();
      if (latest >= 0 && latest <= 1 && millis <= LONGEST_MILLIS) {
        double weight = Math.min(1, millis / MEAN_MILLIS);
        share = Double.isNaN(share) ? latest : share + weight * (latest - share);
      } else {
        share = Double.NaN;
      }
    }
    return Double.isNaN(share) ? Heat.UNKNOWN_PERCENT : (int) Math.round(100 * share);
  }

  /** Returns the platform's latest reading, which may cover any time; outside 0 to 1 if unknown. */
  public synchronized double latestShare() {
    return latest;
  }

  private static DoubleSupplier ofPlatform() {
    QuotaLoad quota = new QuotaLoad(Path.of("/"), System::nanoTime);
    return () -> quota.measure().orElseGet(ProcessorLoad::readMachine);
  }

  private static double readMachine() {
    try {
      return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getCpuLoad();
    } catch (RuntimeException | LinkageError | InternalError e) {
      // A runtime that jlink has made may lack the module, and some JDKs fail on newer cgroups.
      return Double.NaN;
    }
  }
}
