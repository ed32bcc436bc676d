package dev.mesh.wire;

/** JSON does not have the form that its reader needs. A peer answers with 400 {@code invalid}. */
public final class WireException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public WireException(String message) {
    super(message);
  }

  /** Returns the exception for an object that lacks a field. */
  public static WireException missing(String field, String example) {
    return new WireException(
        "'%s' is missing; add it, like \"%s\": %s".formatted(field, field, example));
  }
}
