package dev.mesh.client;

/** A request to the mesh has failed. The message says what is wrong and what to do. */
public final class ClientException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kind of failure. The kinds differ in what the caller can do next. */
  public enum Reason {
    /** The request itself is wrong. */
    INVALID,
    /** The mesh has no such task, key or other thing. */
    NOT_FOUND,
    /** No peer answers, or the peers that answer cannot reach a majority. */
    UNAVAILABLE,
    /** No answer came in time. The request may have taken effect. */
    TIMED_OUT,
    /** The mesh has refused the request for another reason, or the thread was interrupted. */
    FAILED
  }

  private final Reason reason;

  ClientException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  static ClientException interrupted() {
    Thread.currentThread().interrupt();
    return new ClientException(Reason.FAILED, "interrupted");
  }
}
