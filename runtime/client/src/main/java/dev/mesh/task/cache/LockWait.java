package dev.mesh.task.cache;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Finds a thread that waits for a lock or a permit, which a kept run may hold. Used by one thread
 * at a time.
 */
final class LockWait {
  private static final Set<Class<?>> LOCKS =
      Set.of(Semaphore.class, ReentrantLock.class, ReentrantReadWriteLock.class);

  /** So many looks in a row tell a long wait from a busy lock. */
  private static final int LOOKS = 3;

  private int looks;

  /** Looks at the thread, and returns whether it has waited at each of the last looks. */
  boolean lasts(Optional<Thread> thread) {
    looks = thread.filter(LockWait::waits).isPresent() ? Math.min(looks + 1, LOOKS) : 0;
    return looks == LOOKS;
  }

  private static boolean waits(Thread thread) {
    return thread.getState() == Thread.State.BLOCKED
        || Optional.ofNullable(LockSupport.getBlocker(thread))
            .filter(it -> LOCKS.contains(it.getClass().getNestHost()))
            .isPresent();
  }
}
