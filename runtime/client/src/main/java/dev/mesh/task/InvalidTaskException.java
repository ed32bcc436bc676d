package dev.mesh.task;

/** A task or a query is not valid. The message names the value. */
public final class InvalidTaskException extends TasksException {
  private static final long serialVersionUID = 1L;

  public InvalidTaskException(String message) {
    super(Code.INVALID, message);
  }
}
