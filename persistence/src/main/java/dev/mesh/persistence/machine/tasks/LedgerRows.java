package dev.mesh.persistence.machine.tasks;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Rows;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.List;
import java.util.Optional;

/** The rows of a ledger in the peer's store. */
final class LedgerRows implements Rows {
  /** The version of the row format. */
  private static final int FORMAT = 4;

  final GroupStore store;

  LedgerRows(Store store, GroupId group) {
    this.store = GroupStore.open(store, group, FORMAT);
  }

  @Override
  public Optional<Bytes> get(Key key) {
    return Optional.ofNullable(store.get(key.array()));
  }

  @Override
  public void scan(Key from, Key to, boolean backwards, Visitor visitor) {
    store.scan(
        from.array(), to.array(), backwards, (key, value) -> visitor.visit(Key.wrap(key), value));
  }

  /**
   * Queues a checkpoint of a state that has applied the entries up to {@code index}.
   *
   * @param obsolete further rows to delete in the same write
   * @param marks further rows, without a value, to add in the same write
   * @return the number of the write, see {@link GroupStore#lastWritten}
   */
  long write(LedgerState state, long index, List<Key> obsolete, List<Key> marks) {
    GroupChanges changes = store.changes();
    obsolete.forEach(key -> changes.delete(key.array()));
    marks.forEach(key -> changes.put(key.array(), Bytes.EMPTY));
    state.checkpoint((key, value) ->
        value.ifPresentOrElse(
            it -> changes.put(key.array(), it), () -> changes.delete(key.array())));
    return store.commitUpTo(index, changes);
  }

  /** Works like {@link #write}, and blocks until the checkpoint is written. */
  void writeNow(LedgerState state, long index, List<Key> obsolete) {
    write(state, index, obsolete, List.of());
    store.barrier().toCompletableFuture().join();
    state.checkpointWritten();
  }
}
