package dev.mesh.task;

/**
 * A failure that a retry cannot fix. If a handler throws this exception, the task fails with the
 * exception's message.
 */
public final class PermanentFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public PermanentFailure(String message) {
    super(message);
  }
}
