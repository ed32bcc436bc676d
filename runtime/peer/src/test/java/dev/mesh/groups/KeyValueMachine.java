package dev.mesh.groups;

import dev.mesh.persistence.machine.GroupChanges;
import dev.mesh.persistence.machine.GroupStore;
import dev.mesh.persistence.machine.GroupView;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StoredMachine;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.UnreadableCommandException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A small state machine. A command is {@code key=value}, and its answer is the key. A query is a
 * key, and its answer is the value.
 */
final class KeyValueMachine extends StoredMachine {
  private static final int FORMAT = 1;

  private final GroupStore store;
  private volatile boolean storing = true;
  private boolean readsLists = true;
  private long entryNanos;

  KeyValueMachine(Store store, GroupId group) {
    this(GroupStore.open(store, group, FORMAT));
  }

  private KeyValueMachine(GroupStore store) {
    super(store);
    this.store = store;
  }

  @Override
  public long storedIndex() {
    return storing ? appliedIndex() : 0;
  }

  /** Makes the machine play a build that knows, or does not know, values with commas. */
  KeyValueMachine readsLists(boolean knowsLists) {
    readsLists = knowsLists;
    return this;
  }

  /** Makes each entry keep its thread busy for so long. */
  KeyValueMachine takes(long nanos) {
    entryNanos = nanos;
    return this;
  }

  /** Makes the machine pretend that it stores nothing. */
  void setStoring(boolean isStoring) {
    storing = isStoring;
  }

  @Override
  protected List<Bytes> applyAndCommit(long index, List<Bytes> commands) {
    for (long start = System.nanoTime(); System.nanoTime() - start < entryNanos; ) {
      Thread.onSpinWait();
    }
    GroupChanges changes = store.changes();
    List<Bytes> keys = commands.stream().map(command -> put(command, changes)).toList();
    store.commit(index, changes);
    return keys;
  }

  private Bytes put(Bytes command, GroupChanges changes) {
    if (!readsLists && command.asUtf8().contains(",")) {
      throw new UnreadableCommandException("lists are unknown");
    }
    String[] pair = command.asUtf8().split("=", 2);
    changes.put(pair[0].getBytes(StandardCharsets.UTF_8), Bytes.utf8(pair[1]));
    return Bytes.utf8(pair[0]);
  }

  @Override
  public CompletionStage<Bytes> query(Bytes key) {
    return store.barrier().thenApply(written -> get(key));
  }

  private Bytes get(Bytes key) {
    try (GroupView view = store.view()) {
      return Optional.ofNullable(view.get(key.toArray())).orElse(Bytes.EMPTY);
    }
  }

  @Override
  public SnapshotWriter beginInstall() {
    return store.beginInstall(switched -> switched);
  }
}
