package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.ByteBuffer;

/**
 * Names the current generation of a group's state, see {@link GroupKeys}.
 *
 * @param generation 1 or more
 * @param snapshotMetadata the metadata that was passed to {@link SnapshotWriter#finish} when this
 *     generation was installed; empty if the generation was not installed from a snapshot
 */
record GroupPointer(int generation, Bytes snapshotMetadata) {
  /** The format version of the pointer and of the applied index. */
  static final int FORMAT = 1;

  static GroupPointer read(StoreReader store, GroupId group) {
    byte[] key = GroupKeys.pointer(group);
    byte[] record = store.get(Keyspace.MACHINE, key);
    if (record == null) {
      return new GroupPointer(1, Bytes.EMPTY);
    }
    Bytes payload = GroupView.open(store, FORMAT, key, record);
    return new GroupPointer(
        payload.buffer().getInt(), payload.slice(Integer.BYTES, payload.length() - Integer.BYTES));
  }

  void write(GroupId group, Batch batch) {
    ByteBuffer record = Records.begin(Integer.BYTES + snapshotMetadata.length()).putInt(generation);
    snapshotMetadata.copyTo(record);
    batch.put(Keyspace.MACHINE, GroupKeys.pointer(group), Records.seal(FORMAT, record));
  }
}
