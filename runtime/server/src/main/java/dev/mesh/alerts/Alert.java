package dev.mesh.alerts;

import java.util.Locale;

/**
 * A sign that work does not get done. An alert does not change the verdict on the mesh.
 *
 * @param subject the name of the kind or of the schedule
 */
public record Alert(Type type, String subject, String what, String remedy) {

  /** The types of alerts, worst first. */
  public enum Type {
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
