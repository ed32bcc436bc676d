package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends the leader's entries, heartbeats and snapshots to its followers (§5.3, §7). A follower's
 * {@link Progress} says which entries the follower lacks and how much may be in flight.
 *
 * <p>The leader sends entries while its own write is under way: in the commit rule its disk counts
 * like any other voter's. Followers learn the commit index with the next entries or heartbeat; a
 * separate commit message would double the traffic of a single command.
 */
final class Replicator {
  /** The kind of heartbeat that is due. */
  enum Heartbeat {
    NONE,
    /**
     * The timer has fired. Followers that lack nothing get a short heartbeat, which costs almost
     * nothing, so that a peer can hold many groups. If a follower does not answer, the leader sends
     * it a full heartbeat.
     */
    TIMED,
    /** Each follower has to confirm the current round, so all get full heartbeats. */
    FULL
  }

  private final RaftState state;
  private final Commitment commitment;
  private final Map<PeerId, SnapshotSender> snapshots = new LinkedHashMap<>();

  Replicator(RaftState state, Commitment commitment) {
    this.state = state;
    this.commitment = commitment;
  }

  /** Returns whether the follower has the whole log and knows that it is committed. */
  boolean hasNothingFor(Progress follower) {
    return follower.knowsAll(state.log.lastIndex(), commitment.committed());
  }

  /**
   * Sends a follower the heartbeat that is due, and the entries that it lacks.
   *
   * @param round the latest round of heartbeats
   */
  void replicate(PeerId peer, Progress progress, Heartbeat due, long round) {
    if (!state.log.knows(progress.next() - 1)) {
      beginSnapshot(peer, progress);
    }
    if (due == Heartbeat.TIMED && hasNothingFor(progress)) {
      progress.sentShortHeartbeat();
      state.outbox.send(peer, new Message.ShortHeartbeat(state.term()));
    } else if (due != Heartbeat.NONE) {
      sendHeartbeat(peer, progress, round);
    }
    while (progress.maySend() && progress.next() <= state.log.lastIndex()) {
      sendEntries(peer, progress, round);
    }
  }

  private void sendEntries(PeerId peer, Progress progress, long round) {
    long from = progress.next();
    long to = Math.min(state.log.lastIndex(), progress.lastSendable());
    List<Entry> entries = state.log.slice(from, to, state.settings.inflight().maxBytesPerAppend());
    long last = from + entries.size() - 1;
    long bytes = state.log.bytesAfter(from - 1) - state.log.bytesAfter(last);
    send(peer, from - 1, entries, round);
    progress.sent(last, bytes);
  }

  /**
   * Sends a full heartbeat. If the follower needs a snapshot, the heartbeat's {@code prevIndex} is
   * 0.
   */
  private void sendHeartbeat(PeerId peer, Progress progress, long round) {
    long prevIndex = progress.next() - 1;
    if (state.log.knows(prevIndex)) {
      progress.sentHeartbeat(round, Math.min(commitment.committed(), prevIndex));
      send(peer, prevIndex, List.of(), round);
    } else {
      progress.sentHeartbeat(round, 0);
      state.outbox.send(peer, new Message.AppendEntries(state.term(), 0, 0, List.of(), 0, round));
    }
  }

  private void send(PeerId peer, long prevIndex, List<Entry> entries, long round) {
    state.outbox.send(
        peer,
        new Message.AppendEntries(
            state.term(),
            prevIndex,
            state.log.termAt(prevIndex),
            entries,
            commitment.committed(),
            round));
  }

  // Snapshots.

  /** Starts a snapshot transfer, but only to a follower that answers. */
  private void beginSnapshot(PeerId peer, Progress progress) {
    if (progress.hasInflight()) {
      progress.fellBehind();
    } else if (progress.maySend()) {
      progress.snapshotBegun();
      snapshots.put(peer, new SnapshotSender(state, peer));
    }
  }

  void chunkRead(Input.ChunkRead chunk) {
    SnapshotSender sender = snapshots.get(chunk.to());
    if (sender != null) {
      sender.chunkRead(chunk);
    }
  }

  void chunkSought(Input.ChunkSought chunk) {
    SnapshotSender sender = snapshots.get(chunk.to());
    if (sender != null) {
      sender.chunkSought(chunk.offset());
    }
  }

  /**
   * Sends the next chunk if the follower asks for it. Returns whether the follower has the whole
   * snapshot; if so, closes the snapshot.
   */
  boolean isSnapshotDoneBy(PeerId from, Message.SnapshotProgress answer) {
    SnapshotSender sender = snapshots.get(from);
    return sender != null && sender.isDoneBy(answer) && closeSnapshot(from);
  }

  /** Returns whether a snapshot was being sent. */
  boolean closeSnapshot(PeerId to) {
    SnapshotSender sender = snapshots.remove(to);
    if (sender != null) {
      sender.close();
    }
    return sender != null;
  }

  void closeSnapshots() {
    snapshots.values().forEach(SnapshotSender::close);
  }

  void heartbeatTimerFired() {
    snapshots.values().forEach(SnapshotSender::heartbeat);
  }
}
