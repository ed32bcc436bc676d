package dev.mesh.protocols.pbft.epoch;

/** Thrown for an approval or a withdrawal that a participant cannot make. Nothing has changed. */
public final class ChangeRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The cause of a refusal. */
  public enum Reason {
    NOT_A_REPLICA,
    UNCHANGED,
    UNFINISHED,
    RETIRED_KEY,
    NO_QUORUM,
    TOO_LARGE
  }

  private final Reason reason;

  ChangeRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
