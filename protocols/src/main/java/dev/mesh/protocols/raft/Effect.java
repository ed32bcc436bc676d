package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.LogRecord;
import dev.mesh.protocols.raft.log.Recovery;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;

/**
 * The effects that a host carries out for a replica, in the order given. The host need not wait for
 * one effect before it starts the next: a message that requires a write is returned only after that
 * write is on disk.
 */
public sealed interface Effect {
  /**
   * Writes records to disk, after all earlier ones. The answer is {@link Input.Persisted}. If a
   * write fails, the host must stop the replica and recover it.
   *
   * @param batch the number of the write, counted from 1 since the process started
   */
  record Persist(long batch, List<LogRecord> records) implements Effect {
    public Persist {
      records = List.copyOf(records);
    }
  }

  record Send(PeerId to, Message message) implements Effect {}

  /** Starts a timer, or restarts it if it is running. */
  record SetTimer(Timer timer, long afterMillis) implements Effect {}

  record CancelTimer(Timer timer) implements Effect {}

  /**
   * Applies committed entries to the state machine. While the process runs, each entry comes once,
   * in order and without gaps, and only when it is on this peer's disk. The answer is {@link
   * Input.Applied}. The state machine must also store which entry it has reached: {@link
   * Recovery#recovered} needs the {@link SnapshotMark}.
   */
  record Apply(List<Entry> entries) implements Effect {
    public Apply {
      entries = List.copyOf(entries);
    }
  }

  /**
   * Answers {@link Input.Propose}: the proposal is in the log but not committed. It has succeeded
   * when an entry with this index and term is applied. It is lost if an entry of another term is
   * applied at this index.
   */
  record Proposed(long id, long index, long term) implements Effect {}

  /**
   * Answers {@link Input.Reconfigure}: the change is committed, and its log index is at most {@code
   * index}.
   */
  record Reconfigured(long id, long index) implements Effect {}

  /** Answers {@link Input.TransferLeadership}: the requested peer leads. */
  record LeadershipTransferred(long id) implements Effect {}

  /**
   * Refuses a request, which then has no effect. There are two exceptions. A change of membership
   * that was under way when the leader stepped down may still take effect, and {@code why} says so.
   * The target of a leadership transfer that took too long may still become the leader.
   *
   * @param leader the peer to ask instead, if known
   */
  record Refused(long id, Optional<PeerId> leader, String why) implements Effect {}

  /**
   * Answers {@link Input.Read}: a state machine that has applied {@code index} may answer the read.
   */
  record ReadReady(long id, long index) implements Effect {}

  /** Reports the role, term and leader after a change. */
  record RoleChanged(Role role, long term, Optional<PeerId> leader) implements Effect {}

  /**
   * Reads a chunk of a snapshot of this peer's state machine. The answer is {@link
   * Input.ChunkRead}, {@link Input.ChunkSought} or {@link Input.ChunkUnavailable}. For the same
   * mark, this peer must always produce the same bytes, so that a transfer can continue after the
   * snapshot was opened again.
   *
   * @param to the follower that needs the snapshot
   * @param mark the snapshot to continue; if empty, the host closes this follower's current
   *     snapshot, if any, and opens a new snapshot
   */
  record ReadChunk(PeerId to, Optional<SnapshotMark> mark, long offset) implements Effect {}

  /** Closes the snapshot that was opened for {@code to}. */
  record CloseSnapshot(PeerId to) implements Effect {}

  /**
   * Writes a chunk of the leader's snapshot to disk. The answer is {@link Input.ChunkWritten}. A
   * chunk with offset 0 starts a new snapshot and discards the chunks written before.
   */
  record WriteChunk(SnapshotMark mark, long offset, Bytes chunk, boolean last) implements Effect {}

  /**
   * Replaces the state machine's state with the received snapshot, in one atomic and durable step.
   * The answer is {@link Input.SnapshotInstalledInMachine}. Until then, no {@link Apply} is
   * returned.
   */
  record InstallSnapshot(SnapshotMark mark) implements Effect {}

  /**
   * Stores entries that the log is about to lose, see {@link KeptLog}. The segment need not survive
   * a restart.
   */
  record KeepSegment(List<Entry> entries) implements Effect {}

  /**
   * Reads the segment that begins with entry {@code first}. The answer is {@link
   * Input.SegmentRead}.
   */
  record ReadSegment(PeerId to, long first) implements Effect {}

  /** Deletes the segments up to the one that ends with entry {@code last}. */
  record DropSegments(long last) implements Effect {}
}
