package dev.mesh.task.failure;

/** Says why this code cannot rebuild a stored failure in full. */
public final class UnreadableFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  UnreadableFailure(String why) {
    super(why);
  }

  UnreadableFailure(String why, Throwable cause) {
    super(why, cause);
  }

  static UnreadableFailure missingField(String type, String field) {
    return new UnreadableFailure("%s has no field '%s' any more".formatted(type, field));
  }
}
