package dev.mesh.testkit;

import java.time.Duration;

/** The factor by which {@code MESH_TEST_TIME_FACTOR} lengthens the waits of this kit. */
final class TimeFactor {
  private static final String VARIABLE = "MESH_TEST_TIME_FACTOR";

  private TimeFactor() {}

  static Duration scale(Duration wait) {
    String text = System.getenv().getOrDefault(VARIABLE, "");
    if (text.isEmpty()) {
      return wait;
    }
    if (!text.matches("[1-9]\\d*(\\.\\d+)?")) {
      throw new IllegalArgumentException(
          "%s is '%s'; set it to a number of at least 1, such as 2.5".formatted(VARIABLE, text));
    }
    return Duration.ofMillis(Math.round((double) wait.toMillis() * Double.parseDouble(text)));
  }
}
