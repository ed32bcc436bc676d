package dev.mesh.task.replay.flow;

/**
 * Says that only an operator can let the task go on. The run reports its cause, and no handler sees
 * it.
 */
public final class Stuck extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public Stuck(Throwable cause) {
    super(cause);
  }
}
