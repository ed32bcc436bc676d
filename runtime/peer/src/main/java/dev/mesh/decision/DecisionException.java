package dev.mesh.decision;

import dev.mesh.protocols.MeshException;

/** A call on {@link Decisions} has failed. The message says what is wrong and what to do. */
public final class DecisionException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failures. */
  public enum Code {
    /** The input is wrong, or a validator has refused it. */
    INVALID(400),
    NOT_A_VOTER(403),
    NOT_FOUND(404),
    /**
     * Another decision has this id, the voter has already voted differently, or the decision has
     * expired.
     */
    CONFLICT(409),
    TOO_LARGE(413),
    /** Too many decisions or calls are open; try again later. */
    TOO_MUCH(429),
    /**
     * No answer came in time. It is safe to repeat a vote, and to repeat a proposal that has an id.
     */
    UNAVAILABLE(503);

    private final int httpStatus;

    Code(int httpStatus) {
      this.httpStatus = httpStatus;
    }

    public int httpStatus() {
      return httpStatus;
    }
  }

  private final Code code;
  private final boolean outcomeKnown;

  public DecisionException(Code code, String message, boolean outcomeKnown) {
    super(message);
    this.code = code;
    this.outcomeKnown = outcomeKnown;
  }

  public static DecisionException invalid(String message) {
    return new DecisionException(Code.INVALID, message, true);
  }

  public Code code() {
    return code;
  }

  /** Returns false if the call may still take effect. */
  @Override
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  @Override
  public boolean isTemporary() {
    return code == Code.TOO_MUCH || code == Code.UNAVAILABLE;
  }
}
