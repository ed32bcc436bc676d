package dev.mesh.task.steps;

import com.fasterxml.jackson.core.type.TypeReference;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apiguardian.api.API;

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

  /** Work that can go on from a {@link Checkpoint}. */
  @FunctionalInterface
  public interface Resumable<T> {
    T run(Checkpoint checkpoint) throws Exception;
  }

  private record Pauses(Duration first, Duration longest) {}

  private final String name;
  private final Type type;
  private final Callable<T> work;
  private final Optional<Resumable<T>> resumable;
  private final Optional<Integer> retries;
  private final Optional<Pauses> pauses;
  private final Optional<Duration> timeout;

  private Step(String name, Type type, Callable<T> work, Optional<Resumable<T>> resumable) {
    this.name = name;
    this.type = type;
    this.work = work;
    this.resumable = resumable;
    this.retries = Optional.empty();
    this.pauses = Optional.empty();
    this.timeout = Optional.empty();
  }

  private Step(
      Step<T> other,
      Optional<Integer> retries,
      Optional<Pauses> pauses,
      Optional<Duration> timeout) {
    this.name = other.name;
    this.type = other.type;
    this.work = other.work;
    this.resumable = other.resumable;
    this.retries = retries;
    this.pauses = pauses;
    this.timeout = timeout;
  }

  /** Returns a step that has the retries of its typed kind, or else none. */
  public static <T> Step<T> of(String name, Class<T> type, Callable<T> work) {
    return new Step<>(name, type, work, Optional.empty());
  }

  /** Returns a step whose result has a generic type, such as a list of records. */
  public static <T> Step<T> of(String name, TypeReference<T> type, Callable<T> work) {
    return new Step<>(name, type.getType(), work, Optional.empty());
  }

  /** Returns a long step, whose next try gets the checkpoint that it has saved last. */
  public static <T> Step<T> resumable(String name, Class<T> type, Resumable<T> work) {
    Callable<T> alone =
        () -> {
          throw new IllegalStateException(
              "step '%s' needs a checkpoint; let a handler's steps run it".formatted(name));
        };
    return new Step<>(name, type, alone, Optional.of(work));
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
    return new Step<>(this, Optional.of(count), pauses, timeout);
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
    return new Step<>(this, retries, Optional.of(new Pauses(first, longest)), timeout);
  }

  /**
   * Fails a try that takes longer than this with a {@code TimeoutException}. The work runs on a
   * thread of its own, which is then interrupted; if it goes on, it may overlap the next try.
   */
  public Step<T> timeout(Duration limit) {
    if (limit.compareTo(Duration.ofMillis(1)) < 0 || limit.compareTo(MAX_PAUSE) > 0) {
      throw new IllegalArgumentException(
          "step '%s' has the time-out %s; choose 1 ms to 365 days".formatted(name, limit));
    }
    return new Step<>(this, retries, pauses, Optional.of(limit));
  }

  /** Returns this step with these retries and pauses, as far as it names none of its own. */
  @API(status = API.Status.INTERNAL)
  public Step<T> withDefaults(int count, Duration first, Duration longest) {
    return new Step<>(
        this,
        retries.or(() -> Optional.of(count)),
        pauses.or(() -> Optional.of(new Pauses(first, longest))),
        timeout);
  }

  /** Does the work once. */
  @API(status = API.Status.INTERNAL)
  public T run(Checkpoint checkpoint) throws Exception {
    return resumable.isPresent() ? resumable.get().run(checkpoint) : work.call();
  }

  public Optional<Duration> timeout() {
    return timeout;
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
    return retries.orElse(0);
  }

  public Duration firstPause() {
    return pauses.map(Pauses::first).orElse(FIRST_PAUSE);
  }

  public Duration longestPause() {
    return pauses.map(Pauses::longest).orElse(LONGEST_PAUSE);
  }
}
