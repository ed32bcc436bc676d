package dev.mesh.task.steps;

import com.fasterxml.jackson.core.type.TypeReference;

/**
 * The outcome of a step, a child, a timer or a signal that a handler has not waited for yet. It
 * belongs to one run of that handler.
 */
public interface Pending<T> {
  /**
   * Waits for the outcome, and returns it. Like any wait, this may end the present run.
   *
   * @throws Exception the failure of a step, or a {@code TasksException} if a task has ended
   *     without a result
   */
  T get() throws Exception;

  /** Returns the same outcome, read from JSON. */
  <U> Pending<U> as(Class<U> type);

  /** Returns the same outcome, read from JSON as a generic type. */
  <U> Pending<U> as(TypeReference<U> type);
}
