package dev.mesh.protocols.locks;

import org.apiguardian.api.API;

/**
 * The share of a lock that a client asks for. An exclusive lock takes all permits, while a shared
 * lock or a semaphore takes one permit.
 *
 * @param all the number of permits that the lock has; all clients of the lock must give the same
 *     number
 */
@API(status = API.Status.STABLE)
public record Permits(int wanted, int all) {
  /** The number of permits of a read-write lock. */
  private static final int SHARED = 1 << 20;

  public static final Permits EXCLUSIVE = new Permits(SHARED, SHARED);

  /** The single permit that a reader takes from a read-write lock. */
  public static final Permits ONE_READER = new Permits(1, SHARED);

  /** Returns one permit of a semaphore. */
  public static Permits oneOf(int all) {
    return new Permits(1, all);
  }

  public Permits {
    if (wanted < 1 || all < wanted || all > SHARED) {
      throw new IllegalArgumentException(
          "%s of %s permits; ask for 1 or more of at most %s".formatted(wanted, all, SHARED));
    }
  }

  /**
   * Returns whether a lock with this number of permits is a read-write lock rather than a
   * semaphore.
   */
  public static boolean isForReaders(int all) {
    return all == SHARED;
  }
}
