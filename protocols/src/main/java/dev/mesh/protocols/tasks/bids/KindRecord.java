package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.activity.WorkerView;
import java.util.Optional;

/**
 * The tries of one kind at one worker. Times are by the steady clock.
 *
 * <p>A worker rests when its failures are too many to be chance, given the failures of the others.
 * The test is Page's CUSUM: it sums the evidence that this worker fails half of the tries at which
 * the others succeed. Five failures in a row are enough beside sound workers. The test also finds a
 * worker that fails only at one step of several, and finds nothing when all fail alike.
 */
final class KindRecord {
  /** The logarithm of the odds at which a worker rests: 100,000 to 1. */
  private static final double ENOUGH_EVIDENCE = 11.5;

  /** The others are taken to fail at least this share of their tries. */
  private static final double LEAST_FAILURE_RATE = 0.05;

  /** The weight of the latest try in the failure rate. */
  private static final double LATEST = 1.0 / 32;

  private static final double UNSOUND_RATE = 1.0 / 3;
  private static final int UNSOUND_STREAK = 5;

  /** Past performance fades over this time or ten runs, so that a loser gets another chance. */
  private static final long FADE_MILLIS = 20_000;

  private static final int MAX_ERROR_CHARS = 200;

  private Performance performance = Performance.UNTRIED;
  private long triedAt;
  private long tries;
  private long failures;
  private String lastError = "";
  private double failureRate;
  private int streak;
  private double evidence;
  private Optional<Rest> rest = Optional.empty();

  void succeeded(long runMillis, long now) {
    performance = recent(now).afterSuccess((double) runMillis);
    triedAt = now;
    tries++;
    failureRate -= LATEST * failureRate;
    streak = 0;
    evidence = Math.max(0, evidence - Math.log(2));
    if (rest.isPresent() && rest.get().endsWith(false)) {
      endRest();
      performance = Performance.UNTRIED;
      failureRate = 0;
    }
  }

  /**
   * @param isNews false if the same task has failed here before, which says nothing new of the
   *     worker
   */
  void failed(String error, boolean isNews, long now) {
    tries++;
    failures++;
    lastError =
        error.codePointCount(0, error.length()) <= MAX_ERROR_CHARS
            ? error
            : error.substring(0, error.offsetByCodePoints(0, MAX_ERROR_CHARS)) + "...";
    if (isNews) {
      performance = recent(now).afterFailure();
      triedAt = now;
      failureRate += LATEST * (1 - failureRate);
      streak++;
      rest.ifPresent(it -> it.endsWith(true));
    }
  }

  private Performance recent(long now) {
    return freshness(now) < 0.5 ? Performance.UNTRIED : performance;
  }

  /** Weighs a failure against the failure rate of the other workers, and may begin a rest. */
  void suspect(double rateOfOthers, long now) {
    double usual = Math.max(LEAST_FAILURE_RATE, rateOfOthers);
    evidence += Math.log((1 + usual) / (2 * usual));
    if (evidence >= ENOUGH_EVIDENCE && rest.isEmpty()) {
      rest = Optional.of(new Rest(now));
    }
  }

  void endRest() {
    rest = Optional.empty();
    evidence = 0;
  }

  Optional<Rest> rest() {
    return rest;
  }

  /** Returns whether the worker does well enough to stand in for one that rests. */
  boolean isSound() {
    return rest.isEmpty() && failureRate < UNSOUND_RATE && streak < UNSOUND_STREAK;
  }

  double failureRate() {
    return failureRate;
  }

  Performance performance() {
    return performance;
  }

  /**
   * Returns how much the performance still counts: 1 right after a try, and 0 once it has faded.
   */
  double freshness(long now) {
    double span = Math.max((double) FADE_MILLIS, 10 * performance.runMillis().orElse(0));
    return Math.max(0, 1 - (double) (now - triedAt) / span);
  }

  WorkerView.Kind view(String kind, int running) {
    return new WorkerView.Kind(
        kind,
        running,
        tries,
        failures,
        rest.map(Rest::health).orElse(WorkerView.Health.WORKING),
        lastError);
  }
}
