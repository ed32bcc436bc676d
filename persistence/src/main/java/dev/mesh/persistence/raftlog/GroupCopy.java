package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.machine.StoredState;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A group as it was at one commit index: its stored state, and the committed entries that have not
 * been applied to that state yet.
 */
public final class GroupCopy {
  /**
   * The Raft term of the restored log. The copy belongs to a new mesh, so terms start at 1 again.
   */
  private static final long TERM = 1;

  private final StoreReader source;
  private final GroupId group;
  private final long stateIndex;
  private final List<Entry> entries;

  /**
   * Reads a group from a peer's store.
   *
   * @param commitIndex an index that the peer has applied. If the stored state is already beyond
   *     this index, the copy has that newer state
   * @throws StoreException if the store does not have the group up to that index
   */
  public GroupCopy(StoreReader source, GroupId group, long commitIndex) {
    this.source = source;
    this.group = group;
    this.stateIndex = StoredState.read(source, group).appliedIndex();
    Recovery log = new Recovery(Membership.NONE);
    LogFrames frames =
        new LogFrames(MeshId.of(PeerIdentity.founders(source).orElseThrow().members()), group);
    new LogReplay(source, frames, frames.readHead(source), (number, records) -> {}, log::add).run();
    this.entries =
        log.entries().stream()
            .filter(it -> it.index() > stateIndex && it.index() <= commitIndex)
            .toList();
    if (index() < commitIndex) {
      throw new StoreException(
          "the copy of %s lacks entries up to %d; make another backup"
              .formatted(group, commitIndex));
    }
  }

  /** Returns the store from which the group is read. */
  public StoreReader source() {
    return source;
  }

  public long index() {
    return stateIndex + entries.size();
  }

  /**
   * Writes the group into the store of {@code founder}, the only peer of a new mesh. Blocks.
   *
   * @param firstCommands the payload of an entry that the new mesh applies after the copied entries
   *     and before any new entries
   */
  public void restoreTo(Store target, PeerId founder, Optional<Bytes> firstCommands) {
    List<Entry> log = new ArrayList<>(entries.stream().map(GroupCopy::withoutOldMembers).toList());
    firstCommands.ifPresent(it -> log.add(new Entry(index() + 1, TERM, EntryType.COMMANDS, it)));
    StoredState.copy(source, group, target);
    writeReplica(target, founder, group, stateIndex, log);
  }

  /**
   * Writes only the stored state into another store, and returns the entries that the state lacks.
   * Blocks.
   */
  public List<Entry> copyStateTo(Store target) {
    StoredState.copy(source, group, target);
    return entries;
  }

  /** Makes a group of a state that is in the store of {@code founder} already. Blocks. */
  public static void adopt(Store target, PeerId founder, GroupId group) {
    writeReplica(target, founder, group, StoredState.read(target, group).appliedIndex(), List.of());
  }

  /**
   * Creates a group that is not in the backup. Works like {@link #restoreTo}, but starts from an
   * empty state.
   */
  public static void create(Store target, PeerId founder, GroupId group, Bytes firstCommands) {
    writeReplica(
        target, founder, group, 0, List.of(new Entry(1, TERM, EntryType.COMMANDS, firstCommands)));
  }

  private static void writeReplica(
      Store target, PeerId founder, GroupId group, long stateIndex, List<Entry> entries) {
    List<LogRecord> records = new ArrayList<>();
    records.add(new LogRecord.TermAndVote(new HardState(TERM, Optional.empty())));
    if (stateIndex > 0) {
      records.add(
          new LogRecord.SnapshotInstalled(
              new SnapshotMark(stateIndex, TERM, Membership.of(List.of(founder)))));
    }
    if (!entries.isEmpty()) {
      records.add(new LogRecord.Appended(entries));
    }
    RaftLogStore logs = new RaftLogStore(target, MeshId.of(List.of(founder)));
    logs.open(group, none -> {})
        .append(1, records, failure -> {}); // after a failure, the next write throws
    new HeldReplicas(target, logs).add(group, Membership.of(List.of(founder)));
  }

  private static Entry withoutOldMembers(Entry entry) {
    return entry.type() == EntryType.CONFIGURATION
        ? new Entry(entry.index(), TERM, EntryType.NO_OP, Bytes.EMPTY)
        : new Entry(entry.index(), TERM, entry.type(), entry.payload());
  }
}
