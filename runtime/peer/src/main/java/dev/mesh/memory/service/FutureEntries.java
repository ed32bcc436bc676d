package dev.mesh.memory.service;

import dev.mesh.persistence.machine.memory.StampedEntry;
import dev.mesh.protocols.clock.FutureStamps;
import java.util.List;
import java.util.Set;

/**
 * Times the entries of one group that were written under a clock that was ahead, so that they do
 * not outlive their time to live by that clock's error. The group's leader searches for such
 * entries when mesh time has gone back, and once a minute. Not thread-safe.
 */
final class FutureEntries {
  private static final long SEARCH_INTERVAL_MILLIS = 60_000;

  private final FutureStamps<StampedEntry> stamps = new FutureStamps<>();
  private long nextSearchMillis = Long.MIN_VALUE;

  /** The latest value of mesh time minus the monotonic clock. */
  private long offsetMillis;

  /** Returns whether to search now. Must be called at each tick, to notice jumps. */
  boolean needsSearch(long meshMillis, long monotonicMillis) {
    if (FutureStamps.isInFuture(monotonicMillis + offsetMillis, meshMillis)) {
      nextSearchMillis = Long.MIN_VALUE;
    }
    offsetMillis = meshMillis - monotonicMillis;
    return monotonicMillis >= nextSearchMillis;
  }

  /** Takes the result of a search. */
  void onFound(List<StampedEntry> entries, long meshMillis, long monotonicMillis) {
    entries.forEach(it -> stamps.timeOf(it, it.stampMillis(), meshMillis, monotonicMillis));
    nextSearchMillis = monotonicMillis + SEARCH_INTERVAL_MILLIS;
  }

  /** Returns the entries that have lived for their whole time to live. */
  List<StampedEntry> outlived(long meshMillis, long monotonicMillis) {
    return stamps.waits().stream()
        .filter(it ->
            stamps.timeOf(it, it.stampMillis(), meshMillis, monotonicMillis)
                >= it.expiresAtMillis())
        .toList();
  }

  void onRemoved(List<StampedEntry> entries) {
    stamps.forgetIf(Set.copyOf(entries)::contains);
  }
}
