package dev.mesh.testing;

import java.time.Duration;

/** The measure of real time in tests. A slow machine raises {@code MESH_TEST_TIME_FACTOR}. */
public final class Patience {
  private static final String VARIABLE = "MESH_TEST_TIME_FACTOR";

  static final double FACTOR = parseFactor(System.getenv().getOrDefault(VARIABLE, ""));

  /** The longest wait for something that should happen soon. Only a failing test uses it up. */
  public static final Duration SOON = scaledSeconds(90);

  private Patience() {}

  /** Returns a lease or a limit that real work must meet, multiplied by the factor. */
  public static Duration scaledSeconds(double seconds) {
    return Duration.ofMillis(Math.round(seconds * 1_000 * FACTOR));
  }

  /** Returns {@link #scaledSeconds} in the form of settings and queries, such as "2000ms". */
  public static String scaledSecondsText(double seconds) {
    return scaledSeconds(seconds).toMillis() + "ms";
  }

  static double parseFactor(String text) {
    if (!text.matches("([1-9]\\d*(\\.\\d+)?)?")) {
      throw new IllegalArgumentException(
          "%s is '%s'; set it to a number of at least 1, such as 2.5".formatted(VARIABLE, text));
    }
    return text.isEmpty() ? 1 : Double.parseDouble(text);
  }
}
