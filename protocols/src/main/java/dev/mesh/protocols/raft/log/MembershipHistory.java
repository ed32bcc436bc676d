package dev.mesh.protocols.raft.log;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * All memberships in the log, each in force from its entry on. A replica uses the latest one,
 * committed or not (thesis §4.1). If the entry with that membership is removed from the log, the
 * previous membership is in force again. Peers that an operator has declared lost are taken out by
 * {@link Membership#afterLossOf}.
 */
public final class MembershipHistory {
  private final TreeMap<Long, Membership> from = new TreeMap<>();
  private final Set<PeerId> lost;
  private Membership latest;
  private long latestIndex;

  public MembershipHistory(SnapshotMark base, List<Entry> entries, Set<PeerId> lost) {
    this.lost = lost;
    put(base.index(), base.membership());
    refresh();
    entries.forEach(this::appended);
  }

  public Membership latest() {
    return latest;
  }

  /** Returns the index of the entry, or of the snapshot, with the latest membership. */
  public long latestIndex() {
    return latestIndex;
  }

  /** Returns the membership as of an entry that is not compacted away. */
  public Membership at(long index) {
    return from.floorEntry(index).getValue();
  }

  /**
   * Returns whether the replica of {@code peer} was a voter before the latest change of membership.
   */
  public boolean wasVoter(PeerId peer, long incarnation) {
    Map.Entry<Long, Membership> previous = from.lowerEntry(latestIndex);
    return previous != null && previous.getValue().isVoter(peer, incarnation);
  }

  public void appended(Entry entry) {
    if (entry.type() == EntryType.CONFIGURATION) {
      put(entry.index(), Membership.fromBytes(entry.payload()));
      refresh();
    }
  }

  public void truncatedFrom(long index) {
    from.tailMap(index, true).clear();
    refresh();
  }

  public void compactedTo(long index) {
    from.headMap(from.floorKey(index), false).clear();
  }

  public void replacedBy(SnapshotMark mark) {
    from.clear();
    put(mark.index(), mark.membership());
    refresh();
  }

  private void put(long index, Membership membership) {
    from.put(index, membership.afterLossOf(lost));
  }

  private void refresh() {
    latest = from.lastEntry().getValue();
    latestIndex = from.lastKey();
  }
}
