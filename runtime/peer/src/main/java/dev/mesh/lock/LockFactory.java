package dev.mesh.lock;

/**
 * Gives access to locks, semaphores and elections. A name has 1 to 200 characters of {@code
 * [A-Za-z0-9._:/-]}; other names throw a {@link LockException}.
 */
public interface LockFactory {
  /** Returns a lock that has one holder at a time in the whole mesh. */
  MeshLock lock(String name);

  /**
   * Returns the shared (read) mode of the lock with this name. Many clients can hold the lock in
   * this mode, but not while a client holds it exclusively through {@link #lock}.
   */
  MeshLock sharedLock(String name);

  /**
   * Returns a semaphore.
   *
   * @param permits the maximum number of holders at a time; all clients must pass the same number
   */
  MeshLock semaphore(String name, int permits);

  /** Returns an election. It uses the lock {@code election/NAME}. */
  Election election(String name);
}
