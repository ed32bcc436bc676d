package dev.mesh.callbacks;

import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * One piece of work on a {@link Lane}. While it runs, it may be waiting for the calls that it has
 * made, or for the calls of their callbacks. Thread-safe.
 */
final class RunningCallback {
  private static final ThreadLocal<RunningCallback> OF_THREAD = new ThreadLocal<>();

  /** The callback that may be waiting for this one; null if there is none. */
  private volatile RunningCallback outer;

  private volatile boolean hasEnded;
  private Lane spareLane; // null until it is needed

  private RunningCallback() {}

  static void run(Runnable work) {
    RunningCallback before = OF_THREAD.get();
    RunningCallback callback = new RunningCallback();
    OF_THREAD.set(callback);
    try {
      work.run();
    } finally {
      callback.hasEnded = true;
      OF_THREAD.set(before);
    }
  }

  static Optional<RunningCallback> ofThisThread() {
    return Optional.ofNullable(OF_THREAD.get());
  }

  /** Notes that this callback gets the answer to a call of {@code caller}. */
  void answers(RunningCallback caller) {
    outer = caller.innermostRunning().orElse(null);
  }

  /** Returns this callback if it still runs, or else the nearest outer one that does. */
  Optional<RunningCallback> innermostRunning() {
    RunningCallback callback = this;
    while (callback != null && callback.hasEnded) {
      callback = callback.outer;
    }
    return Optional.ofNullable(callback);
  }

  /**
   * Returns a lane that takes one of the spare threads for the answers to this callback's calls.
   */
  synchronized Lane spareLane(Executor spareThreads) {
    if (spareLane == null) {
      spareLane = new Lane(1, spareThreads);
    }
    return spareLane;
  }
}
