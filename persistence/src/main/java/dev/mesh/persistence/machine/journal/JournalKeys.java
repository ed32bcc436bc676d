package dev.mesh.persistence.machine.journal;

import dev.mesh.persistence.machine.NameTooLongException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The keys under which the journal is stored. Each row of {@link JournalMachine} has one of these
 * keys; the first byte says what the row is:
 *
 * <ul>
 *   <li>{@code 1}, persistence id: the {@link ActorState}
 *   <li>{@code 2}, id, sequence number: an event
 *   <li>{@code 3}, id, sequence number, save id: a complete snapshot, see {@link StoredSnapshot}
 *   <li>{@code 4}, id, sequence number, save id, part: the bytes of one part of a snapshot
 *   <li>{@code 5}, id, first sequence number: a run of the {@link CommitOrder}
 *   <li>{@code 6}, commit number of the run's last event: the same run
 *   <li>{@code 7}: the last commit number
 *   <li>{@code 8}, tag, commit number: the event with this tag, as a run of one event
 *   <li>{@code 9}, commit number: a restore has raised the last commit number to this one
 * </ul>
 *
 * In keys of kinds 2 to 5 and 8, the persistence id or tag is prefixed with its length (2 bytes).
 * Sequence numbers and commit numbers take 8 bytes, save ids 16 bytes, and part numbers 4 bytes.
 * {@code GroupKeys} says where a group's rows are in the peer's store.
 */
final class JournalKeys {
  private static final byte ACTOR = 1;
  private static final byte EVENT = 2;
  private static final byte SNAPSHOT = 3;
  private static final byte SNAPSHOT_PART = 4;
  private static final byte RUN = 5;
  private static final byte COMMITTED = 6;
  private static final byte LAST_COMMITTED = 7;
  private static final byte TAGGED = 8;
  private static final byte RAISED = 9;

  /** The longest persistence id or tag. */
  static final int MAX_NAME_BYTES = 0xFFFF;

  private static final UUID LOWEST = new UUID(0, 0);

  private JournalKeys() {}

  static byte[] actor(String persistenceId) {
    byte[] id = utf8(persistenceId);
    return ByteBuffer.allocate(1 + id.length).put(ACTOR).put(id).array();
  }

  static byte[] actorsEnd() {
    return new byte[] {ACTOR + 1};
  }

  static String idOfActor(byte[] key) {
    return new String(key, 1, key.length - 1, StandardCharsets.UTF_8);
  }

  static byte[] event(String persistenceId, long seqNr) {
    return numbered(EVENT, persistenceId, seqNr, 0).array();
  }

  static long seqNrOfEvent(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  /** Returns the key of the run that begins with the event {@code firstSeqNr}. */
  static byte[] run(String persistenceId, long firstSeqNr) {
    return numbered(RUN, persistenceId, firstSeqNr, 0).array();
  }

  /** Returns the key of the run whose last event has this commit number. */
  static byte[] committed(long lastNumber) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(COMMITTED).putLong(lastNumber).array();
  }

  /** Returns the key under which a tag lists the event with this commit number. */
  static byte[] tagged(String tag, long number) {
    return numbered(TAGGED, tag, number, 0).array();
  }

  /** Returns the commit number in a key from {@link #committed} or {@link #tagged}. */
  static long lastNumberOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
  }

  /** Returns the key of the row with the last commit number before it was raised to this one. */
  static byte[] raisedTo(long number) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(RAISED).putLong(number).array();
  }

  static byte[] lastCommitted() {
    return new byte[] {LAST_COMMITTED};
  }

  static byte[] snapshot(String persistenceId, SnapshotKey key) {
    return save(SNAPSHOT, persistenceId, key, 0).array();
  }

  /** Reads a key from {@link #snapshot}. */
  static SnapshotKey keyOfSnapshot(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key).position(key.length - 3 * Long.BYTES);
    return new SnapshotKey(in.getLong(), new UUID(in.getLong(), in.getLong()));
  }

  /** Returns the first key of the snapshots at {@code seqNr}. */
  static byte[] snapshotsFrom(String persistenceId, long seqNr) {
    return snapshot(persistenceId, new SnapshotKey(seqNr, LOWEST));
  }

  static byte[] part(String persistenceId, SnapshotKey key, int part) {
    return save(SNAPSHOT_PART, persistenceId, key, Integer.BYTES).putInt(part).array();
  }

  /** Returns the smallest key that is greater than {@code key}. */
  static byte[] after(byte[] key) {
    return ByteBuffer.allocate(key.length + 1).put(key).array();
  }

  private static ByteBuffer save(byte kind, String persistenceId, SnapshotKey key, int extraBytes) {
    return numbered(kind, persistenceId, key.seqNr(), 2 * Long.BYTES + extraBytes)
        .putLong(key.saveId().getMostSignificantBits())
        .putLong(key.saveId().getLeastSignificantBits());
  }

  private static ByteBuffer numbered(byte kind, String persistenceId, long seqNr, int extraBytes) {
    byte[] id = utf8(persistenceId);
    return ByteBuffer.allocate(1 + Short.BYTES + id.length + Long.BYTES + extraBytes)
        .put(kind)
        .putShort((short) id.length)
        .put(id)
        .putLong(seqNr);
  }

  private static byte[] utf8(String persistenceId) {
    byte[] id = persistenceId.getBytes(StandardCharsets.UTF_8);
    if (id.length > MAX_NAME_BYTES) {
      throw new NameTooLongException("a persistence id", id.length, MAX_NAME_BYTES);
    }
    return id;
  }
}
