package dev.mesh.task.replay.flow;

/**
 * Says that only an operator can let the task go on. The run reports its cause, and no handler sees
 * it.
 */
public final class Stuck extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates the mark for a cause whose message says all. */
  public Stuck(Throwable cause) {
    this(cause, "");
  }

  /** Creates the mark with a text that follows the cause's message in the task's error. */
  Stuck(Throwable cause, String addition) {
    super(addition, cause);
  }
}
