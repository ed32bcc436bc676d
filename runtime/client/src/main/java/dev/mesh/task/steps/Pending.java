package dev.mesh.task.steps;

import com.fasterxml.jackson.core.type.TypeReference;
import java.util.Optional;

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

  /**
   * Works like {@link #get}, but skips a signal that cannot be read as the type of {@link #as}. A
   * skipped signal stays skipped, even if later code could read it. An exact kind instead sets such
   * a signal aside, and goes on waiting.
   *
   * @return empty for a skipped signal, and for the value {@code null}
   */
  default Optional<T> getOrSkip() throws Exception {
    return Optional.ofNullable(get());
  }

  /** Returns the same outcome, read from JSON. */
  <U> Pending<U> as(Class<U> type);

  /** Returns the same outcome, read from JSON as a generic type. */
  <U> Pending<U> as(TypeReference<U> type);

  /**
   * Sends a signal to a child of an exact kind's handler. The mesh delivers these signals once and
   * in order.
   *
   * @param value is written as JSON, unless it is a {@code byte[]}; null for none
   */
  default void signal(String name, Object value) {
    throw new UnsupportedOperationException(getClass().getName() + " does not implement signal");
  }

  /**
   * Cancels a child or a step of an exact kind's handler. A step's try is interrupted, unless the
   * step starts at most once, and no further try begins. Either may complete all the same, which
   * {@link #get} tells. Otherwise a step fails with {@link StepStopped}.
   */
  default void cancel() {
    throw new UnsupportedOperationException(getClass().getName() + " does not implement cancel");
  }
}
