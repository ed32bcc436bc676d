package dev.mesh.task.steps;

import java.util.Optional;

/**
 * Takes back the effect of a step or a child, in an exact kind. An undo is handler code that no
 * cancel stops, so its own effects belong in steps or children.
 *
 * <p>The undos of a task run after a cancel or a failure for good, the latest call first, once all
 * started work has ended. A step may have begun without any effect, so its undo must tolerate a key
 * that the other system has never seen. If an undo throws, its task is stuck.
 */
@FunctionalInterface
public interface Undo<T> {
  void run(Was<T> was) throws Exception;

  /** The call that an undo takes back. */
  interface Was<T> {
    /** Returns the idempotency key of the step, or the task id of the child. */
    String key();

    /** Returns the result; empty for a step that has none, and for the value {@code null}. */
    Optional<T> result();
  }
}
