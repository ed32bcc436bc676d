package dev.mesh.multijvm.chaos;

import java.time.Duration;

/** The duration of chaos tests: one round of faults, or the minutes from a system property. */
final class ChaosTime {
  /** The system property with the number of minutes. */
  static final String MINUTES = "mesh.chaos.minutes";

  private ChaosTime() {}

  static Duration duration() {
    return Duration.ofMinutes(Long.getLong(MINUTES, 0));
  }
}
