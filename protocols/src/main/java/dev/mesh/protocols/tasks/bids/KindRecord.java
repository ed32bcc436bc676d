package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.placement.Performance;
import dev.mesh.protocols.tasks.activity.WorkerView;
import java.util.Optional;

/**
 * The tries of one kind at one worker. Times are by the steady clock.
 *
 * <p>A worker rests when its failures are too many to be chance, given those of the {@link
 * SoundWorkers}. The test is Page's CUSUM: it sums the evidence that this worker fails half of the
 * tries at which the others succeed. Five failures in a row are enough beside sound workers. The
 * test also finds a worker that fails only at one step of several, and finds nothing when all fail
 * alike.
 */
final class KindRecord {
  /** The logarithm of the odds at which a worker rests: 100,000 to 1. */
  private static final double ENOUGH_EVIDENCE = 11.5;

  /** The others are taken to fail at least this share of their tries. */
  private static final double LEAST_FAILURE_RATE = 0.05;

  private static final double EVIDENCE_OF_SUCCESS = Math.log(0.5);

  /**
   * The numbers of tries that the two failure rates cover. The short one shows a new outage soon.
   */
  private static final int LONG_SPAN = 32;

  private static final int SHORT_SPAN = 8;

  private static final double UNSOUND_RATE = 1.0 / 3;
  private static final int UNSOUND_STREAK = 5;

  /** Past performance fades over this time or four runs, so that a loser gets another chance. */
  private static final long FADE_MILLIS = 20_000;

  /** The time that a healed worker has to earn its reputation back. */
  private static final long HEALED_MILLIS = 600_000;

  private Performance performance = Performance.UNTRIED;
  private long triedAt;
  private long succeededAt;
  private long goodTryBeganAt;
  private long healedUntil;
  private long tries;
  private long failures;
  private String lastError = "";
  private double failureRate;
  private double latestRate;
  private int streak;
  private double evidence;
  private Optional<Rest> rest = Optional.empty();

  void succeeded(long runMillis, long now) {
    performance = recent(now).afterSuccess((double) runMillis);
    triedAt = now;
    tries++;
    succeededAt = now;
    goodTryBeganAt = Math.max(goodTryBeganAt, now - runMillis);
    count(0);
    evidence = Math.max(0, evidence + EVIDENCE_OF_SUCCESS);
    rest.ifPresent(it -> it.tried(EVIDENCE_OF_SUCCESS, now));
    if (rest.isPresent() && rest.get().isOver()) {
      endRest();
      performance = Performance.UNTRIED;
      failureRate = 0;
      latestRate = 0;
      healedUntil = now + HEALED_MILLIS;
    }
  }

  /**
   * @param isNews false if the same task has failed here before, which says nothing new of the
   *     worker
   */
  void failed(String error, boolean isNews) {
    tries++;
    failures++;
    lastError = error;
    if (isNews) {
      count(1);
    }
  }

  /** Lowers the score for a failure that is its task's first one. */
  void blame(long now) {
    performance = recent(now).afterFailure();
    triedAt = now;
  }

  void pardon() {
    performance = performance.withoutFailure();
  }

  private void count(int failed) {
    failureRate += (failed - failureRate) / LONG_SPAN;
    latestRate += (failed - latestRate) / SHORT_SPAN;
    streak = failed * (streak + 1);
  }

  private Performance recent(long now) {
    return freshness(now) < 0.5 ? Performance.UNTRIED : performance;
  }

  /** Weighs a failure against the failure rate of the sound workers, and may begin a rest. */
  void suspect(double rateOfOthers, long now) {
    double more = evidenceOfFailure(Math.max(LEAST_FAILURE_RATE, rateOfOthers));
    evidence += more;
    rest.ifPresent(it -> it.tried(more, now));
    if (evidence >= ENOUGH_EVIDENCE && rest.isEmpty()) {
      rest = Optional.of(new Rest(now));
    }
  }

  private static double evidenceOfFailure(double usualRate) {
    return Math.log((1 + usualRate) / (2 * usualRate));
  }

  void endRest() {
    rest = Optional.empty();
    evidence = 0;
  }

  long succeededAt() {
    return succeededAt;
  }

  long goodTryBeganAt() {
    return goodTryBeganAt;
  }

  boolean hasJustHealed(long now) {
    return now < healedUntil;
  }

  Optional<Rest> rest() {
    return rest;
  }

  /** Returns whether the worker does well enough to stand in for one that rests. */
  boolean isSound() {
    return rest.isEmpty() && failureRate < UNSOUND_RATE && streak < UNSOUND_STREAK;
  }

  /**
   * Returns whether the worker has failed at several tasks, and has not made up for that yet. A
   * worker that has failed while it was alone has a streak, but no evidence against it.
   */
  boolean isSuspect() {
    return evidence > evidenceOfFailure(LEAST_FAILURE_RATE) || streak >= UNSOUND_STREAK;
  }

  /** Returns whether the worker has failed lately. Seven successes make up for one failure. */
  boolean hasFailedLately() {
    return latestRate > LEAST_FAILURE_RATE;
  }

  /** Returns whether the worker is half way to a rest. */
  boolean isNearRest() {
    return evidence >= ENOUGH_EVIDENCE / 2;
  }

  double failureRate() {
    return Math.max(failureRate, latestRate);
  }

  Performance performance() {
    return performance;
  }

  /**
   * Returns how much the performance still counts: 1 right after a try, and 0 once it has faded.
   */
  double freshness(long now) {
    double span = Math.max((double) FADE_MILLIS, 4 * performance.runMillis().orElse(0));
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
