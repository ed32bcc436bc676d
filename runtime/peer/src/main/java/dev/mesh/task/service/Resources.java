package dev.mesh.task.service;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.task.telemetry.ProcessorLoad;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Measures the free processor time and heap. Thread-safe. */
public final class Resources {
  /**
   * Load changes up to this size are ignored, because every reported change is sent to other peers.
   */
  private static final double TOLERANCE = 0.2;

  /** The load is read at most this often. */
  private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final ProcessorLoad machine;
  private final LongSupplier nowNanos;
  private long measuredNanos;
  private OptionalDouble cpu = OptionalDouble.empty();
  private int cpuPercent = Heat.UNKNOWN_PERCENT;

  public Resources() {
    this(ProcessorLoad.OF_JVM, System::nanoTime);
  }

  Resources(ProcessorLoad machine, LongSupplier nowNanos) {
    this.machine = machine;
    this.nowNanos = nowNanos;
    this.measuredNanos = nowNanos.getAsLong() - MEASURE_NANOS;
  }

  /** Returns the used share of the processors, roughly; empty while the platform has no value. */
  public synchronized OptionalDouble cpu() {
    measure();
    return cpu;
  }

  /**
   * Returns the load for the standing bid, or {@link Heat#UNKNOWN_PERCENT}. Unlike {@link #cpu},
   * which all peers get by gossip, it also follows a small change that crosses a threshold of
   * {@link Heat}.
   */
  public synchronized int cpuPercent() {
    measure();
    return cpuPercent;
  }

  private void measure() {
    long now = nowNanos.getAsLong();
    if (now - measuredNanos < MEASURE_NANOS) {
      return;
    }
    measuredNanos = now;
    int percent = machine.percent();
    double busy = percent == Heat.UNKNOWN_PERCENT ? machine.latestShare() : percent / 100.0;
    boolean isKnown = busy >= 0 && busy <= 1;
    if (isKnown && (cpu.isEmpty() || Math.abs(busy - cpu.getAsDouble()) > TOLERANCE)) {
      cpu = OptionalDouble.of(inTenths(busy));
    }
    if (Heat.of(percent) != Heat.of(cpuPercent)
        || Math.abs(percent - cpuPercent) > 100 * TOLERANCE) {
      cpuPercent = percent;
    }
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
