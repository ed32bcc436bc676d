package dev.mesh.task.values;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.task.TasksException;
import dev.mesh.task.TasksException.Code;
import dev.mesh.task.transfer.HeapAccount;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps submissions and signals in the order of their calls, although some of them upload a value
 * first. A call waits for the earlier calls about its task, its key and its predecessors, until
 * those are sent. Thread-safe.
 */
public final class SendOrder {
  /** What a call counts at least, so that the number of calls has a bound, too. */
  private static final int MIN_BYTES = 2_048;

  private final long maxBytes;
  private final Executor executor;

  /** The latest unsent call of each lane. Its future says whether later ones may follow it. */
  private final Map<String, CompletableFuture<Boolean>> latest = new ConcurrentHashMap<>();

  private long unsentBytes;

  /**
   * @param maxBytes the size of the unsent calls beyond which further ones are refused
   */
  public SendOrder(long maxBytes, Executor executor) {
    this.maxBytes = maxBytes;
    this.executor = executor;
  }

  /** Returns whether a call would overtake another if it were sent now. */
  public boolean holdsBack(String id, List<String> predecessors) {
    return !latest.isEmpty() && !unsent(id, predecessors).isEmpty();
  }

  private List<CompletableFuture<Boolean>> unsent(String id, List<String> predecessors) {
    return Stream.concat(Stream.of(id), predecessors.stream())
        .map(it -> latest.get(Serial.laneOf(it)))
        .filter(Objects::nonNull)
        .toList();
  }

  /**
   * Uploads in the call's turn, and then sends the call. If the upload fails for the moment, the
   * calls behind it fail too, so that they cannot overtake its repetition.
   *
   * @param bytes what the call holds until it is sent
   */
  public synchronized <V, T> CompletionStage<T> send(
      String id,
      List<String> predecessors,
      long bytes,
      Supplier<CompletionStage<V>> upload,
      Function<V, CompletionStage<T>> call) {
    long weight = Math.max(bytes, MIN_BYTES);
    if (unsentBytes > 0 && unsentBytes + weight > maxBytes) {
      return CompletableFuture.failedStage(
          new TasksException(
              Code.TOO_MUCH,
              "this peer holds %d bytes of values that it has yet to store, and has no room for %d more; wait for earlier calls, or use enqueueAll"
                  .formatted(unsentBytes, bytes)));
    }
    CompletionStage<List<Boolean>> earlier = Stages.each(unsent(id, predecessors), it -> it);
    CompletableFuture<Boolean> own = new CompletableFuture<>();
    latest.put(Serial.laneOf(id), own);
    unsentBytes += weight;
    HeapAccount.OF_JVM.addUnstored(weight);
    return earlier
        .thenComposeAsync(
            all -> all.contains(false) ? SendOrder.<V>heldBack(id) : upload.get(), executor)
        .thenApply(call)
        .whenComplete((answer, failure) -> {
          leave(id, own, weight);
          own.complete(
              !(Failures.unwrap(failure) instanceof TasksException it && it.code().isTemporary()));
        })
        .thenCompose(answer -> answer);
  }

  private synchronized void leave(String id, CompletableFuture<Boolean> call, long weight) {
    latest.remove(Serial.laneOf(id), call);
    unsentBytes -= weight;
    HeapAccount.OF_JVM.removeUnstored(weight);
  }

  private static <V> CompletionStage<V> heldBack(String id) {
    return CompletableFuture.failedStage(
        new TasksException(
            Code.TOO_MUCH,
            "the call for task '%s' was not sent, because the large value of an earlier call was not stored; make both calls again, in their order"
                .formatted(id)));
  }
}
