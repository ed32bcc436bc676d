package dev.mesh.task.failure;

/** Says why this code cannot rebuild a stored failure in full. */
public final class UnreadableFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  UnreadableFailure(String why) {
    this(why, null);
  }

  UnreadableFailure(String why, Throwable cause) {
    this(why, "restore that class as it was", cause);
  }

  UnreadableFailure(String why, String remedy, Throwable cause) {
    super(why, cause);
    this.remedy = remedy;
  }

  public String remedy() {
    return remedy;
  }

  static UnreadableFailure missingField(String type, String field) {
    return new UnreadableFailure("%s has no field '%s' any more".formatted(type, field));
  }
}
