package dev.mesh.persistence.machine;

import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The base of state machines that store the changes of each entry as soon as the entry is applied.
 * A partly applied entry is never stored: once an entry has failed, the machine applies no further
 * entries.
 */
public abstract class StoredMachine implements StateMachine {
  private final GroupStore store;
  private boolean failed;

  protected StoredMachine(GroupStore store) {
    this.store = store;
  }

  /**
   * Applies the commands of an entry, and passes their changes to {@link GroupStore#commit}.
   *
   * @return one answer for each command, in the same order
   */
  protected abstract List<Bytes> applyAndCommit(long index, List<Bytes> commands);

  @Override
  public final List<Bytes> apply(long index, List<Bytes> commands) {
    checkIntact(index);
    failed = true; // until the whole entry is applied
    List<Bytes> answers = applyAndCommit(index, commands);
    failed = false;
    return answers;
  }

  @Override
  public final void advance(long index) {
    checkIntact(index);
    store.commit(index, store.changes());
  }

  private void checkIntact(long index) {
    if (failed) {
      throw new IllegalStateException(
          "entry %s cannot be applied because an earlier entry failed".formatted(index));
    }
  }

  @Override
  public final long appliedIndex() {
    return store.appliedIndex();
  }

  @Override
  public final Bytes snapshotMetadata() {
    return store.snapshotMetadata();
  }

  @Override
  public final CompletionStage<Void> whenWritable() {
    return store.whenWritable();
  }

  @Override
  public final SnapshotReader openSnapshot() {
    return store.openSnapshot();
  }
}
