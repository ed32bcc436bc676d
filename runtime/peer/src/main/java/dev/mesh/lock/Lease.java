package dev.mesh.lock;

import java.util.concurrent.CompletionStage;

/**
 * A held lock. The lock is lost when this peer cannot reach a majority for longer than the
 * session's time-out ({@code mesh.locks.session-timeout}), or when the process freezes for that
 * long. Thread-safe.
 */
public interface Lease extends AutoCloseable {
  /**
   * Returns the fencing token, which is greater than the tokens of all earlier holders. A system
   * that the holder writes to should refuse every token smaller than one it has already seen. Only
   * this check stops a late write from a holder that froze and lost the lock meanwhile.
   */
  long token();

  /**
   * Returns whether this peer is guaranteed to hold the lock. The result turns false before anybody
   * else can get the lock.
   */
  boolean isHeld();

  /**
   * Calls {@code action} once if the lock is lost before {@link #close}. The action runs as soon as
   * {@link #isHeld} is false, or when a frozen process resumes.
   */
  void onLost(Runnable action);

  /** Releases the lock. The stage completes when a majority has stored the release. */
  CompletionStage<Void> release();

  /** Releases the lock without waiting. */
  @Override
  default void close() {
    release();
  }
}
