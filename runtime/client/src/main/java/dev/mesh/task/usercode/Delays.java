package dev.mesh.task.usercode;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs short actions after a time, also for callers that hold a monitor. Thread-safe. */
public final class Delays {
  /**
   * The timer for virtual threads. They take its lock only inside a monitor, so a pinned thread
   * never queues behind one without a carrier, as it may at the JDK's shared timer.
   */
  private static final ScheduledThreadPoolExecutor FOR_VIRTUAL = newTimer();

  private Delays() {}

  private static ScheduledThreadPoolExecutor newTimer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            work -> {
              Thread thread = new Thread(null, work, "mesh-delays", 0, false);
              thread.setDaemon(true);
              return thread;
            });
    timer.setKeepAliveTime(1, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  /** Ends each delay at a whole millisecond, so that one wake-up of the timer serves many. */
  @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for the action
  public static void run(long millis, Runnable action) {
    long rest =
        millis == 0 ? 0 : Math.floorMod(-System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(1));
    long nanos = Math.min(TimeUnit.MILLISECONDS.toNanos(millis), Long.MAX_VALUE - rest) + rest;
    if (VirtualThreads.isCurrent()) {
      synchronized (FOR_VIRTUAL) {
        FOR_VIRTUAL.schedule(action, nanos, TimeUnit.NANOSECONDS);
      }
    } else {
      CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run).execute(action);
    }
  }
}
