package dev.mesh.persistence.raftlog;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreException;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.raft.log.LogRecord;
import java.util.function.Consumer;

/**
 * The Raft logs of this peer's groups. Each {@code Persist} effect of a Raft core is one batch of
 * records in the store, and a log is recovered by replaying its records in order. Batches are
 * written straight to the store, not through a persistent actor, so that a group can have many
 * writes under way.
 *
 * <p>A compaction or the installation of a snapshot writes a record. Once that record is synced,
 * the prefix of the log is dropped ({@link LogRecord} says what may be dropped). Thread-safe. A
 * {@link LogWriter} is not thread-safe, and each group must have only one writer.
 */
public final class RaftLogStore {
  private final Store store;
  private final MeshId mesh;

  /**
   * @param mesh this peer's mesh; logs of other meshes are refused
   */
  public RaftLogStore(Store store, MeshId mesh) {
    this.store = store;
    this.mesh = mesh;
  }

  /** Returns whether the store has a log of this group. */
  public boolean holds(GroupId group) {
    LogFrames frames = new LogFrames(mesh, group);
    return store.lastKey(Keyspace.LOGS, frames.batchKey(0), frames.endKey()) != null;
  }

  /** Adds the deletion of a group's log to {@code batch}. The log must not be open. */
  public void erase(GroupId group, Batch batch) {
    LogFrames frames = new LogFrames(mesh, group);
    batch
        .delete(Keyspace.LOGS, frames.headKey())
        .deleteRange(Keyspace.LOGS, frames.batchKey(0), frames.endKey());
  }

  /**
   * Reads a group's log in order, and returns the writer that appends to the log. Blocks while
   * reading.
   *
   * @param fold receives every record; an exception from it ends the reading
   * @throws StoreException if the log has a gap, is damaged, or belongs to another mesh
   */
  public LogWriter open(GroupId group, Consumer<LogRecord> fold) {
    LogFrames frames = new LogFrames(mesh, group);
    LogFrames.Head head = frames.readHead(store);
    GroupLog log = new GroupLog(store, frames, head.first());
    new LogReplay(store, frames, head, log::recovered, fold).run();
    return log;
  }
}
