package dev.mesh.persistence;

import dev.mesh.failures.Failures;
import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Repeats a call, with pauses, until its outcome is good, a bound is reached, or the actor system
 * ends. The caller always gets the outcome of the last attempt. Immutable.
 *
 * <pre>{@code
 * calls.repeat(PAUSE).within(TIMEOUT).whileFailing(Journal::isRetryable, this::write)
 * }</pre>
 */
public final class Repeat {
  private final OpenCalls calls;
  private final Backoff pauses;

  /** Whether another attempt may follow this many. */
  private final LongPredicate hasRoom;

  Repeat(OpenCalls calls, Backoff pauses, LongPredicate hasRoom) {
    this.calls = calls;
    this.pauses = pauses;
    this.hasRoom = hasRoom;
  }

  /** Begins no attempt later than {@code limit} from now. */
  public Repeat within(Duration limit) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    return and(made -> System.nanoTime() + pauses.after(made).toNanos() - deadlineNanos <= 0);
  }

  public Repeat atMost(int attempts) {
    return and(made -> made < attempts);
  }

  public Repeat unless(BooleanSupplier isOver) {
    return and(made -> !isOver.getAsBoolean());
  }

  private Repeat and(LongPredicate bound) {
    return new Repeat(calls, pauses, hasRoom.and(bound));
  }

  /** Repeats after the failures that pass a test, which gets them without wrappers. */
  public <T> CompletionStage<T> whileFailing(
      Predicate<Throwable> isTransient, Supplier<CompletionStage<T>> call) {
    return attempt(1, (value, failure) -> failure != null && isTransient.test(failure), call);
  }

  /** Repeats until a result passes a test. A failure ends the attempts. */
  public <T> CompletionStage<T> until(Predicate<T> isWanted, Supplier<CompletionStage<T>> call) {
    return attempt(1, (value, failure) -> failure == null && !isWanted.test(value), call);
  }

  /** Waits for a condition. The result says whether it holds. */
  public CompletionStage<Boolean> until(BooleanSupplier condition) {
    return until(holds -> holds, () -> CompletableFuture.completedStage(condition.getAsBoolean()));
  }

  private <T> CompletionStage<T> attempt(
      long number, BiPredicate<T, Throwable> repeats, Supplier<CompletionStage<T>> call) {
    CompletionStage<T> outcome = call.get();
    return outcome
        .handle((value, failure) ->
            repeats.test(value, Failures.unwrap(failure)) && hasRoom.test(number))
        .thenCompose(goesOn -> goesOn ? pause(number) : CompletableFuture.completedStage(false))
        .thenCompose(goesOn -> goesOn ? attempt(number + 1, repeats, call) : outcome);
  }

  /** Completes with false if the actor system ends first. */
  private CompletionStage<Boolean> pause(long attempts) {
    return calls
        .after(
            pauses.after(attempts),
            (why, uncertain) -> new CancellationException(why),
            () -> CompletableFuture.completedStage(true))
        .exceptionally(ended -> false);
  }
}
