package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.state.KindTable;
import java.util.HashMap;
import java.util.Map;

/**
 * The disk space for the open tasks of a ledger. A kind may take {@value #PERCENT}% of the space
 * that the other kinds leave. So one flood never shuts out another kind, and a kind on its own can
 * use nearly all space (the dynamic thresholds of Choudhury and Hahne).
 */
final class DiskShares {
  private static final int PERCENT = 90;

  private final KindTable kinds;
  private final DeskSettings settings;
  private final int ledgers;

  /** The size of submitted tasks that are not committed yet, by kind. */
  private final Map<String, Long> uncommitted = new HashMap<>();

  private long allUncommitted;
  private long capacity;

  DiskShares(KindTable kinds, DeskSettings settings, int ledgers) {
    this.kinds = kinds;
    this.settings = settings;
    this.ledgers = ledgers;
    updateFreeDisk(Long.MAX_VALUE / 2);
  }

  /** Sets the space: as configured, or half of what the ledger has and could get on the disk. */
  void updateFreeDisk(long freeBytes) {
    capacity =
        settings.maxOpenBytes() == DeskSettings.BY_DISK
            ? (freeBytes / ledgers + kinds.total(Counter.OPEN_BYTES)) / 2
            : settings.maxOpenBytes() / ledgers;
  }

  void addUncommitted(String kind, long bytes) {
    uncommitted.merge(kind, bytes, (before, more) -> before + more == 0 ? null : before + more);
    allUncommitted += bytes;
  }

  long used(String kind) {
    return kinds.get(kind, Counter.OPEN_BYTES) + uncommitted.getOrDefault(kind, 0L);
  }

  /**
   * Returns how many bytes a kind may take.
   *
   * @param depth the number of open tasks that cannot end before the new bytes are stored, such as
   *     the ancestors of a child task. The space grows with each; otherwise a full ledger could
   *     deadlock
   */
  double share(String kind, int depth) {
    long others = kinds.total(Counter.OPEN_BYTES) + allUncommitted - used(kind);
    return Math.max(0, capacity * (1.0 + depth) - others) * PERCENT / 100;
  }

  boolean hasRoom(String kind, long bytes, int depth) {
    return (double) (used(kind) + bytes) <= share(kind, depth);
  }

  /** Returns how much of its share a kind takes, from 0 to 1. */
  double usedShare(String kind) {
    return Math.min(1, (double) used(kind) / Math.max(1, share(kind, 0)));
  }
}
