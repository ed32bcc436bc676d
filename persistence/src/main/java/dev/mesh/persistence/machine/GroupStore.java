package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.Store.Durability;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * The state of one group in the peer's store, as a {@link StateMachine} sees it. The changes of a
 * log entry and the entry's index are written in one batch. {@link #stage} replaces the whole
 * state.
 *
 * <p>Used by the machine's thread. Any thread may call {@link #view}, {@link #openSnapshot} and
 * {@link #lastWritten}.
 */
public final class GroupStore {
  private final Store store;
  private final GroupId group;
  private final int format;
  private final OrderedWrites writes;
  private long appliedIndex;
  private GroupPointer pointer;
  private StagedState staged; // the most recently staged state, or null

  private GroupStore(Store store, GroupId group, int format) {
    this.store = store;
    this.group = group;
    this.format = format;
    this.writes =
        new OrderedWrites(
            (batch, completion) -> store.write(batch, Durability.ORDERED, completion));
    this.pointer = GroupPointer.read(store, group);
    this.appliedIndex = GroupView.appliedIndex(store, group, pointer.generation());
  }

  /**
   * Opens the state of a group. The state of a new group is empty. Deletes what an unfinished
   * installation of a snapshot has left behind.
   *
   * @param format the format version of the machine's values
   */
  public static GroupStore open(Store store, GroupId group, int format) {
    GroupStore opened = new GroupStore(store, group, format);
    opened.writes.submit(opened.deletionOfStaged());
    return opened;
  }

  /** Adds the deletion of a group's state to {@code batch}. The state must not be open. */
  public static void erase(GroupId group, Batch batch) {
    batch.deleteRange(Keyspace.MACHINE, GroupKeys.pointer(group), GroupKeys.end(group));
  }

  /** Frees the disk space of a state whose {@link #erase} is on disk. Blocks. */
  public static void freeErased(Store store, GroupId group) {
    store
        .deadFiles()
        .deleteAfterViews(Keyspace.MACHINE, GroupKeys.pointer(group), GroupKeys.end(group))
        .toCompletableFuture()
        .join();
  }

  /**
   * Returns the index of the last entry whose changes are queued or stored, or 0 if there is none.
   */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** See {@link StateMachine#snapshotMetadata}. */
  public Bytes snapshotMetadata() {
    return pointer.snapshotMetadata();
  }

  /** Returns an empty set of changes, to be filled and given to {@link #commit}. */
  public GroupChanges changes() {
    return new GroupChanges(group, pointer.generation(), format);
  }

  /**
   * Queues the changes of the entry at {@code index}.
   *
   * @return the number of this write; the changes are readable once {@link #lastWritten} reaches
   *     this number
   */
  public long commit(long index, GroupChanges changes) {
    if (index != appliedIndex + 1) {
      throw new IllegalStateException(
          "entry %s of %s cannot follow entry %s".formatted(index, group, appliedIndex));
    }
    return commitUpTo(index, changes);
  }

  /**
   * Queues the changes of all entries up to {@code index}, as {@link #commit} does for a single
   * entry.
   */
  public long commitUpTo(long index, GroupChanges changes) {
    Batch batch = changes.batch();
    putAppliedIndex(index, pointer.generation(), batch);
    long writeNumber = writes.submit(batch);
    appliedIndex = index;
    return writeNumber;
  }

  private void putAppliedIndex(long index, int generation, Batch batch) {
    batch.put(
        Keyspace.MACHINE,
        GroupKeys.applied(group, generation),
        Records.seal(GroupPointer.FORMAT, Records.begin(Long.BYTES).putLong(index)));
  }

  /** Returns the number of the last write that is readable. Thread-safe. */
  public long lastWritten() {
    return writes.lastWritten();
  }

  /** Completes on the store's thread when everything committed so far is readable. */
  public CompletionStage<Void> barrier() {
    return writes.barrier();
  }

  /** Completes when the peer's store has room for more changes, see {@link Store#whenRoom}. */
  public CompletionStage<Void> whenWritable() {
    return store.whenRoom();
  }

  /**
   * Returns the newest readable value of a key, or null if there is none. A committed value becomes
   * readable only when it is written.
   */
  public Bytes get(byte[] key) {
    byte[] storeKey = GroupKeys.key(group, pointer.generation(), key);
    byte[] record = store.get(Keyspace.MACHINE, storeKey);
    return record == null ? null : GroupView.open(store, format, storeKey, record);
  }

  /** Passes the readable rows in {@code [from, to)} to the visitor, until it returns false. */
  public void scan(byte[] from, byte[] to, boolean backwards, GroupView.Visitor visitor) {
    byte[] first = GroupKeys.key(group, pointer.generation(), from);
    byte[] end = GroupKeys.key(group, pointer.generation(), to);
    StoreReader.Visitor rows =
        (key, record) ->
            visitor.visit(GroupKeys.machineKey(key), GroupView.open(store, format, key, record));
    if (backwards) {
      store.scanBackwards(Keyspace.MACHINE, first, end, rows);
    } else {
      store.scan(Keyspace.MACHINE, first, end, rows);
    }
  }

  /** Returns a frozen view of everything that is readable now. Thread-safe. */
  public GroupView view() {
    return new GroupView(store, group, format);
  }

  /** Opens the readable state, to send it to another peer. Thread-safe. */
  public SnapshotReader openSnapshot() {
    return new SnapshotReader(view(), format);
  }

  /**
   * Begins to install a snapshot from another peer.
   *
   * @param afterSwitch a function that {@link SnapshotWriter#finish} calls synchronously. The
   *     function receives a stage that completes when the snapshot has become the group's state.
   *     The function returns a stage that completes when the machine has read the new state.
   */
  public SnapshotWriter beginInstall(UnaryOperator<CompletionStage<Long>> afterSwitch) {
    return new SnapshotWriter(stage(), format, afterSwitch);
  }

  /**
   * Begins to write a new state that will replace the current state, see {@link StagedState}. Any
   * state that was staged before is dropped.
   */
  public StagedState stage() {
    dropStaged();
    staged = new StagedState(this, group, pointer.generation() + 1, format);
    return staged;
  }

  // ---- used by StagedState

  boolean isLatest(StagedState state) {
    return staged == state;
  }

  CompletionStage<Void> writeStaged(Batch batch) {
    return store.write(batch, Durability.ORDERED);
  }

  /** Deletes the staged state, unless it has become the current one. */
  void dropStaged() {
    if (staged != null && staged.generation() > pointer.generation()) {
      store.write(deletionOfStaged(), Durability.ORDERED, failure -> {}); // a start repeats it
    }
    staged = null;
  }

  /**
   * Frees the files of the generation after the current one (see {@link GroupKeys}), and returns a
   * batch that deletes its other keys.
   */
  private Batch deletionOfStaged() {
    byte[] from = GroupKeys.start(group, pointer.generation() + 1);
    store.deadFiles().deleteUnread(Keyspace.MACHINE, from, GroupKeys.end(group));
    return new Batch().deleteRange(Keyspace.MACHINE, from, GroupKeys.end(group));
  }

  /**
   * Makes the staged generation the current one and deletes the previous one, in one synced write.
   * If the store refuses that write, the present state stays.
   */
  CompletionStage<Long> switchToStaged(long index, Bytes snapshotMetadata) {
    GroupPointer next = new GroupPointer(pointer.generation() + 1, snapshotMetadata);
    Batch batch = new Batch();
    next.write(group, batch);
    putAppliedIndex(index, next.generation(), batch);
    byte[] from = GroupKeys.start(group, pointer.generation());
    byte[] to = GroupKeys.start(group, next.generation());
    batch.deleteRange(Keyspace.MACHINE, from, to);
    CompletionStage<Void> written = store.write(batch, Durability.SYNCED);
    if (!written.toCompletableFuture().isCompletedExceptionally()) {
      pointer = next;
      appliedIndex = index;
    }
    return written.thenApply(done -> {
      store.deadFiles().deleteAfterViews(Keyspace.MACHINE, from, to);
      return index;
    });
  }
}
