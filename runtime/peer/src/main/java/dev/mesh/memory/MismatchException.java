package dev.mesh.memory;

/** A key does not have the version that a write expected. Nothing was changed. */
public final class MismatchException extends MemoryException {
  private static final long serialVersionUID = 1L;

  private final String key;
  private final long current;

  /**
   * @param current the present version; {@link Memory#ABSENT} if the key does not exist
   */
  public MismatchException(String key, long expected, long current) {
    super(
        Code.MISMATCH,
        "'"
            + key
            + "' "
            + (current == Memory.ABSENT ? "does not exist" : "has version " + current)
            + ", and "
            + (expected == Memory.ABSENT ? "nothing" : "version " + expected)
            + " was expected; read it again and decide");
    this.key = key;
    this.current = current;
  }

  /** Returns the present version of the key; {@link Memory#ABSENT} if it does not exist. */
  public long current() {
    return current;
  }

  public String key() {
    return key;
  }
}
