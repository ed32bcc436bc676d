package dev.mesh.persistence.store;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The memory that queued writes may take, shared by everything that writes to the store.
 * Thread-safe.
 *
 * <p>A write is never refused, since most writes finish work that was accepted before. Instead, new
 * work is accepted only while less than half of the budget is used ({@link #busyReason}), and
 * accepted work continues while some of the budget is left ({@link #whenRoom}). A caller makes one
 * write each time {@code whenRoom} has completed, so the budget is exceeded only slightly.
 */
final class WriteBudget {
  /** Memory that a queued write takes besides its keys and values. */
  private static final int OVERHEAD = 256;

  private final long maxBytes;

  // Guarded by this object.
  private final ArrayDeque<CompletableFuture<Void>> waiting = new ArrayDeque<>();
  private long bytes;

  WriteBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized void add(Batch batch) {
    bytes += weight(batch);
  }

  /** Returns why new work should be refused; empty while less than half of the budget is used. */
  synchronized Optional<String> busyReason() {
    return bytes < maxBytes / 2
        ? Optional.empty()
        : Optional.of(
            "%d bytes already wait for this peer's disk (mesh.store.max-waiting-bytes = %d); try again later"
                .formatted(bytes, maxBytes));
  }

  /** Completes when some of the budget is left. Earlier calls complete first. */
  synchronized CompletionStage<Void> whenRoom() {
    if (bytes < maxBytes && waiting.isEmpty()) {
      return CompletableFuture.completedStage(null);
    }
    CompletableFuture<Void> room = new CompletableFuture<>();
    waiting.add(room);
    return room;
  }

  /** Releases the budget of finished writes. Must not run on two threads at once. */
  void remove(Iterable<Batch> ended) {
    synchronized (this) {
      ended.forEach(batch -> bytes -= weight(batch));
    }
    for (CompletableFuture<Void> next = next(); next != null; next = next()) {
      next.complete(null); // the waiting caller usually writes at once, which uses budget
      synchronized (this) {
        waiting.remove(); // only after complete(), so that no new caller can go first
      }
    }
  }

  private synchronized CompletableFuture<Void> next() {
    return bytes < maxBytes ? waiting.peek() : null;
  }

  private static long weight(Batch batch) {
    return batch.bytes() + OVERHEAD;
  }
}
