package dev.mesh.lock;

import dev.mesh.protocols.MeshException;

/** A lock could not be taken, or a session does not exist. */
public final class LockException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failures. */
  public enum Code {
    /** The input is wrong; the same call will fail again. */
    INVALID,
    /** Others hold the lock. */
    HELD,
    /** The session has ended, and its locks were released. */
    NO_SESSION,
    /** Too many sessions or requests are open; try again later. */
    TOO_MUCH,
    /** No majority has answered in time. */
    UNAVAILABLE
  }

  private final Code code;

  public LockException(Code code, String message) {
    super(message);
    this.code = code;
  }

  public Code code() {
    return code;
  }

  public static LockException noSession(String session) {
    return new LockException(
        Code.NO_SESSION, "session '%s' has ended; open another one".formatted(session));
  }

  @Override
  public boolean outcomeKnown() {
    return code != Code.UNAVAILABLE;
  }

  @Override
  public boolean isTemporary() {
    return code == Code.HELD || code == Code.TOO_MUCH || code == Code.UNAVAILABLE;
  }
}
