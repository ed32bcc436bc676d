package dev.mesh.http.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.Health;
import dev.mesh.decision.DecisionException;
import dev.mesh.failures.Failures;
import dev.mesh.lock.LockException;
import dev.mesh.memory.MemoryException;
import dev.mesh.protocols.swarm.SwarmException;
import dev.mesh.task.TasksException;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import dev.mesh.wire.WireException;
import java.util.Optional;

/**
 * An error that is sent to the client as the response to a request. Clients see {@code
 * {"error":"code","message":"what is wrong and what to do"}}.
 */
public final class Problem extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int UNAVAILABLE = 503;
  private static final int RETRY_AFTER_SECONDS = 1;

  private final int status;
  private final String code;
  private final boolean outcomeKnown;
  private String subject;

  public Problem(int status, String code, String message) {
    this(status, code, message, true, null);
  }

  private Problem(int status, String code, String message, boolean outcomeKnown, Throwable cause) {
    super(message, cause);
    this.status = status;
    this.code = code;
    this.outcomeKnown = outcomeKnown;
  }

  /** Returns the error for a request that is invalid and will always fail. */
  public static Problem invalid(String message) {
    return new Problem(400, "invalid", message);
  }

  public static Problem forbidden(String message) {
    return new Problem(403, "forbidden", message);
  }

  /** Returns the error for a request that needs the mesh while the peer is still starting. */
  public static Problem starting(Health health) {
    return new Problem(
        UNAVAILABLE,
        "starting",
        "peer %s is starting%s; nothing was done; try again soon, or ask another peer"
            .formatted(
                health.peer(), health.detail().map(detail -> " (" + detail + ")").orElse("")));
  }

  /**
   * Returns the error for a write that no majority confirmed in time. The write may still take
   * effect.
   */
  public static Problem outcomeUnknown(String message) {
    return new Problem(UNAVAILABLE, "unavailable", message, false, null);
  }

  /** Returns the error that ends a wait at a peer that the mesh's changes may not reach. */
  public static Problem cutOff() {
    return outcomeUnknown(
        "this peer is read-only or starting, and so has ended the wait; repeat the request at another peer");
  }

  /** Converts any failure to the problem that the client sees. */
  public static Problem of(Throwable thrown) {
    Throwable failure = Failures.unwrap(thrown);
    if (failure instanceof Problem problem) {
      return problem;
    }
    if (failure instanceof TasksException.NoReply it) {
      return new Problem(409, Refusal.NO_REPLY, it.getMessage(), true, it)
          .about(it.status().text());
    }
    if (failure instanceof TasksException.NoReplyYet it) {
      return new Problem(424, Refusal.NO_REPLY_YET, it.getMessage(), false, it);
    }
    if (failure instanceof TasksException.Rejected it) {
      return new Problem(422, Refusal.REJECTED, it.getMessage(), true, it);
    }
    if (failure instanceof TasksException.NoRoom it) {
      return new Problem(TOO_MANY_REQUESTS, Refusal.NO_ROOM, it.getMessage());
    }
    if (failure instanceof TasksException it) {
      return of(it, it.code(), it.code().httpStatus(), it.outcomeKnown());
    }
    if (failure instanceof MemoryException it) {
      return of(it, it.code(), it.code().httpStatus(), it.outcomeKnown());
    }
    if (failure instanceof DecisionException it) {
      return of(it, it.code(), it.code().httpStatus(), it.outcomeKnown());
    }
    if (failure instanceof SwarmException || failure instanceof WireException) {
      return invalid(failure.getMessage());
    }
    if (failure instanceof LockException refusal) {
      return of(refusal);
    }
    return new Problem(500, "internal", "the peer failed to answer; see its log", false, failure);
  }

  private static Problem of(Throwable refusal, Enum<?> code, int status, boolean outcomeKnown) {
    return new Problem(status, Wire.text(code), refusal.getMessage(), outcomeKnown, refusal);
  }

  private static Problem of(LockException refusal) {
    return switch (refusal.code()) {
      case INVALID -> invalid(refusal.getMessage());
      case HELD -> new Problem(409, "held", refusal.getMessage());
      case NO_SESSION -> new Problem(404, "no-session", refusal.getMessage());
      case TOO_MUCH -> new Problem(TOO_MANY_REQUESTS, "too-much", refusal.getMessage());
      case UNAVAILABLE -> outcomeUnknown(refusal.getMessage());
    };
  }

  /** Names the {@link Refusal#subject}, before this problem is thrown. */
  public Problem about(String value) {
    subject = value;
    return this;
  }

  public boolean isAbout(String value) {
    return value.equals(subject);
  }

  public int status() {
    return status;
  }

  /** Returns whether the request names something that does not exist, or no longer does. */
  public boolean isAboutAbsence() {
    return status == 404 || status == 410;
  }

  public String code() {
    return code;
  }

  /**
   * Returns whether the request certainly had no effect. If false, the request may still take
   * effect later.
   */
  public boolean outcomeKnown() {
    return outcomeKnown;
  }

  /** Returns how many seconds to wait before a retry; empty if a retry would fail again. */
  public Optional<Integer> retryAfterSeconds() {
    return status == UNAVAILABLE || (status == TOO_MANY_REQUESTS && !code.equals(Refusal.NO_ROOM))
        ? Optional.of(RETRY_AFTER_SECONDS)
        : Optional.empty();
  }

  /** Writes the problem as clients see it. */
  public ObjectNode json() {
    if (getCause() instanceof TasksException.Rejected it) {
      return Wire.write(
          new Refusal(
              code,
              getMessage(),
              Optional.empty(),
              Optional.empty(),
              Optional.of(it.reason()),
              it.isSetAside()));
    }
    Optional<Boolean> isKnown = Optional.of(outcomeKnown).filter(any -> status >= 500);
    ObjectNode json =
        Wire.write(new Refusal(code, getMessage(), isKnown, Optional.ofNullable(subject)));
    return code.equals(Refusal.NO_REPLY) ? json.put("status", subject) : json;
  }
}
