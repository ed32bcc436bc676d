package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.List;
import java.util.Optional;

/**
 * The inputs of a replica: messages, timers, requests, and the host's answers to {@link Effect}s.
 */
public sealed interface Input {
  /**
   * A message from another member.
   *
   * @param incarnation the incarnation of the sending replica; see {@link Membership}
   */
  record Receive(PeerId from, long incarnation, Message message) implements Input {}

  record TimerFired(Timer timer) implements Input {}

  /**
   * Proposes a block of commands. The answer is {@link Effect.Proposed} or {@link Effect.Refused}.
   *
   * @param id the id of the request. The host chooses the id of every request, and the answer
   *     repeats that id
   */
  record Propose(long id, Bytes payload) implements Input {}

  /**
   * Requests a linearizable read (thesis §6.4). The answer is {@link Effect.ReadReady} or {@link
   * Effect.Refused}. The answer comes once a majority has answered the leader, or at once if the
   * leader has a lease.
   *
   * @param nowMillis the host's monotonic clock when the read arrived; used only with lease reads
   *     ({@link RaftSettings.Reads#fromLease})
   */
  record Read(long id, long nowMillis) implements Input {}

  /**
   * Requests a change of membership (thesis §4). The answer is {@link Effect.Reconfigured} once the
   * change is committed, or {@link Effect.Refused}. Only one voter may be added or removed at a
   * time, and a new voter must be a learner that has caught up ({@link Raft#followers}). If the
   * outcome of a change is unknown, the host may repeat the request. If the requested membership is
   * already in force, the leader confirms it at once.
   */
  record Reconfigure(long id, Membership next) implements Input {}

  /**
   * Requests a transfer of leadership to a voter (thesis §3.10). The answer is {@link
   * Effect.LeadershipTransferred} or {@link Effect.Refused}, within about an election timeout.
   * Until then, the leader holds new proposals back.
   */
  record TransferLeadership(long id, PeerId to) implements Input {}

  /**
   * Announces that this peer is about to stop. It no longer campaigns, and it transfers its
   * leadership to a voter that answers. It still votes and stores entries.
   */
  record Retire() implements Input {}

  /** Reports that every {@link Effect.Persist} up to number {@code batch} is on disk. */
  record Persisted(long batch) implements Input {}

  /**
   * Reports whether this peer's disk accepts new work. While the disk is busy, a leader refuses
   * commands and a follower ignores entries. Work that was accepted before continues.
   *
   * @param why the reason that clients see when their commands are refused; empty if the disk
   *     accepts work
   */
  record DiskBusy(Optional<String> why) implements Input {}

  /**
   * Reports that the state machine has applied all entries up to {@code index}. The result need not
   * be on disk yet: after a crash, these entries are applied again from the log.
   */
  record Applied(long index) implements Input {}

  /**
   * Requests that the log is compacted up to {@code index}, or to the last applied entry if that is
   * lower. The host decides how many applied entries it keeps for slow followers. The host must
   * make sure that the state up to {@code index} survives a crash, because that state can no longer
   * be rebuilt from the log.
   *
   * @param maxKeptBytes the disk space that a leader may use for compacted entries that its
   *     followers still need, see {@link KeptLog}
   */
  record Compact(long index, long maxKeptBytes) implements Input {}

  /**
   * Answers {@link Effect.ReadSegment}.
   *
   * @param entries empty if the segment cannot be read
   */
  record SegmentRead(PeerId to, long first, List<Entry> entries) implements Input {}

  /** Reports that all members queue the chunks of a snapshot, so that several may be in flight. */
  record PipelineSnapshots() implements Input {}

  /**
   * Answers {@link Effect.ReadChunk}.
   *
   * @param mark the mark of the snapshot that the chunk belongs to
   */
  record ChunkRead(PeerId to, SnapshotMark mark, long offset, Bytes chunk, boolean last)
      implements Input {}

  /**
   * Answers {@link Effect.ReadChunk} while the host is still looking for the chunk. The host
   * interrupts the search so that other groups are not delayed, and continues when the chunk is
   * requested again.
   */
  record ChunkSought(PeerId to, long offset) implements Input {}

  /** Answers {@link Effect.ReadChunk} if the snapshot cannot be read. */
  record ChunkUnavailable(PeerId to) implements Input {}

  /**
   * Answers {@link Effect.WriteChunk}.
   *
   * @param nextOffset where the next chunk must begin; 0 if the chunks written so far are damaged
   */
  record ChunkWritten(SnapshotMark mark, long nextOffset) implements Input {}

  /** Answers {@link Effect.InstallSnapshot}: the state machine durably has the snapshot's state. */
  record SnapshotInstalledInMachine(SnapshotMark mark) implements Input {}
}
