package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Summary of a group's stored state. It can be read without the group's machine.
 *
 * @param appliedIndex the last entry whose changes are stored; 0 if there is none
 * @param snapshotMetadata see {@link StateMachine#snapshotMetadata}
 */
public record StoredState(long appliedIndex, Bytes snapshotMetadata) {
  private static final int BATCH_BYTES = 4 << 20;

  /** Reads the summary of one group. */
  public static StoredState read(StoreReader store, GroupId group) {
    GroupPointer pointer = GroupPointer.read(store, group);
    return new StoredState(
        GroupView.appliedIndex(store, group, pointer.generation()), pointer.snapshotMetadata());
  }

  /** Estimates the disk space of a group's current state. */
  public static long diskBytes(Store store, GroupId group) {
    int generation = GroupPointer.read(store, group).generation();
    return store.diskBytes(
        Keyspace.MACHINE,
        GroupKeys.start(group, generation),
        GroupKeys.start(group, generation + 1));
  }

  /**
   * Copies a group's state into another store. Leaves out the snapshot metadata, because the
   * metadata names the group's old members. Blocks.
   */
  public static void copy(StoreReader from, GroupId group, Store to) {
    int generation = GroupPointer.read(from, group).generation();
    Batch[] batch = {new Batch()};
    from.scan(
        Keyspace.MACHINE,
        GroupKeys.start(group, generation),
        GroupKeys.start(group, generation + 1),
        (key, record) -> {
          if (batch[0].put(Keyspace.MACHINE, key, record).bytes() > BATCH_BYTES) {
            to.writeNow(batch[0]);
            batch[0] = new Batch();
          }
          return true;
        });
    new GroupPointer(generation, Bytes.EMPTY).write(group, batch[0]);
    to.writeNow(batch[0]);
  }

  /** Returns the groups that have any state in a store, ordered by id. */
  public static List<GroupId> groups(StoreReader store) {
    List<GroupId> groups = new ArrayList<>();
    byte[] end = GroupKeys.end(new GroupId(0xFFFF));
    byte[] key = store.firstKey(Keyspace.MACHINE, GroupKeys.pointer(GroupId.META), end);
    while (key != null) {
      GroupId group = new GroupId(ByteBuffer.wrap(key).getShort() & 0xFFFF);
      groups.add(group);
      key = store.firstKey(Keyspace.MACHINE, GroupKeys.end(group), end);
    }
    return groups;
  }
}
