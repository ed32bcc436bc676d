package dev.mesh.lock;

/**
 * Gives access to locks, semaphores and elections. A name has 1 to 200 characters of {@code
 * [A-Za-z0-9._:/-]}; other names throw a {@link LockException}.
 */
public interface LockFactory {
  /** Returns a lock that has one holder at a time in the whole mesh. */
  MeshLock lock(String name);

  /**
   * Returns the same lock for reading: it can have many holders, but none while a writer holds it.
   */
  MeshLock sharedLock(String name);

  /**
   * Returns a semaphore.
   *
   * @param permits the number of holders at a time; the same for all clients
   */
  MeshLock semaphore(String name, int permits);

  /** Returns an election. It uses the lock {@code election/NAME}. */
  Election election(String name);
}
