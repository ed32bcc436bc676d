package dev.mesh.groups;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.StoredState;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.Effect;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.protocols.raft.Input;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Reads chunks of this replica's snapshots for followers, and stages the chunks that a leader
 * sends. At most one snapshot is open for each follower, and at most one snapshot is staged. Used
 * by the {@link RaftReplica} alone.
 */
final class SnapshotTransfers {
  /** A snapshot that is open for a follower. */
  private record Open(SnapshotMark mark, SnapshotReader reader, TransferLog log) {}

  /** The disk has no room for a snapshot beside the state that the snapshot replaces. */
  static final class NoRoomException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NoRoomException(long stateBytes) {
      super(
          "the disk has no room for a snapshot beside the outdated state of %d MiB"
              .formatted(stateBytes >> 20));
    }
  }

  /** A smaller state is not what fills the disk. */
  private static final long LARGE_STATE_BYTES = 16L << 20;

  /** A disk that is full for less time may only hold the input of a compaction. */
  private static final long FULL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final RaftReplica.Parts parts;
  private final StateMachine machine;
  private final int chunkBytes;
  private final LongFunction<Optional<SnapshotMark>> markAt;
  private final Consumer<Input> core;
  private final Consumer<Throwable> onFailure;
  private final Map<PeerId, Open> open = new HashMap<>();

  /** When the disk last had room for the staged snapshot. */
  private long hadRoomNanos;

  private SnapshotWriter staged; // null while nothing is staged

  /**
   * @param markAt returns the mark of a snapshot at an index that the machine has applied; empty if
   *     a follower could not use this snapshot
   * @param core takes inputs for the core, from any thread
   * @param onFailure called on any thread when a write has failed; the state machine is then
   *     unusable
   */
  SnapshotTransfers(
      RaftReplica.Parts parts,
      int chunkBytes,
      LongFunction<Optional<SnapshotMark>> markAt,
      Consumer<Input> core,
      Consumer<Throwable> onFailure) {
    this.parts = parts;
    this.machine = parts.storage().machine();
    this.chunkBytes = chunkBytes;
    this.markAt = markAt;
    this.core = core;
    this.onFailure = onFailure;
  }

  /** Reads a chunk for a follower, and passes the result to the Raft core. */
  void read(Effect.ReadChunk wanted) {
    core.accept(chunk(wanted));
  }

  private Input chunk(Effect.ReadChunk wanted) {
    PeerId to = wanted.to();
    Open snapshot = open.get(to);
    if (snapshot == null || !wanted.mark().equals(Optional.of(snapshot.mark()))) {
      close(to);
      if (wanted.mark().isPresent()) {
        return new Input.ChunkUnavailable(to);
      }
      SnapshotReader reader = machine.openSnapshot();
      Optional<SnapshotMark> mark = markAt.apply(reader.appliedIndex());
      if (mark.isEmpty()) {
        reader.close();
        return new Input.ChunkUnavailable(to);
      }
      snapshot = new Open(mark.get(), reader, new TransferLog(parts, to, reader));
      open.put(to, snapshot);
    }
    if (!snapshot.reader().seek(wanted.offset(), chunkBytes)) {
      return new Input.ChunkSought(to, wanted.offset());
    }
    try {
      SnapshotReader.Chunk chunk = snapshot.reader().read(wanted.offset(), chunkBytes);
      snapshot.log().onChunk();
      return new Input.ChunkRead(to, snapshot.mark(), wanted.offset(), chunk.bytes(), chunk.last());
    } catch (IllegalArgumentException e) {
      close(to);
      return new Input.ChunkUnavailable(to);
    }
  }

  Optional<FollowerStatus.Snapshot> progress(PeerId to) {
    return Optional.ofNullable(open.get(to)).map(it -> it.reader().progress());
  }

  void close(PeerId to) {
    Open closed = open.remove(to);
    if (closed != null) {
      closed.log().onEnd();
      closed.reader().close();
    }
  }

  void closeAll() {
    open.values().forEach(snapshot -> snapshot.reader().close());
    open.clear();
  }

  /** Stages a chunk of a leader's snapshot. Offset 0 begins a new snapshot. */
  void write(Effect.WriteChunk wanted) {
    if (wanted.offset() == 0) {
      staged = machine.beginInstall();
      hadRoomNanos = System.nanoTime();
      TransferLog.onReceiving(parts, wanted.mark());
    }
    SnapshotWriter writer = staged;
    if (writer == null) {
      return;
    }
    try {
      writer
          .write(wanted.offset(), wanted.chunk())
          .thenAccept(
              written -> core.accept(new Input.ChunkWritten(wanted.mark(), writer.nextOffset())))
          .exceptionally(this::fail);
    } catch (SnapshotWriter.SnapshotDamagedException e) {
      core.accept(new Input.ChunkWritten(wanted.mark(), 0));
    }
  }

  /** Replaces the state machine's state by the staged snapshot, in one durable step. */
  void install(SnapshotMark mark) {
    staged
        .finish(mark.toBytes())
        .thenAccept(index -> core.accept(new Input.SnapshotInstalledInMachine(mark)))
        .exceptionally(this::fail);
    staged = null;
  }

  /** Drops a staged snapshot that the log has overtaken. */
  void onApplied(long index) {
    if (staged != null && index >= staged.appliedIndex()) {
      dropStaged();
    }
  }

  /**
   * Gives up a snapshot that has filled the disk, if it could fit in place of the present state.
   *
   * @throws NoRoomException to have the replica erased and copied again
   */
  void checkRoom() {
    Store store = parts.storage().store();
    if (staged == null) {
      return;
    } else if (store.diskFullReason().isEmpty()) {
      hadRoomNanos = System.nanoTime();
    } else if (System.nanoTime() - hadRoomNanos >= FULL_NANOS) {
      long stateBytes = StoredState.diskBytes(store, parts.group());
      if (stateBytes >= LARGE_STATE_BYTES) {
        dropStaged();
        throw new NoRoomException(stateBytes);
      }
    }
  }

  private void dropStaged() {
    staged.drop();
    staged = null;
  }

  private Void fail(Throwable cause) {
    onFailure.accept(cause);
    return null;
  }
}
