package dev.mesh.statemachine.inmemory;

import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StagedState;
import dev.mesh.protocols.Bytes;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Stores a state in parts, one after the other, and then switches from the previous state to the
 * new one in one step. If the store refuses a part, the save ends without effect, and a later save
 * starts from the beginning. Thread-safe: a save continues on the store's threads.
 */
final class StateSaver {
  private static final class Save {
    final long index;
    final List<Bytes> parts;
    final StagedState staged;
    int nextPart;

    Save(long index, List<Bytes> parts, StagedState staged) {
      this.index = index;
      this.parts = parts;
      this.staged = staged;
    }
  }

  private final GroupStore store;
  private volatile long storedIndex;

  // Guarded by this object's lock.
  private Save current; // null while no save is under way
  private SnapshotWriter installation; // null while no snapshot is being installed

  StateSaver(GroupStore store) {
    this.store = store;
    this.storedIndex = store.appliedIndex();
  }

  long storedIndex() {
    return storedIndex;
  }

  /**
   * Returns whether a save can begin: no other save is under way, and no received snapshot waits
   * for installation. A snapshot at or below {@code appliedIndex} does not count, because Raft will
   * not install it.
   */
  synchronized boolean canSave(long appliedIndex) {
    boolean isInstalling =
        installation != null
            && installation.isComplete()
            && installation.appliedIndex() > appliedIndex;
    return current == null && !isInstalling;
  }

  /**
   * Begins to store the state as of log entry {@code index}, and abandons any unfinished snapshot
   * installation.
   */
  synchronized void save(long index, List<Bytes> parts) {
    installation = null;
    Save save = new Save(index, parts, store.stage());
    current = save;
    save.staged
        .put(StatePart.countKey(), StatePart.count(parts.size()))
        .whenComplete((written, failure) -> savePart(save, failure));
  }

  private synchronized void savePart(Save save, Throwable failure) {
    if (save != current) {
      return; // a snapshot is being installed instead
    }
    if (failure != null) {
      current = null;
    } else if (save.nextPart < save.parts.size()) {
      int number = save.nextPart++;
      save.staged
          .put(StatePart.key(number), save.parts.get(number))
          .whenComplete((written, failed) -> savePart(save, failed));
    } else {
      save.staged.finish(save.index).whenComplete((index, failed) -> endSave(save, failed));
    }
  }

  private synchronized void endSave(Save save, Throwable failure) {
    if (save == current) {
      current = null;
      if (failure == null) {
        storedIndex = save.index;
      }
    }
  }

  /** Opens a snapshot of the stored state. */
  SnapshotReader openSnapshot() {
    return store.openSnapshot();
  }

  /** Begins to install another replica's snapshot, and drops the save under way. */
  synchronized SnapshotWriter beginInstall(UnaryOperator<CompletionStage<Long>> afterSwitch) {
    current = null;
    installation = store.beginInstall(afterSwitch);
    return installation;
  }

  synchronized void onInstalled(long index) {
    installation = null;
    storedIndex = index;
  }
}
