package dev.mesh.task.usercode;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Runs short actions after a time. Thread-safe. */
public final class Delays {
  private Delays() {}

  /** Ends each delay at a whole millisecond, so that one wake-up of the timer serves many. */
  public static void run(long millis, Runnable action) {
    long rest =
        millis == 0 ? 0 : Math.floorMod(-System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(1));
    long nanos = Math.min(TimeUnit.MILLISECONDS.toNanos(millis), Long.MAX_VALUE - rest) + rest;
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run).execute(action);
  }
}
