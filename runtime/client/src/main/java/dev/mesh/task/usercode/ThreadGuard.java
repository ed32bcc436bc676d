package dev.mesh.task.usercode;

import java.util.Optional;

/** A framework's care for the state that a handler or a step leaves on its thread. */
@FunctionalInterface
public interface ThreadGuard {
  ThreadGuard NONE = () -> Optional::empty;

  /** The time that one thread spends in a handler or in a step. Scopes may be nested. */
  @FunctionalInterface
  interface Scope {
    /** Clears the thread. Returns a warning without its subject, like "has left X open". */
    Optional<String> leave();
  }

  Scope enter();

  /** Returns whether this thread is in a transaction that may write. */
  default boolean isInTransaction() {
    return false;
  }

  /** Returns a guard that gives any thread the state that this thread has now, such as a user. */
  default ThreadGuard snapshot() {
    return NONE;
  }

  /** Works like {@link #snapshot}, and leaves this thread as it is. */
  default ThreadGuard carrying() {
    Thread source = Thread.currentThread();
    ThreadGuard state = snapshot();
    return () -> (source.equals(Thread.currentThread()) ? NONE : state).enter();
  }
}
