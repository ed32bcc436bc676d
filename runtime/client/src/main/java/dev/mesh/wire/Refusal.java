package dev.mesh.wire;

import java.util.Optional;

/**
 * A peer's error: the body of an answer, or one item of a list.
 *
 * @param error the code, such as {@code conflict}; empty if the answer is not from a peer
 * @param outcomeKnown only with a status from 500 on: whether the request certainly had no effect
 * @param subject what the error is about, where a program must tell two errors of one code apart.
 *     Peers of 0.3 do not send it
 * @param reason only with {@link #REJECTED}: the words of the handler or of its library
 * @param setAside whether the value of the rejected request does not fit its type
 */
public record Refusal(
    String error,
    String message,
    Optional<Boolean> outcomeKnown,
    Optional<String> subject,
    Optional<String> reason,
    @Wire.Sparse boolean setAside) {

  /** The subject of a {@code not-found} whose route does not exist. */
  public static final String ROUTE = "route";

  /** The subject of a {@code forbidden} for a caller whose token has another name. */
  public static final String NAME = "name";

  /** The one error with the status 429 that a repetition does not cure. */
  public static final String NO_ROOM = "no-room";

  /**
   * The error of a request whose task has ended for good. The subject is the status of that task.
   */
  public static final String NO_REPLY = "no-reply";

  /**
   * The error of a request whose task has failed. It has no subject, because clients of release 0.4
   * take a status there for a final answer.
   */
  public static final String NO_REPLY_YET = "no-reply-yet";

  /** The error of a request that its handler has refused, or could not read. */
  public static final String REJECTED = "rejected";

  public Refusal(
      String error, String message, Optional<Boolean> outcomeKnown, Optional<String> subject) {
    this(error, message, outcomeKnown, subject, Optional.empty(), false);
  }
}
