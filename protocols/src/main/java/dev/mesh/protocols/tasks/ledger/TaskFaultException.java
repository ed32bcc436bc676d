package dev.mesh.protocols.tasks.ledger;

import java.util.Optional;

/**
 * A rule of the ledger has thrown. That is a defect of this program; the stored data is sound. The
 * state or the desk that has thrown must not be used again.
 */
public final class TaskFaultException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String task;

  /**
   * @param task the id of the task that the rule was working on; empty text if there was none
   */
  public TaskFaultException(String task, Throwable cause) {
    super(
        "a rule has failed%s: %s".formatted(task.isEmpty() ? "" : " on task '" + task + "'", cause),
        cause);
    this.task = task;
  }

  /** Returns the id of the task that the rule was working on. */
  public Optional<String> task() {
    return task.isEmpty() ? Optional.empty() : Optional.of(task);
  }
}
