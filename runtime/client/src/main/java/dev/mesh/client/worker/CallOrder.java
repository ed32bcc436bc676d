package dev.mesh.client.worker;

import dev.mesh.json.modules.ProcessCompat;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Keeps the order of the calls for one task or key whose callers do not wait. Thread-safe. */
final class CallOrder {
  /**
   * For each subject, completes when its latest call has an answer: with false if that may be
   * repeated.
   */
  private final Map<String, CompletableFuture<Boolean>> latest = new ConcurrentHashMap<>();

  private final Semaphore room;

  CallOrder(int maxWaiting) {
    this.room = new Semaphore(maxWaiting);
  }

  /**
   * Makes a call when the earlier ones have their answers. If one of them fails for the moment, the
   * calls behind it fail too, so that they cannot overtake its repetition.
   */
  <T> CompletionStage<T> add(String subject, Supplier<CompletionStage<T>> send) {
    if (!room.tryAcquire()) {
      return CompletableFuture.failedStage(
          new TasksException(Code.TOO_MUCH, "too many calls are waiting; wait for some of them"));
    }
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    return Optional.ofNullable(latest.put(subject, answered))
        .orElseGet(() -> CompletableFuture.completedFuture(true))
        .thenComposeAsync(
            mayFollow -> mayFollow ? send.get() : heldBack(subject), Thread::startVirtualThread)
        .whenComplete((done, failure) -> {
          latest.remove(subject, answered);
          room.release();
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          answered.complete(
              ProcessCompat.isRelease04()
                  || !(cause instanceof TasksException it && it.code().isTemporary()));
        });
  }

  private static <T> CompletionStage<T> heldBack(String subject) {
    return CompletableFuture.failedStage(
        new TasksException(
            Code.TOO_MUCH,
            "the call was not sent, because an earlier one for '%s' has failed to arrive; make both calls again, in their order"
                .formatted(subject)));
  }

  /** Blocks until the calls that were added so far have their answers. */
  void awaitEarlier(String subject) {
    Optional.ofNullable(latest.get(subject)).ifPresent(CompletableFuture::join);
  }
}
