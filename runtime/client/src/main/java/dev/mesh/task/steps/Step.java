package dev.mesh.task.steps;

import com.fasterxml.jackson.core.type.TypeReference;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apiguardian.api.API;

/**
 * A named piece of work in a handler, with its own retries. Its result is stored as JSON.
 *
 * <pre>{@code
 * workflows.handle(Kind.workflow("order", String.class, String.class), (item, steps) ->
 *     steps.step(Step.of("charge", String.class, () -> bank.charge(steps.idempotencyKey(), item))
 *         .retries(5)
 *         .undo(was -> steps.step("refund", () -> bank.refund(was.key())))));
 * }</pre>
 *
 * <p>Immutable: the methods that take a value return a copy with that value.
 */
public final class Step<T> {
  private static final int MAX_RETRIES = 1_000;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  static final Duration MAX_PAUSE = Duration.ofDays(365);

  /** Work that can go on from a {@link Checkpoint}. */
  @FunctionalInterface
  public interface Resumable<T> {
    T run(Checkpoint checkpoint) throws Exception;
  }

  /** Work without a result. */
  @FunctionalInterface
  public interface Effect {
    void run() throws Exception;
  }

  private record Retries(int count, boolean isNamed) {}

  private record Pauses(Duration first, Duration longest) {}

  /** The rules by which a try fails, and fails for good. */
  private record Tries(
      Optional<Duration> timeout, Optional<Duration> heartbeatTimeout, List<Class<?>> permanent) {
    static final Tries UNBOUNDED = new Tries(Optional.empty(), Optional.empty(), List.of());
  }

  /** The reasons for which the work may start again, after the step's own retries. */
  private enum Repeats {
    AFTER_FAILURE_OR_CRASH,
    AFTER_CRASH,
    NEVER
  }

  private final String name;
  private final Type type;
  private final Callable<T> work;
  private final Optional<Resumable<T>> resumable;
  private final Optional<Retries> retries;
  private final Optional<Pauses> pauses;
  private final Tries tries;
  private final Repeats repeats;
  private final boolean isRepeatable;
  private final Optional<Undo<T>> undo;

  private Step(String name, Type type, Callable<T> work, Optional<Resumable<T>> resumable) {
    this.name = name;
    this.type = type;
    this.work = work;
    this.resumable = resumable;
    this.retries = Optional.empty();
    this.pauses = Optional.empty();
    this.tries = Tries.UNBOUNDED;
    this.repeats = Repeats.AFTER_FAILURE_OR_CRASH;
    this.isRepeatable = false;
    this.undo = Optional.empty();
  }

  private Step(
      Step<T> other,
      Optional<Retries> retries,
      Optional<Pauses> pauses,
      Tries tries,
      Repeats repeats,
      Optional<Undo<T>> undo) {
    this(other, retries, pauses, tries, repeats, undo, other.isRepeatable);
  }

  private Step(
      Step<T> other,
      Optional<Retries> retries,
      Optional<Pauses> pauses,
      Tries tries,
      Repeats repeats,
      Optional<Undo<T>> undo,
      boolean isRepeatable) {
    if (isRepeatable && (repeats == Repeats.NEVER || undo.isPresent())) {
      throw new IllegalArgumentException(
          "step '%s' is repeatable, but %s; leave out one of the two"
              .formatted(other.name, undo.isPresent() ? "has an undo" : "may start at most once"));
    }
    if (repeats == Repeats.NEVER && retries.map(Retries::count).orElse(0) > 0) {
      throw new IllegalArgumentException(
          "step '%s' has %d retries, but may start at most once; leave out one of the two"
              .formatted(other.name, retries.get().count()));
    }
    this.name = other.name;
    this.type = other.type;
    this.work = other.work;
    this.resumable = other.resumable;
    this.retries = retries;
    this.pauses = pauses;
    this.tries = tries;
    this.repeats = repeats;
    this.isRepeatable = isRepeatable;
    this.undo = undo;
  }

  /** Returns a step that has the retries of its typed kind, or else none. */
  public static <T> Step<T> of(String name, Class<T> type, Callable<T> work) {
    return new Step<>(name, type, work, Optional.empty());
  }

  /** Returns a step whose result has a generic type, such as a list of records. */
  public static <T> Step<T> of(String name, TypeReference<T> type, Callable<T> work) {
    return new Step<>(name, type.getType(), work, Optional.empty());
  }

  /** Returns a step without a result. */
  public static Step<Void> of(String name, Effect work) {
    return of(
        name,
        Void.class,
        () -> {
          work.run();
          return null;
        });
  }

  /**
   * Returns a step whose value is not kept. If the work returns a {@code CompletionStage}, or
   * Reactor's {@code Mono} or {@code Flux}, the step waits for it, and fails with it.
   */
  @SuppressWarnings("unchecked") // a run awaits the value as an Object, and then drops it
  public static Step<Void> of(String name, Callable<?> work) {
    return of(name, Void.class, (Callable<Void>) work);
  }

  /** Returns a long step, whose next try gets the checkpoint that it has saved last. */
  public static <T> Step<T> resumable(String name, Class<T> type, Resumable<T> work) {
    return resumableAs(name, type, work);
  }

  /** Works like {@link #resumable} for a result of any type. */
  @API(status = API.Status.INTERNAL)
  public static <T> Step<T> resumableAs(String name, Type type, Resumable<T> work) {
    Callable<T> alone =
        () -> {
          throw new IllegalStateException(
              "step '%s' needs a checkpoint; let a handler's steps run it".formatted(name));
        };
    return new Step<>(name, type, alone, Optional.of(work));
  }

  /**
   * Lets the work run again after a failure, up to {@code count} times. The task's own retries are
   * not used for that, and each of them runs the work once more, unless the step has a {@link
   * #finalFailure}. A {@code PermanentFailure} is never retried.
   *
   * @param count 0 to 1,000
   */
  public Step<T> retries(int count) {
    if (count < 0 || count > MAX_RETRIES) {
      throw new IllegalArgumentException(
          "step '%s' has %d retries; choose 0 to %d".formatted(name, count, MAX_RETRIES));
    }
    return new Step<>(this, Optional.of(new Retries(count, true)), pauses, tries, repeats, undo);
  }

  /**
   * Sets the pause before the first retry, which doubles up to {@code longest}. The defaults are
   * 200 ms and 30 s. A handler that waits only for such a pause needs no slot. A try that throws
   * {@link RetryAfter} names its own pause.
   */
  public Step<T> backoff(Duration first, Duration longest) {
    if (first.isNegative() || longest.compareTo(first) < 0 || longest.compareTo(MAX_PAUSE) > 0) {
      throw new IllegalArgumentException(
          "step '%s' has a back-off from %s to %s; choose 0 to 365 days, the shorter pause first"
              .formatted(name, first, longest));
    }
    return new Step<>(this, retries, Optional.of(new Pauses(first, longest)), tries, repeats, undo);
  }

  /**
   * Fails a try that takes longer than this with a {@code TimeoutException}. The work runs on a
   * thread of its own, which is then interrupted; if it goes on, it may overlap the next try.
   */
  public Step<T> timeout(Duration limit) {
    return with(new Tries(checkedTimeout(limit), tries.heartbeatTimeout(), tries.permanent()));
  }

  /**
   * Lets a try {@linkplain #timeout(Duration) time out} that goes so long without a call of {@code
   * steps.heartbeat()}, a checkpoint or a chunk.
   */
  public Step<T> heartbeatTimeout(Duration limit) {
    return with(new Tries(tries.timeout(), checkedTimeout(limit), tries.permanent()));
  }

  private Optional<Duration> checkedTimeout(Duration limit) {
    if (limit.compareTo(Duration.ofMillis(1)) < 0 || limit.compareTo(MAX_PAUSE) > 0) {
      throw new IllegalArgumentException(
          "step '%s' has the time-out %s; choose 1 ms to 365 days".formatted(name, limit));
    }
    return Optional.of(limit);
  }

  /**
   * Lets these exceptions and their subclasses count as a {@code PermanentFailure}, beside those of
   * earlier calls and of the kind. The handler gets the exception itself.
   */
  @SafeVarargs
  public final Step<T> doNotRetry(Class<? extends Exception>... types) {
    List<Class<?>> all = new ArrayList<>(tries.permanent());
    for (Class<?> it : types) {
      all.add(it);
    }
    return with(new Tries(tries.timeout(), tries.heartbeatTimeout(), List.copyOf(all)));
  }

  /** Returns whether {@link #doNotRetry} covers this failure. */
  @API(status = API.Status.INTERNAL)
  public boolean doesNotRetry(Throwable failure) {
    return tries.permanent().stream().anyMatch(it -> it.isInstance(failure));
  }

  private Step<T> with(Tries next) {
    return new Step<>(this, retries, pauses, next, repeats, undo);
  }

  /**
   * Lets no retry of the task run the work again after it has failed. The step has only the retries
   * that it names itself. If its failure ends the handler, the task fails for good. The work still
   * runs again after a crash, and after a retry by hand.
   */
  public Step<T> finalFailure() {
    return isAtMostOnce()
        ? this
        : new Step<>(this, retries, pauses, tries, Repeats.AFTER_CRASH, undo);
  }

  /**
   * Lets the work start at most once, also across a crash, after which the handler gets {@link
   * OutcomeUnknown}. Its failure is {@linkplain #finalFailure final}, and only an operator's repair
   * runs it again.
   */
  public Step<T> atMostOnce() {
    return new Step<>(this, retries, pauses, tries, Repeats.NEVER, undo);
  }

  /**
   * Marks the work as harmless to repeat, like a read. Such steps follow each other without waiting
   * for the mesh, so a crash may repeat several of them, with other results. No other call takes
   * effect before their results are stored. Only exact kinds accept such a step.
   *
   * @throws IllegalArgumentException if the step has an undo, or may start at most once
   */
  public Step<T> repeatable() {
    return new Step<>(this, retries, pauses, tries, repeats, undo, true);
  }

  /**
   * Sets the code that takes the step back if it has begun, with or without a result. The work then
   * starts only when the mesh has stored that start. Only exact kinds accept such a step.
   */
  public Step<T> undo(Undo<T> code) {
    return new Step<>(this, retries, pauses, tries, repeats, Optional.of(code));
  }

  public Optional<Undo<T>> undo() {
    return undo;
  }

  /** Returns this step with these retries and pauses, as far as it names none of its own. */
  @API(status = API.Status.INTERNAL)
  public Step<T> withDefaults(int count, Duration first, Duration longest) {
    return new Step<>(
        this,
        retries.or(() -> Optional.of(new Retries(hasFinalFailure() ? 0 : count, false))),
        pauses.or(() -> Optional.of(new Pauses(first, longest))),
        tries,
        repeats,
        undo);
  }

  /** Returns whether {@link #retries(int)} was called. */
  @API(status = API.Status.INTERNAL)
  public boolean namesRetries() {
    return retries.filter(Retries::isNamed).isPresent();
  }

  /** Does the work once. */
  @API(status = API.Status.INTERNAL)
  public T run(Checkpoint checkpoint) throws Exception {
    return resumable.isPresent() ? resumable.get().run(checkpoint) : work.call();
  }

  /** Returns the application's object that does the work. */
  @API(status = API.Status.INTERNAL)
  public Object code() {
    return resumable.isPresent() ? resumable.get() : work;
  }

  public boolean hasFinalFailure() {
    return repeats != Repeats.AFTER_FAILURE_OR_CRASH;
  }

  public boolean isRepeatable() {
    return isRepeatable;
  }

  public boolean isAtMostOnce() {
    return repeats == Repeats.NEVER;
  }

  public Optional<Duration> timeout() {
    return tries.timeout();
  }

  public Optional<Duration> heartbeatTimeout() {
    return tries.heartbeatTimeout();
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
    return retries.map(Retries::count).orElse(0);
  }

  public Duration firstPause() {
    return pauses.map(Pauses::first).orElse(FIRST_PAUSE);
  }

  public Duration longestPause() {
    return pauses.map(Pauses::longest).orElse(LONGEST_PAUSE);
  }
}
