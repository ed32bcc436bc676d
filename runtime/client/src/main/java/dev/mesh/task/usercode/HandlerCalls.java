package dev.mesh.task.usercode;

import java.util.concurrent.Executor;

/**
 * Marks the threads that work for a handler or a step. Their reads get no stale answers, because a
 * history would keep the decision that follows.
 */
public final class HandlerCalls {
  private static final ThreadLocal<Boolean> IS_MARKED = new ThreadLocal<>();

  private HandlerCalls() {}

  /** Marks this thread, until it calls {@link #leave}. */
  public static void enter() {
    IS_MARKED.set(true);
  }

  public static void leave() {
    IS_MARKED.remove();
  }

  public static boolean isOnThisThread() {
    return IS_MARKED.get() != null;
  }

  /** Returns an executor whose work has the mark if this thread has it. */
  public static Executor carriedTo(Executor threads) {
    return isOnThisThread() ? work -> threads.execute(() -> runMarked(work)) : threads;
  }

  private static void runMarked(Runnable work) {
    boolean wasMarked = isOnThisThread();
    enter();
    try {
      work.run();
    } finally {
      if (!wasMarked) {
        leave();
      }
    }
  }
}
