package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Store.WriteCallback;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Queues batches in order without waiting for them. After the first failed write, no further batch
 * is accepted: otherwise the stored state would have a hole. Thread-safe, but only one thread may
 * call {@link #submit}.
 */
final class OrderedWrites {
  /** The queue of a store. */
  @FunctionalInterface
  interface Queue {
    void write(Batch batch, WriteCallback completion);
  }

  /** A caller that waits for all writes up to {@code writeNumber}. */
  private record Barrier(long writeNumber, CompletableFuture<Void> done) {}

  private final Queue queue;

  // All fields below are guarded by the lock of this object.
  private final List<Barrier> barriers = new ArrayList<>();
  private long lastSubmitted;
  private long lastWritten;
  private Throwable failure; // null if all writes succeeded

  OrderedWrites(Queue queue) {
    this.queue = queue;
  }

  /**
   * Queues a batch. Returns the number of this write. The batch is readable once {@link
   * #lastWritten} reaches this number.
   */
  long submit(Batch batch) {
    long writeNumber;
    synchronized (this) {
      if (failure != null) {
        throw new IllegalStateException(
            "changes cannot be stored because an earlier write failed: " + failure.getMessage(),
            failure);
      }
      lastSubmitted++;
      writeNumber = lastSubmitted;
    }
    queue.write(batch, failed -> onWritten(writeNumber, failed));
    return writeNumber;
  }

  synchronized long lastWritten() {
    return lastWritten;
  }

  /** Completes when everything submitted so far is readable. */
  synchronized CompletionStage<Void> barrier() {
    Barrier barrier = new Barrier(lastSubmitted, new CompletableFuture<>());
    if (failure != null) {
      barrier.done().completeExceptionally(failure);
    } else if (isReached(barrier)) {
      barrier.done().complete(null);
    } else {
      barriers.add(barrier);
    }
    return barrier.done();
  }

  private boolean isReached(Barrier barrier) {
    return lastWritten >= barrier.writeNumber();
  }

  private void onWritten(long writeNumber, Throwable failed) {
    List<Barrier> ended = new ArrayList<>();
    Throwable firstFailure;
    synchronized (this) {
      if (failed == null) {
        lastWritten = writeNumber;
      } else if (failure == null) {
        failure = failed;
      }
      firstFailure = failure;
      for (Iterator<Barrier> all = barriers.iterator(); all.hasNext(); ) {
        Barrier barrier = all.next();
        if (firstFailure != null || isReached(barrier)) {
          ended.add(barrier);
          all.remove();
        }
      }
    }
    for (Barrier barrier : ended) {
      if (firstFailure == null) {
        barrier.done().complete(null);
      } else {
        barrier.done().completeExceptionally(firstFailure);
      }
    }
  }
}
