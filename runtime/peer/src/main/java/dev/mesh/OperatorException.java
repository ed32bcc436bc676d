package dev.mesh;

import dev.mesh.protocols.MeshException;

/**
 * The failure of an operator's call, such as {@link Mesh#drain}. The message says what is wrong and
 * what to do.
 */
public final class OperatorException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failures. */
  public enum Reason {
    /** The mesh has no such peer. A peer that has left is unknown, too. */
    UNKNOWN_PEER,
    /** The state of the mesh does not allow the change. */
    REFUSED,
    /** This peer is not ready, or reaches no majority. Nothing was changed. */
    UNAVAILABLE,
    /** No answer came in time. The change may still take effect, and it is safe to repeat it. */
    OUTCOME_UNKNOWN
  }

  private final Reason reason;

  public OperatorException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  @Override
  public boolean outcomeKnown() {
    return reason != Reason.OUTCOME_UNKNOWN;
  }

  @Override
  public boolean isTemporary() {
    return reason == Reason.UNAVAILABLE || reason == Reason.OUTCOME_UNKNOWN;
  }
}
