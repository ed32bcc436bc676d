package dev.mesh.persistence;

import dev.mesh.protocols.MeshException;
import org.apiguardian.api.API;

/** A call to a replicated group failed. The message says what is wrong and what to do. */
@API(status = API.Status.STABLE)
public class ReplicatedLogException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kind of failure. The kinds differ in what the caller can do next. */
  public enum Reason {
    /** This peer cannot reach a majority or is not ready yet. Nothing was proposed. */
    UNAVAILABLE,
    /** No answer came in time. The command may have been applied, or may be applied later. */
    OUTCOME_UNKNOWN,
    /** Too many calls or bytes are waiting. Nothing was proposed. */
    OVERLOADED,
    /** The command is larger than the group accepts. Nothing was proposed. */
    TOO_LARGE
  }

  private final Reason reason;

  public ReplicatedLogException(Reason reason, String message) {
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
    return reason != Reason.TOO_LARGE;
  }
}
