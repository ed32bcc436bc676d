package dev.mesh.memory;

import dev.mesh.failures.Failures;
import dev.mesh.lock.LockException;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.protocols.MeshException;
import java.util.concurrent.CompletionException;

/** The failure of a call on {@link Memory}. The message says what is wrong and what to do. */
public class MemoryException extends MeshException {
  private static final long serialVersionUID = 1L;

  /** The kind of failure, which tells a caller how to react. */
  public enum Code {
    /** The input is wrong; the same call will fail again. */
    INVALID(400),
    /** The key does not have the expected version: a {@link MismatchException}. */
    MISMATCH(412),
    /** The session to which a value should be bound has ended. */
    NO_SESSION(404),
    /** The value is not an integer, or the sum would not fit into 64 bits. */
    NO_COUNTER(409),
    /** The value or the key is too large. */
    TOO_LARGE(413),
    /**
     * The namespace's group has reached a limit in {@code mesh.memory}: delete something, or raise
     * the limit.
     */
    FULL(413),
    /** Too many calls wait already. Nothing was done; try again later. */
    TOO_MUCH(429),
    /** No majority answers. Nothing was done, unless the outcome is unknown. */
    UNAVAILABLE(503);

    private final int httpStatus;

    Code(int httpStatus) {
      this.httpStatus = httpStatus;
    }

    /** Returns the HTTP status with the same meaning. */
    public int httpStatus() {
      return httpStatus;
    }
  }

  private final Code code;
  private final boolean outcomeKnown;

  /** Creates the failure of a call that had no effect. */
  public MemoryException(Code code, String message) {
    this(code, message, true);
  }

  /**
   * Creates a failure.
   *
   * @param outcomeKnown false if the call may still take effect, now or later
   */
  public MemoryException(Code code, String message, boolean outcomeKnown) {
    super(message);
    this.code = code;
    this.outcomeKnown = outcomeKnown;
  }

  public Code code() {
    return code;
  }

  /** Returns false if the call may still take effect: read the key before you try again. */
  @Override
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  /** Translates a failure of the group's log. */
  public static RuntimeException of(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    if (cause instanceof ReplicatedLogException log) {
      return switch (log.reason()) {
        case UNAVAILABLE -> new MemoryException(Code.UNAVAILABLE, log.getMessage());
        case OUTCOME_UNKNOWN -> new MemoryException(Code.UNAVAILABLE, log.getMessage(), false);
        case OVERLOADED -> new MemoryException(Code.TOO_MUCH, log.getMessage());
        case TOO_LARGE -> new MemoryException(Code.TOO_LARGE, log.getMessage());
      };
    }
    if (cause instanceof LockException) {
      return new MemoryException(Code.UNAVAILABLE, cause.getMessage());
    }
    return cause instanceof RuntimeException known ? known : new CompletionException(cause);
  }

  @Override
  public boolean isTemporary() {
    return code == Code.TOO_MUCH || code == Code.UNAVAILABLE;
  }
}
