package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A sample of a peer's work as a leader. Two samples show whether the peer limits the rate of
 * tasks: all its replicas and auctions share one thread.
 *
 * @param nowNanos the time of the sample, by a monotonic clock
 * @param busyNanos the processor time that this thread has used so far
 * @param applied the index of the last applied entry, for each group that the peer leads
 */
public record LeaderLoad(long nowNanos, long busyNanos, Map<GroupId, Long> applied) {
  /**
   * The share of the time above which the thread is the limit. The thread also waits for the disk,
   * so it does not reach 100%.
   */
  private static final int LIMIT_PERCENT = 75;

  /** A ledger with fewer new entries between two samples has not caused the load. */
  private static final int MIN_ENTRIES = 100;

  /** Returns a warning if {@code self} has been the limit of a ledger since an earlier sample. */
  public Optional<Finding> warningSince(LeaderLoad before, PeerId self, Directory directory) {
    long percent = 100 * (busyNanos - before.busyNanos) / Math.max(1, nowNanos - before.nowNanos);
    List<GroupId> ledgers = directory.ledgers();
    List<String> busy =
        IntStream.range(0, ledgers.size())
            .filter(ledger -> entriesSince(before, ledgers.get(ledger)) >= MIN_ENTRIES)
            .mapToObj(Integer::toString)
            .toList();
    if (percent < LIMIT_PERCENT || busy.isEmpty()) {
      return Optional.empty();
    }
    String what =
        "%s limits the rate of tasks: it leads ledger %s, and its thread for Raft groups is %d%% busy"
            .formatted(self, String.join(" and ", busy), Math.min(percent, 100));
    return Optional.of(new Finding(what, remedy(ledgers.size(), directory.peers().size())));
  }

  private long entriesSince(LeaderLoad before, GroupId group) {
    return applied.getOrDefault(group, 0L) - before.applied.getOrDefault(group, Long.MAX_VALUE);
  }

  private static String remedy(int ledgers, int peers) {
    if (ledgers > 1 && ledgers >= peers) {
      return "add peers, so that each leads and copies fewer ledgers";
    }
    return "%sspread the tasks over more leaders: restore a backup with 'mesh restore --ledgers N', for an N above %d"
        .formatted(peers <= ReplicaPlacement.SMALL ? "add peers, and " : "", ledgers);
  }
}
