package dev.mesh.cli.migrate;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.function.BiConsumer;

/** Reads and writes the rows of one group in a {@link Draft}, in batches of a bounded size. */
final class GroupWriter implements Rows {
  private static final int BATCH_BYTES = 4 << 20;
  private static final int ROW_OVERHEAD = 64;

  private final Store store;
  private final GroupStore group;
  private final long index;
  private GroupChanges changes;
  private long bytes;

  /** Opens a group whose state will contain the entries up to {@code index}. */
  GroupWriter(Store store, GroupId id, long index) {
    this.store = store;
    this.group = GroupStore.open(store, id, OldFolder.RECORD_VERSION);
    this.index = index;
    this.changes = group.changes();
  }

  void put(byte[] key, Bytes value) {
    changes(key.length + value.length()).put(key, value);
  }

  /** Returns the batch to which the caller adds a change of about {@code size} bytes. */
  GroupChanges changes(int size) {
    if (bytes > BATCH_BYTES) {
      flush();
    }
    bytes += ROW_OVERHEAD + size;
    return changes;
  }

  /** Writes the remaining changes, and waits until they are readable. */
  void flush() {
    Draft.checkSpace(store);
    group.commitUpTo(index, changes);
    group.barrier().toCompletableFuture().join();
    changes = group.changes();
    bytes = 0;
  }

  @Override
  public void scan(byte[] prefix, BiConsumer<byte[], Bytes> visitor) {
    try (GroupView view = group.view()) {
      view.scan(
          prefix,
          Rows.after(prefix),
          (key, value) -> {
            visitor.accept(key, value);
            return true;
          });
    }
  }
}
