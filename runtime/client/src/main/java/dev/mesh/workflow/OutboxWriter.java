package dev.mesh.workflow;

import java.util.HexFormat;
import java.util.UUID;

/**
 * The values that one outbox puts into the column {@code writer}. They also say whether the mesh
 * may have a row's task, so that the table needs no other columns than release 0.4 has made.
 *
 * <pre>
 * value        the row
 * ID:new       has not reached the mesh
 * ID@MILLIS    may have reached the mesh, in a submission that began at this time
 * a UUID       is from release 0.4, which notes no submissions
 * </pre>
 */
record OutboxWriter(String id) {
  private static final String NEW = ":new";

  /** The SQL condition for rows that have not reached the mesh. */
  static final String IS_NEW = "writer LIKE '%" + NEW + "'";

  /** How long a relay has to note the answer to its submission, before it counts as crashed. */
  private static final long ANSWER_MILLIS = 10_000;

  static OutboxWriter random() {
    return new OutboxWriter(
        HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits()));
  }

  String ofNewRow() {
    return id + NEW;
  }

  String ofSubmission(long nowMillis) {
    return id + "@" + nowMillis;
  }

  /** Returns the SQL pattern of all values of this outbox. */
  String pattern() {
    return id + "%";
  }

  /** Returns whether a row may have been submitted, and no relay will note the answer any more. */
  static boolean isAnswerLost(String value, long nowMillis) {
    int at = value.indexOf('@');
    return at < 0
        ? !value.endsWith(NEW)
        : Math.abs(nowMillis - Long.parseLong(value.substring(at + 1))) > ANSWER_MILLIS;
  }
}
