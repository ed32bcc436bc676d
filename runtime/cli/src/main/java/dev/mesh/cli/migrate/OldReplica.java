package dev.mesh.cli.migrate;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * One peer's replica of a group: a stored state, and the log entries that follow that state.
 *
 * @param generation the copy of the group's rows that is current
 * @param stored the last entry that the stored state contains
 * @param unapplied the entries after {@code stored}
 */
record OldReplica(
    OldFolder folder, GroupId group, int generation, SnapshotMark stored, List<Entry> unapplied)
    implements Rows {

  /** Orders replicas as a Raft election does (§5.4.1), and equal logs by their stored states. */
  static final Comparator<OldReplica> UP_TO_DATE =
      Comparator.comparingLong(OldReplica::lastTerm)
          .thenComparingLong(OldReplica::lastIndex)
          .thenComparingLong(replica -> replica.stored().index());

  private static final int HELD = 1;
  private static final int PREFIX_BYTES = Short.BYTES + Integer.BYTES;

  /** Reads a replica; empty if the folder has none, or if its peer had begun to erase it. */
  static Optional<OldReplica> read(OldFolder folder, GroupId group) {
    return folder.read(() ->
        folder
            .meta("replica/" + group.value())
            .map(BinaryReader::new)
            .filter(in -> in.u8() == HELD)
            .map(in -> read(folder, group, OldLog.readMembers(in.bytes()))));
  }

  private static OldReplica read(OldFolder folder, GroupId group, Membership founders) {
    Optional<Bytes> pointer = folder.get(Keyspace.MACHINE, key(group, 0, new byte[0]));
    int generation = pointer.map(it -> it.buffer().getInt()).orElse(1);
    long applied =
        folder
            .get(Keyspace.MACHINE, key(group, generation, new byte[0]))
            .map(it -> it.buffer().getLong())
            .orElse(0L);
    Recovery log = OldLog.read(folder, group, founders);
    SnapshotMark stored =
        pointer
            .filter(it -> it.length() > Integer.BYTES)
            .map(it -> OldLog.readLabel(it.slice(Integer.BYTES, it.length() - Integer.BYTES)))
            .filter(mark -> mark.index() == applied)
            .orElseGet(() -> log.markAt(applied));
    return new OldReplica(folder, group, generation, stored, after(stored, log.recovered(stored)));
  }

  /**
   * Returns the entries after a state. A peer may have died after it installed a snapshot and
   * before it replaced its log; a log that does not lead to the snapshot is void (§7).
   */
  private static List<Entry> after(SnapshotMark state, RecoveredState log) {
    boolean leadsToState =
        state.index() == log.compacted().index()
            || log.entries().stream()
                .anyMatch(it -> it.index() == state.index() && it.term() == state.term());
    return log.entries().stream().filter(it -> leadsToState && it.index() > state.index()).toList();
  }

  private static byte[] key(GroupId group, int generation, byte[] own) {
    return ByteBuffer.allocate(PREFIX_BYTES + own.length)
        .putShort((short) group.value())
        .putInt(generation)
        .put(own)
        .array();
  }

  long lastIndex() {
    return stored.index() + unapplied.size();
  }

  long lastTerm() {
    return unapplied.isEmpty() ? stored.term() : unapplied.get(unapplied.size() - 1).term();
  }

  /** Returns the latest members in the log; {@link Membership#NONE} if the log names none. */
  Membership members() {
    return unapplied.stream()
        .filter(entry -> entry.type() == EntryType.CONFIGURATION)
        .map(entry -> Membership.fromBytes(entry.payload()))
        .reduce(stored.membership(), (earlier, later) -> later);
  }

  /** Returns a row of the stored state. */
  Optional<Bytes> get(byte[] key) {
    return folder.get(Keyspace.MACHINE, key(group, generation, key));
  }

  /** Scans the stored state, without the row that holds its index. */
  @Override
  public void scan(byte[] prefix, BiConsumer<byte[], Bytes> visitor) {
    folder.scan(
        Keyspace.MACHINE,
        key(group, generation, prefix),
        (key, value) -> {
          if (key.length > PREFIX_BYTES) {
            visitor.accept(Arrays.copyOfRange(key, PREFIX_BYTES, key.length), value);
          }
        });
  }
}
