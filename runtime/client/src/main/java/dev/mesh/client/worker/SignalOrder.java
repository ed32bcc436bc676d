package dev.mesh.client.worker;

import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Keeps the order of the signals to one task whose senders do not wait. Thread-safe. */
final class SignalOrder {
  /** For each task, completes when its latest signal has an answer. */
  private final Map<String, CompletableFuture<Void>> latest = new ConcurrentHashMap<>();

  private final Semaphore room;

  SignalOrder(int maxWaiting) {
    this.room = new Semaphore(maxWaiting);
  }

  /** Sends a signal when the earlier ones have their answers. */
  CompletionStage<?> add(String task, Supplier<CompletionStage<?>> send) {
    if (!room.tryAcquire()) {
      return CompletableFuture.failedStage(
          new TasksException(Code.TOO_MUCH, "too many signals are waiting; wait for some of them"));
    }
    CompletableFuture<Void> answered = new CompletableFuture<>();
    return Optional.ofNullable(latest.put(task, answered))
        .orElseGet(() -> CompletableFuture.completedFuture(null))
        .thenComposeAsync(any -> send.get().thenRun(() -> {}))
        .whenComplete(
            (done, failure) -> {
              latest.remove(task, answered);
              room.release();
              answered.complete(null);
            });
  }

  /** Blocks until the signals that were added so far have their answers. */
  void awaitEarlier(String task) {
    Optional.ofNullable(latest.get(task)).ifPresent(CompletableFuture::join);
  }
}
