package dev.mesh.persistence.raftlog;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The findings of {@link LogInspector} about one group. If a problem ended the reading early, the
 * findings cover only the part before the problem.
 *
 * @param compacted the compaction point, where the log begins. If the log was never compacted, this
 *     point has index 0 and the replica's initial membership
 * @param entries the entries after the compaction point
 * @param batches number of batches in the log
 * @param bytes size of the log on disk, before compression
 * @param applied the last entry applied to the group's state machine; empty if the machine is
 *     damaged
 * @param problems a description of each problem; empty if the peer can start with this replica
 */
public record GroupInspection(
    GroupId group,
    HardState hardState,
    SnapshotMark compacted,
    List<Entry> entries,
    long batches,
    long bytes,
    OptionalLong applied,
    List<String> problems) {
  public GroupInspection {
    entries = List.copyOf(entries);
    problems = List.copyOf(problems);
  }

  /** A number of entries, and the size of their payloads. */
  public record Total(long entries, long bytes) {
    private Total plus(Total other) {
      return new Total(entries + other.entries, bytes + other.bytes);
    }
  }

  /**
   * Returns the index of the first entry, or the index after the compaction point if the log has no
   * entries.
   */
  public long firstIndex() {
    return entries.isEmpty() ? compacted.index() + 1 : entries.get(0).index();
  }

  /**
   * Returns the index of the last entry, or the index of the compaction point if the log has no
   * entries.
   */
  public long lastIndex() {
    return entries.isEmpty() ? compacted.index() : entries.get(entries.size() - 1).index();
  }

  /** Returns the latest membership in the log; empty if a new replica has received none yet. */
  public Optional<Membership> members() {
    return Stream.concat(
            Stream.of(compacted.membership()),
            entries.stream()
                .filter(entry -> entry.type() == EntryType.CONFIGURATION)
                .flatMap(entry -> readMembers(entry).stream()))
        .reduce((earlier, later) -> later)
        .filter(latest -> !latest.voters().isEmpty());
  }

  /**
   * Reads the membership in an entry. Returns empty if the entry is damaged; {@code problems}
   * reports such damage.
   */
  private static Optional<Membership> readMembers(Entry entry) {
    try {
      return Optional.of(Membership.fromBytes(entry.payload()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns the total for each type of entry in the log. */
  public Map<EntryType, Total> totals() {
    Map<EntryType, Total> totals = new EnumMap<>(EntryType.class);
    for (Entry entry : entries) {
      totals.merge(entry.type(), new Total(1, entry.payload().length()), Total::plus);
    }
    return totals;
  }
}
