package dev.mesh.client;

import dev.mesh.protocols.MeshException;
import java.util.Optional;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/** A request to the mesh has failed. The message says what is wrong and what to do. */
public final class ClientException extends MeshException {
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
  private final boolean outcomeKnown;
  private final boolean isTemporary;
  private final String code;
  private final String subject;

  /** Creates the exception for a request that has changed nothing. */
  public ClientException(Reason reason, String message) {
    this(reason, message, true, reason == Reason.UNAVAILABLE || reason == Reason.TIMED_OUT);
  }

  ClientException(Reason reason, String message, boolean outcomeKnown, boolean isTemporary) {
    this(reason, message, outcomeKnown, isTemporary, "", "");
  }

  ClientException(
      Reason reason,
      String message,
      boolean outcomeKnown,
      boolean isTemporary,
      String code,
      String subject) {
    super(message);
    this.code = code;
    this.subject = subject;
    this.reason = reason;
    this.outcomeKnown = outcomeKnown;
    this.isTemporary = isTemporary;
  }

  public Reason reason() {
    return reason;
  }

  /**
   * Returns the field {@code error} of the peer's refusal, such as {@code conflict} or {@code
   * gone}; empty if no peer has refused the request.
   */
  public Optional<String> code() {
    return Optional.of(code).filter(it -> !it.isEmpty());
  }

  /**
   * Returns whether a peer has refused the request with this {@link dev.mesh.wire.Refusal#subject}.
   */
  @API(status = API.Status.INTERNAL)
  public boolean isAbout(String wanted) {
    return subject.equals(wanted);
  }

  /** Returns the result of a call; empty if a peer refuses the call with this {@link #code}. */
  @API(status = API.Status.INTERNAL)
  public static <T> Optional<T> unless(String code, Supplier<T> call) {
    try {
      return Optional.of(call.get());
    } catch (ClientException e) {
      // A route that does not exist has the code of a missing thing, but another reason.
      if (code.equals("not-found") ? e.reason != Reason.NOT_FOUND : !e.code.equals(code)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  static ClientException interrupted() {
    Thread.currentThread().interrupt();
    return unknownOutcome("interrupted");
  }

  /** Returns the exception for a request that was sent, and has got no usable answer. */
  static ClientException unknownOutcome(String message) {
    return new ClientException(Reason.FAILED, message, false, false);
  }

  @Override
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  @Override
  public boolean isTemporary() {
    return isTemporary;
  }
}
