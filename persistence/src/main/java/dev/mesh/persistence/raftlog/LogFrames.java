package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.raft.log.LogRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The keys and values of one group's log in {@link Keyspace#LOGS}. Batches are numbered from 1, and
 * a {@link Head} record says which batches were dropped. Every value is a {@linkplain Records
 * record} that begins with the ids of the mesh and the group.
 */
final class LogFrames {
  private static final byte HEAD = 'H';
  private static final byte BATCH = 'B';
  private static final int VERSION = 2;
  private static final int MESH_BYTES = 16;
  private static final int PREFIX = MESH_BYTES + Short.BYTES;

  private final byte[] mesh;
  private final MeshId meshId;
  private final GroupId group;

  LogFrames(MeshId mesh, GroupId group) {
    this.mesh = HexFormat.of().parseHex(mesh.value());
    this.meshId = mesh;
    this.group = group;
  }

  byte[] headKey() {
    return ByteBuffer.allocate(1 + Short.BYTES).put(HEAD).putShort((short) group.value()).array();
  }

  byte[] batchKey(long number) {
    return batchKey(group.value(), number);
  }

  private static byte[] batchKey(int group, long number) {
    return ByteBuffer.allocate(1 + Short.BYTES + Long.BYTES)
        .put(BATCH)
        .putShort((short) group)
        .putLong(number)
        .array();
  }

  /** Returns a key that sorts after the keys of all batches. */
  byte[] endKey() {
    return batchKey(-1); // the largest, as keys are compared unsigned
  }

  /** Returns the groups that have a log in a store, in order. */
  static List<GroupId> groups(StoreReader from) {
    List<GroupId> groups = new ArrayList<>();
    byte[] end = {BATCH + 1};
    byte[] key = from.firstKey(Keyspace.LOGS, new byte[] {BATCH}, end);
    while (key != null) {
      int group = ByteBuffer.wrap(key).getShort(1) & 0xFFFF;
      groups.add(new GroupId(group));
      // Skip to the next group. Keys are compared unsigned, so -1 sorts after every batch number.
      key = from.firstKey(Keyspace.LOGS, batchKey(group, -1), end);
    }
    return groups;
  }

  GroupId group() {
    return group;
  }

  static long number(byte[] batchKey) {
    return ByteBuffer.wrap(batchKey).getLong(1 + Short.BYTES);
  }

  /**
   * Where a log begins after its last compaction.
   *
   * @param first the first batch that was kept
   * @param mark index of the compaction point: earlier entries are not needed
   */
  record Head(long first, long mark) {
    /** The head of a log that was never compacted. */
    static final Head WHOLE = new Head(1, 0);
  }

  byte[] head(Head head) {
    return Records.seal(VERSION, begin(2 * Long.BYTES).putLong(head.first()).putLong(head.mark()));
  }

  /** Returns the stored head, or {@link Head#WHOLE} if there is none. */
  Head readHead(StoreReader from) {
    byte[] record = from.get(Keyspace.LOGS, headKey());
    if (record == null) {
      return Head.WHOLE;
    }
    ByteBuffer source = open(record, from, headKey());
    return new Head(source.getLong(), source.getLong());
  }

  byte[] batch(List<LogRecord> records) {
    int size = Integer.BYTES;
    for (LogRecord record : records) {
      size = Math.addExact(size, record.encodedSize());
    }
    ByteBuffer frame = begin(size).putInt(records.size());
    BinaryWriter out = new BinaryWriter(frame);
    for (LogRecord record : records) {
      record.writeTo(out);
    }
    return Records.seal(VERSION, frame);
  }

  /** Returns the records of a batch. Their payloads are slices of {@code record}. */
  List<LogRecord> readBatch(byte[] record, StoreReader from, byte[] key) {
    ByteBuffer source = open(record, from, key);
    Bytes rest = Bytes.wrap(record, record.length - source.remaining(), source.remaining());
    BinaryReader in = new BinaryReader(rest);
    int count = in.count();
    List<LogRecord> records = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      records.add(LogRecord.readFrom(in));
    }
    return records;
  }

  private ByteBuffer begin(int size) {
    return Records.begin(Math.addExact(PREFIX, size)).put(mesh).putShort((short) group.value());
  }

  private ByteBuffer open(byte[] record, StoreReader from, byte[] key) {
    ByteBuffer source = Records.open(record, VERSION, from, Keyspace.LOGS, key);
    byte[] meshBytes = new byte[MESH_BYTES];
    source.get(meshBytes);
    String foundMesh = HexFormat.of().formatHex(meshBytes);
    int foundGroup = source.getShort() & 0xFFFF;
    if (!foundMesh.equals(meshId.value()) || foundGroup != group.value()) {
      throw new StoreException(
          "the Raft log at %s belongs to mesh %s, %s, not to mesh %s, %s; start this peer with its own folder (mesh.data-dir)"
              .formatted(
                  from.describe(Keyspace.LOGS, key),
                  foundMesh,
                  new GroupId(foundGroup),
                  meshId,
                  group));
    }
    return source;
  }
}
