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

  /**
   * Returns a guard that gives another thread the state that this thread has now, such as a user.
   */
  default ThreadGuard carrying() {
    return NONE;
  }
}
