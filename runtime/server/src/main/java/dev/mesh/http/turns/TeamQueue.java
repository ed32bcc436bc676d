package dev.mesh.http.turns;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.mesh.http.api.Problem;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * The place where a team's work waits, first for its permits and then for its turn. Only the rate
 * refuses work. Each connection has at most one entry here. Thread-safe.
 */
public final class TeamQueue {
  /** Both waits together stay well below the 15 s after which the clients of 0.5 give up. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(4);

  /** Small batches leave permits for the team's other requests. */
  private static final int BATCHES_PER_SECOND = 20;

  private final String team;
  private final ToIntFunction<String> rates;
  private final BooleanSupplier isShared;
  private final RateBucket bucket = new RateBucket();

  /** A turn is the future that starts its work. */
  private final Window<CompletableFuture<Void>> window = new Window<>();

  TeamQueue(String team, ToIntFunction<String> rates, BooleanSupplier isShared) {
    this.team = team;
    this.rates = rates;
    this.isShared = isShared;
  }

  /** Returns whether a batch of several tasks is small enough for one turn. */
  boolean fits(int tasks, long bytes) {
    int rate = rates.applyAsInt(team);
    return (rate == 0 || tasks <= rate / BATCHES_PER_SECOND)
        && (!isShared.getAsBoolean() || Cost.ofTasks(tasks, bytes).weight() <= Window.SIZE);
  }

  /**
   * Starts work at once, or later on {@code loop}.
   *
   * @throws Problem with the status 429 if the team is too far beyond its rate
   */
  public <T> CompletionStage<T> run(
      Cost cost, ScheduledExecutorService loop, Supplier<CompletionStage<T>> work) {
    long waitNanos = takePermits(cost.permits());
    if (waitNanos == 0) {
      return inTurn(cost, loop, work);
    }
    return after(waitNanos, loop).thenCompose(due -> inTurn(cost, loop, work));
  }

  /** Returns whether the rate gives so many permits within the longest wait. */
  boolean canSaveUp(int permits) {
    int rate = rates.applyAsInt(team);
    return rate == 0 || permits <= rate * MAX_WAIT.toSeconds();
  }

  /** Takes permits a few at a time, so that the team's other requests get some in between. */
  CompletionStage<Void> saveUp(int permits, ScheduledExecutorService loop) {
    int rate = rates.applyAsInt(team);
    if (rate == 0 || permits == 0) {
      return CompletableFuture.completedStage(null);
    }
    int few = Math.min(permits, Math.max(1, rate / BATCHES_PER_SECOND));
    return after(takePermits(few), loop).thenCompose(due -> saveUp(permits - few, loop));
  }

  private static CompletionStage<Void> after(long nanos, ScheduledExecutorService loop) {
    CompletableFuture<Void> due = new CompletableFuture<>();
    var _ = loop.schedule(() -> due.complete(null), nanos, NANOSECONDS);
    return due;
  }

  private long takePermits(int permits) {
    int rate = rates.applyAsInt(team);
    return rate == 0 || permits == 0
        ? 0
        : bucket
            .take(permits, rate, System.nanoTime(), MAX_WAIT.toNanos())
            .orElseThrow(() -> beyond(rate));
  }

  private Problem beyond(int rate) {
    return new Problem(
        429,
        "too-much",
        "team '%s' is beyond its quota of %s requests a second; send fewer, or ask an admin for 'mesh quota %s --rate N'"
            .formatted(team, rate, team));
  }

  private <T> CompletionStage<T> inTurn(
      Cost cost, ScheduledExecutorService loop, Supplier<CompletionStage<T>> work) {
    if (!isShared.getAsBoolean()) {
      return work.get();
    }
    CompletableFuture<Void> turn = new CompletableFuture<>();
    if (window.add(turn, cost.weight())) {
      return hold(turn, cost, loop, work);
    }
    Future<?> overdue = loop.schedule(() -> turn.complete(null), MAX_WAIT.toNanos(), NANOSECONDS);
    return turn.thenComposeAsync(
        started -> {
          overdue.cancel(false);
          return hold(turn, cost, loop, work);
        },
        loop);
  }

  private <T> CompletionStage<T> hold(
      CompletableFuture<Void> turn,
      Cost cost,
      ScheduledExecutorService loop,
      Supplier<CompletionStage<T>> work) {
    Future<?> expiry = loop.schedule(() -> end(turn), cost.longestTurn().toNanos(), NANOSECONDS);
    return CompletableFuture.completedFuture(work)
        .thenCompose(Supplier::get)
        .whenComplete((result, failure) -> {
          expiry.cancel(false);
          end(turn);
        });
  }

  private void end(CompletableFuture<Void> turn) {
    window.remove(turn).forEach(next -> next.complete(null));
  }
}
