package dev.mesh.workflow;

/** Runs the tasks of a {@link Kind}. It may block, and runs again from its top after each wait. */
@FunctionalInterface
public interface Handler<P, R> {
  /**
   * Returns the result, or a stage, a {@code Future} or a {@code Mono} that is then awaited. An
   * exception fails the attempt, and a {@code PermanentFailure} the task.
   */
  R run(P payload, Steps steps) throws Exception;
}
