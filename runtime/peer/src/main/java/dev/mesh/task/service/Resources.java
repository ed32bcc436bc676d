package dev.mesh.task.service;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;

/** Measures the free processor time and heap. Thread-safe. */
public final class Resources {
  /**
   * Load changes up to this size are ignored, because every reported change is sent to other peers.
   */
  private static final double TOLERANCE = 0.2;

  /** The load is the mean over at least this time. */
  private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final OperatingSystemMXBean machine =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  private long measuredNanos = System.nanoTime() - MEASURE_NANOS;
  private OptionalDouble cpu = OptionalDouble.empty();

  /** Returns the used share of the processors, roughly; empty while the platform has no value. */
  public synchronized OptionalDouble cpu() {
    long now = System.nanoTime();
    if (now - measuredNanos >= MEASURE_NANOS) {
      measuredNanos = now;
      double busy = machine.getCpuLoad();
      boolean isKnown = busy >= 0 && busy <= 1;
      if (isKnown && (cpu.isEmpty() || Math.abs(busy - cpu.getAsDouble()) > TOLERANCE)) {
        cpu = OptionalDouble.of(inTenths(busy));
      }
    }
    return cpu;
  }

  /** Returns the free share of processor time or heap, whichever is smaller: 0 to 1. */
  public double free() {
    OptionalDouble busy = cpu();
    return inTenths(Math.min(1 - busy.orElse(0), freeHeap()));
  }

  /** Rounds a share to tenths, because every reported change is sent to other peers. */
  private static double inTenths(double share) {
    return Math.round(share * 10) / 10.0;
  }

  private static double freeHeap() {
    Runtime runtime = Runtime.getRuntime();
    long used = runtime.totalMemory() - runtime.freeMemory();
    return 1 - (double) used / runtime.maxMemory();
  }
}
