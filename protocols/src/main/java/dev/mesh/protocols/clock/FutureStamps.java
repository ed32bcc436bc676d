package dev.mesh.protocols.clock;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Times the waits that began under a clock that was ahead. Such a wait has a start stamp in the
 * future. It is timed by the monotonic clock from the moment at which it was first seen, so it
 * lasts at most its whole duration from then on.
 *
 * <p>Nothing stored changes, so no harm is done if the stamp was right and mesh time is behind. Not
 * thread-safe. Times at most {@value #MAX_WAITS} waits; further ones follow mesh time until there
 * is room.
 *
 * @param <K> names a wait
 */
public final class FutureStamps<K> {
  private static final int MAX_WAITS = 100_000;

  /** For each wait, its stamp minus the monotonic time at which it was first seen. */
  private final Map<K, Long> offsets = new HashMap<>();

  /** Returns whether a stamp is further ahead than clocks that agree can differ. */
  public static boolean isInFuture(long stampMillis, long meshMillis) {
    return stampMillis > meshMillis + MeshTime.TOLERANCE_MILLIS;
  }

  /** Returns the time to compare with the end of a wait: mesh time, or a later one. */
  public long timeOf(K wait, long stampMillis, long meshMillis, long monotonicMillis) {
    if (isInFuture(stampMillis, meshMillis) && offsets.size() < MAX_WAITS) {
      offsets.putIfAbsent(wait, stampMillis - monotonicMillis);
    }
    Long offset = offsets.get(wait);
    return offset == null ? meshMillis : Math.max(meshMillis, monotonicMillis + offset);
  }

  /** Returns the waits that are timed by the monotonic clock. */
  public List<K> waits() {
    return List.copyOf(offsets.keySet());
  }

  public void forgetIf(Predicate<K> hasEnded) {
    offsets.keySet().removeIf(hasEnded);
  }
}
