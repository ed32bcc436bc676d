package dev.mesh.callbacks;

import java.util.ArrayList;
import java.util.List;

/**
 * The requests for locks that a handler or one try of a step has made on its thread. The peer's
 * session outlives that work, so it would keep a lock for ever that is granted after an interrupt.
 */
public final class LockScope {
  private static final ThreadLocal<LockScope> OF_THREAD = new ThreadLocal<>();

  private final LockScope outer = OF_THREAD.get();
  private final List<CallbackFuture<?>> requests = new ArrayList<>();

  private LockScope() {}

  /** Records the requests of this thread until {@link #end}. Such pairs may be nested. */
  public static void begin() {
    OF_THREAD.set(new LockScope());
  }

  /** Withdraws the requests since {@link #begin} that an interrupt has left without a taker. */
  public static void end(boolean isByInterrupt) {
    LockScope ended = OF_THREAD.get();
    OF_THREAD.set(ended.outer);
    ended.requests.forEach(it -> it.callerEnded(isByInterrupt));
  }

  /** Records a request, if this thread has begun a scope. */
  static void record(CallbackFuture<?> request) {
    LockScope scope = OF_THREAD.get();
    if (scope != null) {
      scope.requests.removeIf(CallbackFuture::isTaken);
      scope.requests.add(request);
    }
  }
}
