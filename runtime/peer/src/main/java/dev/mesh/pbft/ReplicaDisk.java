package dev.mesh.pbft;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.DiskRecord;
import dev.mesh.protocols.pbft.message.Digests;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The {@link DiskRecord}s of one replica in the peer's store. A record's key consists of the
 * group's id, the sequence number and the kind of record. Not thread-safe.
 */
final class ReplicaDisk {
  private static final int VERSION = 1;
  private static final Bytes PREFIX = Bytes.utf8("pbft/");
  private static final Bytes AFTER_PREFIX = Bytes.utf8("pbft0");

  /**
   * Keys are ordered as unsigned bytes, so this sequence number (all bits set) sorts after all
   * others.
   */
  private static final long END = -1;

  private final Store store;
  private final Bytes groupId;

  /** No record has a lower sequence number. Deletions begin here, so that they do not overlap. */
  private long lowest;

  ReplicaDisk(Store store, Bytes groupId) {
    this.store = store;
    this.groupId = groupId;
  }

  /** Returns the ids of all groups that have records. */
  static Set<Bytes> groupIds(Store store) {
    Set<Bytes> ids = new HashSet<>();
    byte[] key = store.firstKey(Keyspace.META, PREFIX.toArray(), AFTER_PREFIX.toArray());
    while (key != null) {
      Bytes id = Bytes.wrap(key, PREFIX.length(), Digests.BYTES);
      ids.add(id);
      key =
          store.firstKey(
              Keyspace.META, new ReplicaDisk(store, id).firstKey(END), AFTER_PREFIX.toArray());
    }
    return ids;
  }

  List<DiskRecord> read() {
    List<DiskRecord> records = new ArrayList<>();
    store.scan(
        Keyspace.META, firstKey(0), firstKey(END), (key, value) -> records.add(decode(key, value)));
    return records;
  }

  private DiskRecord decode(byte[] key, byte[] value) {
    int length = Records.open(value, VERSION, store, Keyspace.META, key).remaining();
    BinaryReader in =
        new BinaryReader(Bytes.wrap(key, PREFIX.length() + groupId.length(), Long.BYTES + 1));
    long sequence = in.i64();
    return new DiskRecord(
        in.constant(DiskRecord.Kind.values()), sequence, Bytes.wrap(value, Records.HEADER, length));
  }

  void write(List<DiskRecord> records, Store.WriteCallback onSynced) {
    Batch batch = new Batch();
    for (DiskRecord record : records) {
      ByteBuffer value = Records.begin(record.content().length());
      record.content().copyTo(value);
      batch.put(
          Keyspace.META,
          key(record.sequence()).constant(record.kind()).done().toArray(),
          Records.seal(VERSION, value));
      lowest = Math.min(lowest, record.sequence());
      if (record.kind() == DiskRecord.Kind.STABLE) {
        batch.deleteRange(Keyspace.META, firstKey(lowest), firstKey(record.sequence()));
        lowest = record.sequence();
      }
    }
    store.write(batch, Store.Durability.SYNCED, onSynced);
  }

  private byte[] firstKey(long sequence) {
    return key(sequence).done().toArray();
  }

  private BinaryWriter key(long sequence) {
    return new BinaryWriter(64).append(PREFIX).append(groupId).i64(sequence);
  }
}
