package dev.mesh.workflow;

/** Runs the tasks of a {@link Kind}. It may block, and runs again from its top after each wait. */
@FunctionalInterface
public interface Handler<P, R> {
  /**
   * Returns the result. An exception fails the attempt, and a {@code PermanentFailure} the task.
   */
  R run(P payload, Steps steps) throws Exception;
}
