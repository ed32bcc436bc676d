package dev.mesh.http;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The rule for how often {@link LiveRoutes} reads a path. A young stream is read often, because a
 * person has just opened a view or pressed a button. A page that merely stays open is read more
 * rarely, so that it costs its peer little.
 */
final class LivePace {
  private static final Duration YOUNG = Duration.ofSeconds(10);
  private static final Duration YOUNG_PAUSE = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofSeconds(3);
  private static final Duration SURVEY_PAUSE = Duration.ofSeconds(6);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(20);

  /** The paths whose reads ask every replica of every Raft group. */
  private static final List<String> SURVEYS =
      List.of("/v1/status", "/v1/overview", "/v1/consensus");

  /** The pause after a slow read, such as a search, as a multiple of the read's duration. */
  private static final int YOUNG_FACTOR = 4;

  private static final int FACTOR = 20;

  private LivePace() {}

  /**
   * Returns the time until the next read.
   *
   * @param age the time since the stream was opened
   * @param took the duration of the last read
   */
  static Duration pause(String path, Duration age, Duration took) {
    boolean isYoung = age.compareTo(YOUNG) < 0;
    Duration usual = SURVEYS.contains(path) ? SURVEY_PAUSE : PAUSE;
    Duration afterSlowRead =
        Collections.min(List.of(took.multipliedBy(isYoung ? YOUNG_FACTOR : FACTOR), MAX_PAUSE));
    return Collections.max(List.of(isYoung ? YOUNG_PAUSE : usual, afterSlowRead));
  }
}
