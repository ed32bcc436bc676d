package dev.mesh.lock;

import dev.mesh.protocols.locks.LockView;
import dev.mesh.protocols.locks.Permits;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Sessions and locks for programs outside the mesh. A program opens a session, and renews it at
 * intervals shorter than the session's time-out. When the session ends, its locks are released.
 * Stages report failures as {@link LockException}. Thread-safe.
 */
public interface Locks {
  Duration SHORTEST_TIMEOUT = Duration.ofSeconds(2);
  Duration LONGEST_TIMEOUT = Duration.ofMinutes(10);

  /**
   * The number of locks after which {@link #list} used to end.
   *
   * @deprecated the list has all locks
   */
  @Deprecated int MAX_LIST = 10_000;

  /** Returns the time-out of this peer's own session, {@code mesh.locks.session-timeout}. */
  Duration defaultTimeout();

  /**
   * Opens a session and returns its id.
   *
   * @param owner a human-readable name
   * @param timeout {@link #SHORTEST_TIMEOUT} to {@link #LONGEST_TIMEOUT}
   */
  CompletionStage<String> open(String owner, Duration timeout);

  CompletionStage<Void> renew(String session);

  /** Ends a session, and releases all its locks. */
  CompletionStage<Void> close(String session);

  /** Returns which of the given sessions have ended or never existed. The read is linearizable. */
  CompletionStage<Set<String>> endedAmong(Collection<String> sessions);

  /**
   * Waits for a lock, for at most {@code wait}, and returns the fencing token. A session that has
   * the lock already gets the same token again. After {@code UNAVAILABLE}, the session may have the
   * lock, or get it later: ask again, or release it with token 0.
   *
   * @param name 1 to 200 characters of {@code [A-Za-z0-9._:/-]}
   */
  CompletionStage<Long> acquire(String session, String name, Permits permits, Duration wait);

  /**
   * Releases a lock. After {@code UNAVAILABLE}, repeat the call before you ask for the lock again.
   * Otherwise the session would get its old token, and a late release would take the lock away.
   *
   * @param token the token of the grant, so that a late call does not release a newer grant; 0 to
   *     release all of the session's grants and waiting requests for the lock
   */
  CompletionStage<Void> release(String session, String name, long token);

  /** Returns all locks in use, in the order of their names, with their holders and waiters. */
  CompletionStage<List<LockView>> list();

  /** Returns the holders and waiters of one lock; empty if it is free. */
  CompletionStage<Optional<LockView>> find(String name);
}
