package dev.mesh.alerts;

import java.util.Locale;

/**
 * A sign that work does not get done. Only a stalled ledger is also a problem of the mesh, and
 * changes its verdict.
 *
 * @param subject the name of the kind or of the schedule, or the number of the ledger
 */
public record Alert(Type type, String subject, String what, String remedy) {

  /** The types of alerts, worst first. */
  public enum Type {
    STALLED_LEDGER,
    UNHANDLED,
    BACKLOG,
    LATE_SCHEDULE,
    FAILURES;

    /** Returns the name in JSON and for Prometheus. */
    public String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
