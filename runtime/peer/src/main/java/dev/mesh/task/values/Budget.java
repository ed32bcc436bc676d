package dev.mesh.task.values;

import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * A semaphore for stages. It has two lines that take turns, and each is first come, first served.
 * Work beyond the capacity runs alone. Thread-safe.
 */
public final class Budget {
  public static final int MAX_WAITING = 10_000;

  /** The values of accepted tasks wait apart, so that a flood of new tasks cannot hold them up. */
  public enum Line {
    GENERAL,
    ACCEPTED_TASKS
  }

  private record Waiter(long weight, CompletableFuture<Void> turn) {}

  private final long capacity;
  private final Executor executor;
  private final Queue<Waiter> general = new ArrayDeque<>();
  private final Queue<Waiter> accepted = new ArrayDeque<>();
  private boolean isTurnOfAccepted = true;
  private long used;

  /**
   * @param executor begins all work, on another thread
   */
  public Budget(long capacity, Executor executor) {
    this.capacity = capacity;
    this.executor = executor;
  }

  /** Returns whether work of this weight would begin at once. */
  public synchronized boolean hasRoom(long weight) {
    return nextLine().isEmpty() && fits(weight);
  }

  public <T> CompletionStage<T> run(long weight, Supplier<CompletionStage<T>> work) {
    return run(Line.GENERAL, weight, work);
  }

  /** Begins work in its turn, and counts its weight until its stage ends. */
  public synchronized <T> CompletionStage<T> run(
      Line line, long weight, Supplier<CompletionStage<T>> work) {
    if (general.size() + accepted.size() >= MAX_WAITING) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_MUCH,
              "%d large values wait at this peer already; try again later".formatted(MAX_WAITING)));
    }
    Waiter waiter = new Waiter(weight, new CompletableFuture<>());
    CompletableFuture<T> done =
        waiter
            .turn()
            .thenComposeAsync(turn -> work.get(), executor)
            .whenComplete((value, failure) -> release(weight));
    (line == Line.GENERAL ? general : accepted).add(waiter);
    release(0);
    return done.copy(); // a caller's cancel must not skip the release
  }

  private synchronized void release(long weight) {
    used -= weight;
    while (!nextLine().isEmpty() && fits(nextLine().element().weight())) {
      boolean isOfAccepted = isAcceptedNext();
      Waiter next = nextLine().remove();
      isTurnOfAccepted = !isOfAccepted;
      used += next.weight();
      next.turn().complete(null);
    }
  }

  private boolean isAcceptedNext() {
    return general.isEmpty() || (isTurnOfAccepted && !accepted.isEmpty());
  }

  private Queue<Waiter> nextLine() {
    return isAcceptedNext() ? accepted : general;
  }

  private boolean fits(long weight) {
    return used == 0 || used + weight <= capacity;
  }
}
