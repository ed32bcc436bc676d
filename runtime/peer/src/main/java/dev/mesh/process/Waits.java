package dev.mesh.process;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Bounded waits that an interrupt does not end, because a cancelled task must still stop its
 * command. They keep the interrupt for the caller.
 */
final class Waits {
  private static final long MAX_PAUSE_MILLIS = 32;

  private Waits() {}

  interface Wait<T> {
    T atMost(long nanos) throws InterruptedException;
  }

  static <T> T uninterruptibly(Duration timeout, Wait<T> wait) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    boolean wasInterrupted = false;
    try {
      while (true) {
        try {
          return wait.atMost(endNanos - System.nanoTime());
        } catch (InterruptedException e) {
          wasInterrupted = true;
        }
      }
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Polls a condition. Returns false after the time-out. */
  static boolean until(Duration timeout, BooleanSupplier condition) {
    return uninterruptibly(timeout, nanos -> poll(System.nanoTime() + nanos, condition));
  }

  private static boolean poll(long endNanos, BooleanSupplier condition)
      throws InterruptedException {
    for (long pause = 1; !condition.getAsBoolean(); pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
      long leftNanos = endNanos - System.nanoTime();
      if (leftNanos <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.sleep(Math.min(leftNanos, TimeUnit.MILLISECONDS.toNanos(pause)));
    }
    return true;
  }
}
