package dev.mesh.task.values;

import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Keeps later calls behind a batch that is sent in several chunks, if they concern one of its keys.
 * Such a call goes on to {@link SendOrder} when the batch has its answers. Thread-safe.
 */
public final class BatchOrder {
  private static final int MAX_WAITING = 100_000;

  private final Executor executor;

  /** For each lane, completes when a call may follow the latest one. */
  private final Map<String, CompletableFuture<Void>> latest = new ConcurrentHashMap<>();

  private int waiting;

  public BatchOrder(Executor executor) {
    this.executor = executor;
  }

  /** Returns whether any call may have to wait. */
  public boolean isBusy() {
    return !latest.isEmpty();
  }

  /**
   * Makes a call in its turn; at once if it has nothing to wait for.
   *
   * @param ids the tasks of the call, and their predecessors
   * @param isInChunks whether the call sends some of its tasks only after it has returned
   */
  public <T> CompletionStage<T> send(
      Collection<String> ids, boolean isInChunks, Supplier<CompletionStage<T>> call) {
    Set<String> lanes = ids.stream().map(Serial::laneOf).collect(Collectors.toSet());
    CompletableFuture<Void> own = new CompletableFuture<>();
    List<CompletableFuture<Void>> earlier;
    synchronized (this) {
      earlier = lanes.stream().map(latest::get).filter(Objects::nonNull).toList();
      if (!earlier.isEmpty() && waiting >= MAX_WAITING) {
        return CompletableFuture.failedStage(
            new TasksException(
                Code.TOO_MUCH,
                "%d calls wait for earlier batches of their keys; wait for some of them"
                    .formatted(MAX_WAITING)));
      }
      lanes.removeIf(it -> earlier.isEmpty() && (!isInChunks || Serial.keyOf(it).isEmpty()));
      lanes.forEach(it -> latest.put(it, own));
      waiting++;
    }
    CompletionStage<CompletionStage<T>> made =
        CompletableFuture.allOf(earlier.toArray(CompletableFuture<?>[]::new))
            .thenApplyAsync(any -> call.get(), earlier.isEmpty() ? Runnable::run : executor);
    CompletionStage<T> answer = made.thenCompose(it -> it);
    CompletionStage<?> sent = isInChunks ? answer : made;
    sent.whenComplete((any, failure) -> leave(lanes, own));
    return answer;
  }

  private void leave(Set<String> lanes, CompletableFuture<Void> own) {
    synchronized (this) {
      lanes.forEach(it -> latest.remove(it, own));
      waiting--;
    }
    own.complete(null);
  }
}
