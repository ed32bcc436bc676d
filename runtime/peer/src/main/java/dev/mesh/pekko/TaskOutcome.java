package dev.mesh.pekko;

/** The result of a task, or the reason why the caller gets none. */
public sealed interface TaskOutcome<R> {
  /** Returns the id of the task. */
  String id();

  /** A completed task. The result of a {@code Void} kind is null. */
  record Completed<R>(String id, R result) implements TaskOutcome<R> {}

  /**
   * A task without a result. A {@link dev.mesh.task.TasksException} with {@code NOT_COMPLETED} says
   * that the task has ended so. Any other cause is that of a failed call, and the task may go on.
   */
  record Failed<R>(String id, Throwable cause) implements TaskOutcome<R> {}
}
