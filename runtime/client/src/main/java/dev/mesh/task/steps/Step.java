package dev.mesh.task.steps;

import com.fasterxml.jackson.core.type.TypeReference;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.concurrent.Callable;

/**
 * A named piece of work in a handler, with its own retries. Its result is stored as JSON.
 *
 * <pre>{@code
 * mesh.tasks().handle("order", steps -> {
 *   Step<String> charge = Step.of("charge", String.class, () -> "paid").retries(5);
 *   return CompletableFuture.completedStage(steps.start(charge).get().getBytes());
 * });
 * }</pre>
 *
 * <p>Immutable: the methods that take a value return a copy with that value.
 */
public final class Step<T> {
  private static final int MAX_RETRIES = 1_000;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  private static final Duration MAX_PAUSE = Duration.ofDays(365);

  private final String name;
  private final Type type;
  private final Callable<T> work;
  private final int retries;
  private final Duration firstPause;
  private final Duration longestPause;

  private Step(
      String name,
      Type type,
      Callable<T> work,
      int retries,
      Duration firstPause,
      Duration longestPause) {
    this.name = name;
    this.type = type;
    this.work = work;
    this.retries = retries;
    this.firstPause = firstPause;
    this.longestPause = longestPause;
  }

  /** Returns a step without retries of its own. */
  public static <T> Step<T> of(String name, Class<T> type, Callable<T> work) {
    return new Step<>(name, type, work, 0, FIRST_PAUSE, LONGEST_PAUSE);
  }

  /** Returns a step whose result has a generic type, such as a list of records. */
  public static <T> Step<T> of(String name, TypeReference<T> type, Callable<T> work) {
    return new Step<>(name, type.getType(), work, 0, FIRST_PAUSE, LONGEST_PAUSE);
  }

  /**
   * Lets the work run again after a failure, up to {@code count} times. The task's own retries are
   * not used for that. A {@code PermanentFailure} is never retried.
   *
   * @param count 0 to 1,000
   */
  public Step<T> retries(int count) {
    if (count < 0 || count > MAX_RETRIES) {
      throw new IllegalArgumentException(
          "step '%s' has %d retries; choose 0 to %d".formatted(name, count, MAX_RETRIES));
    }
    return new Step<>(name, type, work, count, firstPause, longestPause);
  }

  /**
   * Sets the pause before the first retry, which doubles up to {@code longest}. The defaults are
   * 200 ms and 30 s. A handler that waits only for such a pause needs no slot.
   */
  public Step<T> backoff(Duration first, Duration longest) {
    if (first.isNegative() || longest.compareTo(first) < 0 || longest.compareTo(MAX_PAUSE) > 0) {
      throw new IllegalArgumentException(
          "step '%s' has a back-off from %s to %s; choose 0 to 365 days, the shorter pause first"
              .formatted(name, first, longest));
    }
    return new Step<>(name, type, work, retries, first, longest);
  }

  public String name() {
    return name;
  }

  /** Returns the type of the result. */
  public Type type() {
    return type;
  }

  public Callable<T> work() {
    return work;
  }

  public int retries() {
    return retries;
  }

  public Duration firstPause() {
    return firstPause;
  }

  public Duration longestPause() {
    return longestPause;
  }
}
