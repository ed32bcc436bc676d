package dev.mesh.task;

import dev.mesh.protocols.MeshException;

/**
 * A failure that a retry cannot fix. If a handler throws this exception, the task fails with the
 * exception's message. Extend this class to give such a failure a type and fields of its own.
 */
public class PermanentFailure extends MeshException {
  private static final long serialVersionUID = 1L;

  public PermanentFailure(String message) {
    super(message);
  }

  public PermanentFailure(String message, Throwable cause) {
    super(message, cause);
  }

  @Override
  public boolean outcomeKnown() {
    return true;
  }

  @Override
  public boolean isTemporary() {
    return false;
  }
}
