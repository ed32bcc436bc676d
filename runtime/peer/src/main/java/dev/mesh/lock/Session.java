package dev.mesh.lock;

/**
 * A session that this peer keeps alive.
 *
 * <pre>{@code
 * Duration timeout = Duration.ofSeconds(20);
 * try (Session session = mesh.openSession("importer", timeout).toCompletableFuture().join()) {
 *   session.lock("import").acquire(timeout).toCompletableFuture().join();
 * } // releases the lock
 * }</pre>
 *
 * <p>When the session ends, its locks are released and its keys in the shared memory are deleted.
 * The session ends when it is closed, when this peer dies, or when this peer is cut off from the
 * majority for longer than the time-out. Thread-safe.
 *
 * <p>The locks of a session are re-entrant: a session that holds a lock gets it again at once, with
 * the same token, and keeps it until all its leases are closed.
 */
public interface Session extends LockFactory, AutoCloseable {
  String id();

  /** Returns whether the session is guaranteed to be alive. Once false, the result stays false. */
  boolean isAlive();

  /** Calls {@code action} once when the session has ended, for whatever reason. */
  void onEnded(Runnable action);

  /**
   * Ends the session. Returns at once; the mesh is informed as soon as this peer reaches a
   * majority.
   */
  @Override
  void close();
}
