package dev.mesh.persistence.machine;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import java.util.concurrent.CompletionStage;

/**
 * A new state of a group that is written beside the present one and then replaces it as a whole.
 * Made by {@link GroupStore#stage}. Not thread-safe. Changes that are committed before {@link
 * #finish} belong to the present state and disappear with it.
 *
 * <p>After a crash the next start deletes an unfinished staged state.
 */
public final class StagedState {
  private final GroupStore store;
  private final GroupId group;
  private final int generation;
  private final int format;
  private Batch batch = new Batch();

  StagedState(GroupStore store, GroupId group, int generation, int format) {
    this.store = store;
    this.group = group;
    this.generation = generation;
    this.format = format;
  }

  /**
   * Writes one key. If the write fails, the returned {@code CompletionStage} fails, and this staged
   * state can no longer be used.
   *
   * @param key must not be empty
   */
  public CompletionStage<Void> put(byte[] key, Bytes value) {
    add(key, GroupChanges.record(format, value));
    return write();
  }

  /**
   * Makes this staged state the group's current state. Completes when the whole state is on disk.
   */
  public CompletionStage<Long> finish(long appliedIndex) {
    return finish(appliedIndex, Bytes.EMPTY);
  }

  CompletionStage<Long> finish(long appliedIndex, Bytes snapshotMetadata) {
    return store.switchToStaged(appliedIndex, snapshotMetadata);
  }

  /** Adds a record in its stored form. The record is written by the next call of {@link #write}. */
  void add(byte[] key, byte[] record) {
    batch.put(Keyspace.MACHINE, GroupKeys.key(group, generation, key), record);
  }

  /** Writes all added records. Completes when they are readable. */
  CompletionStage<Void> write() {
    CompletionStage<Void> written = store.writeStaged(batch);
    batch = new Batch();
    return written;
  }

  /** Returns whether another state has been staged since this one. */
  boolean isReplaced() {
    return !store.isLatest(this);
  }

  int generation() {
    return generation;
  }

  /** Deletes this state, unless it is finished or replaced. */
  void drop() {
    if (!isReplaced()) {
      store.dropStaged();
    }
  }
}
