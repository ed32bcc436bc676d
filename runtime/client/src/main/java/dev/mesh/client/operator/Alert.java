package dev.mesh.client.operator;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;

/**
 * A sign that work does not get done. Only a stalled ledger is also a problem of the mesh, and
 * changes its verdict.
 *
 * @param subject the name of the kind or of the schedule, or the number of the ledger
 */
public record Alert(Type type, String subject, String what, String remedy) {

  /**
   * The type of an alert. It is no enum, because a newer peer may send other types.
   *
   * @param text the name in JSON and for Prometheus
   */
  public record Type(@JsonValue String text) {
    public static final Type STALLED_LEDGER = new Type("stalled-ledger");
    public static final Type UNHANDLED = new Type("unhandled");
    public static final Type BACKLOG = new Type("backlog");
    public static final Type LATE_SCHEDULE = new Type("late-schedule");
    public static final Type FAILURES = new Type("failures");

    /** The types of this build, worst first. */
    public static final List<Type> ALL =
        List.of(STALLED_LEDGER, UNHANDLED, BACKLOG, LATE_SCHEDULE, FAILURES);
  }
}
