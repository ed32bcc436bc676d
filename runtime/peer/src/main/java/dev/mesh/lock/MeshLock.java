package dev.mesh.lock;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A lock for the whole mesh.
 *
 * <pre>{@code
 * MeshLock lock = mesh.lock("nightly-report");
 * try (Lease lease = lock.acquire(Duration.ofSeconds(30)).toCompletableFuture().join()) {
 *   System.out.println("writing with fencing token " + lease.token());
 * }
 * }</pre>
 *
 * <p>Waiting clients get it in the order of their requests. If a client is lost, the mesh gives the
 * lock to the next waiting client. Thread-safe.
 */
public interface MeshLock {
  String name();

  /**
   * Waits for the lock, for at most {@code wait}; zero does not wait. The stage fails with {@link
   * LockException}; its code is {@code HELD} if others still hold the lock after the wait.
   * Cancelling the future withdraws the request.
   */
  CompletionStage<Lease> acquire(Duration wait);

  /**
   * Waits like {@link #acquire}, but completes with an empty result if others still hold the lock
   * after the wait.
   */
  CompletionStage<Optional<Lease>> tryAcquire(Duration wait);
}
