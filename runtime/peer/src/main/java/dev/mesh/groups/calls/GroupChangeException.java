package dev.mesh.groups.calls;

/** The refusal of a change to a group, or to the members of the mesh. The message says why. */
public final class GroupChangeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kind of refusal. */
  public enum Reason {
    /** There is no such group, or no such peer. */
    UNKNOWN,
    /** The group's state does not allow the change, at the moment or at all. */
    CONFLICT
  }

  private final Reason reason;

  public GroupChangeException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
