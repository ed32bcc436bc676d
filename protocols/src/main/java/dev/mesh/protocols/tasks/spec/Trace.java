package dev.mesh.protocols.tasks.spec;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The place of a task in its submitter's distributed trace.
 *
 * @param traceparent the value of the {@code traceparent} header, in version 00 of W3C Trace
 *     Context
 * @param tracestate the value of the {@code tracestate} header, if there was one
 * @param submittedAtMillis when the task began to wait, by the submitter's wall clock
 */
public record Trace(String traceparent, Optional<String> tracestate, long submittedAtMillis) {
  public static final int MAX_STATE_CHARS = 2048;

  /** A member of the list in a {@code tracestate}, which may be empty. */
  private static final Pattern STATE_MEMBER =
      Pattern.compile("[ \\t]*+(?:[a-z0-9][a-z0-9_*/@-]{0,255}=[ -~&&[^=]]{1,256}+[ \\t]*+)?");

  /**
   * Returns as much of a {@code tracestate} header as a task can carry. As W3C Trace Context asks,
   * a long header loses whole members at its end, and a malformed one gives an empty text.
   */
  public static String fitState(String header) {
    String state =
        header.length() <= MAX_STATE_CHARS
            ? header
            : header.substring(0, Math.max(0, header.lastIndexOf(',', MAX_STATE_CHARS)));
    return Stream.of(state.split(",", -1)).allMatch(STATE_MEMBER.asMatchPredicate()) ? state : "";
  }
}
