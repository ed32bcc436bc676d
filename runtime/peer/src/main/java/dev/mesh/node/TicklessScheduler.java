package dev.mesh.node;

import com.typesafe.config.Config;
import java.io.Closeable;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.actor.SchedulerTask;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * A scheduler for Pekko that sleeps until the next timer is due. Pekko's own scheduler wakes up 100
 * times a second, even in an idle peer.
 *
 * <p>One-shot timers fire within a millisecond of their due time. Repeated timers fire at multiples
 * of their interval, so that several timers share one wake-up. The second run may therefore come
 * less than an interval after the first. Set by {@code pekko.scheduler.implementation}.
 * Thread-safe.
 */
public final class TicklessScheduler extends AbstractScheduler implements Closeable {
  /** Timers with a longer interval are not aligned, because they wake up the thread rarely. */
  private static final long MAX_ALIGNED_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final double MILLIS_PER_SECOND = 1000;

  private final ScheduledThreadPoolExecutor timer;

  /** Tasks that must run when the scheduler closes, if they have not run by then. */
  private final Set<Runnable> runOnClose = ConcurrentHashMap.newKeySet();

  /** Pekko calls this constructor by reflection. */
  public TicklessScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
    timer = new ScheduledThreadPoolExecutor(1, threads);
    timer.setRemoveOnCancelPolicy(true);
  }

  @Override
  public double maxFrequency() {
    return MILLIS_PER_SECOND;
  }

  @Override
  public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
    return startTimer(delay.toNanos(), task, executor);
  }

  @Override
  public Cancellable scheduleWithFixedDelay(
      FiniteDuration initialDelay, FiniteDuration delay, Runnable task, ExecutionContext executor) {
    return new Repeated(delay, task, executor).start(initialDelay);
  }

  /** Implements Pekko's {@code scheduleAtFixedRate}, which calls this method. */
  @Override
  @SuppressWarnings("deprecation") // deprecated for callers only
  public Cancellable schedule(
      FiniteDuration initialDelay,
      FiniteDuration interval,
      Runnable task,
      ExecutionContext executor) {
    return new Repeated(interval, task, executor).start(initialDelay);
  }

  /** Stops the thread. Pending timers never fire, except for tasks that must run on close. */
  @Override
  public void close() {
    timer.shutdownNow();
    runOnClose.removeIf(
        task -> {
          task.run();
          return true;
        });
  }

  private Cancellable startTimer(long delayNanos, Runnable task, ExecutionContext executor) {
    if (task instanceof Scheduler.TaskRunOnClose) {
      runOnClose.add(task);
    }
    try {
      Future<?> fires =
          timer.schedule(() -> fire(task, executor), delayNanos, TimeUnit.NANOSECONDS);
      return new Single(fires, task, executor);
    } catch (RejectedExecutionException e) {
      runOnClose.remove(task);
      String why = "the scheduler is closed: its actor system has ended";
      throw new IllegalStateException(why, new SchedulerException(why)); // Pekko looks at the cause
    }
  }

  private void fire(Runnable task, ExecutionContext executor) {
    runOnClose.remove(task);
    try {
      executor.execute(task);
    } catch (RuntimeException e) {
      executor.reportFailure(e);
    }
  }

  /**
   * Returns the delay until the next run of a repeated timer, given that the timer fires at {@code
   * nowNanos}.
   */
  static long nextDelayNanos(long nowNanos, long intervalNanos) {
    return intervalNanos > MAX_ALIGNED_NANOS
        ? intervalNanos
        : intervalNanos - Math.floorMod(nowNanos, intervalNanos);
  }

  /** A timer that fires once. */
  private record Single(Future<?> fires, Runnable task, ExecutionContext executor)
      implements Cancellable {
    @Override
    public boolean cancel() {
      boolean cancelled = fires.cancel(false);
      if (cancelled && task instanceof SchedulerTask listener) {
        executor.execute(listener::cancelled);
      }
      return cancelled;
    }

    @Override
    public boolean isCancelled() {
      return fires.isCancelled();
    }
  }

  /** A timer that is started again after each run of its task. */
  private final class Repeated implements Cancellable, Runnable {
    private final long intervalNanos;
    private final Runnable task;
    private final ExecutionContext executor;
    private final AtomicBoolean cancelled = new AtomicBoolean();
    private volatile Cancellable next;

    Repeated(FiniteDuration interval, Runnable task, ExecutionContext executor) {
      this.intervalNanos = interval.toNanos();
      this.task = task;
      this.executor = executor;
      if (intervalNanos <= 0) {
        throw new IllegalArgumentException(
            "a timer cannot repeat every %s: the interval must be positive".formatted(interval));
      }
    }

    Repeated start(FiniteDuration initialDelay) {
      next = startTimer(initialDelay.toNanos(), this, executor);
      return this;
    }

    @Override
    public void run() {
      if (cancelled.get()) {
        return;
      }
      try {
        task.run();
        startAgain();
      } catch (SchedulerException e) {
        cancelled.set(true); // the actor that owns the timer has stopped
      }
    }

    private void startAgain() {
      try {
        next = startTimer(nextDelayNanos(System.nanoTime(), intervalNanos), this, executor);
      } catch (IllegalStateException e) {
        cancelled.set(true); // the actor system has ended
      }
      if (cancelled.get()) {
        next.cancel();
      }
    }

    @Override
    public boolean cancel() {
      boolean first = cancelled.compareAndSet(false, true);
      next.cancel();
      return first;
    }

    @Override
    public boolean isCancelled() {
      return cancelled.get();
    }
  }
}
