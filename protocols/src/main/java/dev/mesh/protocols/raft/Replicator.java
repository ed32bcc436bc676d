package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
  private final KeptLog kept;
  private final Map<PeerId, SnapshotSender> snapshots = new LinkedHashMap<>();

  /** The followers for which the host reads a segment of the kept log. */
  private final Set<PeerId> reading = new HashSet<>();

  Replicator(RaftState state, Commitment commitment, KeptLog kept) {
    this.kept = kept;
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
    if (!kept.reaches(progress.next() - 1)) {
      beginSnapshot(peer, progress, round);
    }
    if (due == Heartbeat.TIMED && hasNothingFor(progress)) {
      progress.sentShortHeartbeat();
      state.outbox.send(peer, new Message.ShortHeartbeat(state.term()));
    } else if (due != Heartbeat.NONE) {
      sendHeartbeat(peer, progress, round);
    }
    while (progress.maySend() && progress.next() <= state.log.lastIndex()) {
      if (progress.next() < state.log.firstIndex()) {
        readSegment(peer, progress.next());
        return;
      }
      sendEntries(peer, progress, round);
    }
  }

  private void readSegment(PeerId peer, long index) {
    if (reading.add(peer)) {
      state.outbox.act(new Effect.ReadSegment(peer, kept.segmentOf(index)));
    }
  }

  /** Sends those entries of a segment that the follower lacks and may get now. */
  void segmentRead(Input.SegmentRead segment, Optional<Progress> follower, long round) {
    reading.remove(segment.to());
    if (segment.entries().isEmpty()) {
      if (kept.reaches(segment.first() - 1)) { // or else the segment was dropped meanwhile
        kept.clear();
      }
    } else if (follower.isPresent() && follower.get().maySend()) {
      Progress progress = follower.get();
      long from = progress.next();
      List<Entry> entries =
          segment.entries().stream()
              .filter(it -> it.index() >= from && it.index() <= progress.lastSendable())
              .toList();
      if (from >= segment.first() && !entries.isEmpty() && kept.reaches(from - 1)) {
        send(segment.to(), from - 1, entries, round);
        progress.sent(from + entries.size() - 1, entries.stream().mapToLong(Entry::size).sum());
      }
    }
  }

  /** Returns the index after which a follower needs the log, now or once it has its snapshot. */
  long neededAfter(PeerId peer, Progress progress) {
    SnapshotSender sender = snapshots.get(peer);
    return sender == null ? progress.resendsAfter() : sender.index();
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
    if (kept.reaches(prevIndex)) {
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
            kept.termAt(prevIndex),
            entries,
            commitment.committed(),
            round));
  }

  // Snapshots.

  /** Starts a snapshot transfer, but only to a follower that answers. */
  private void beginSnapshot(PeerId peer, Progress progress, long round) {
    if (progress.hasInflight()) {
      progress.fellBehind();
    } else if (progress.maySend()) {
      progress.snapshotBegun();
      snapshots.put(peer, new SnapshotSender(state, peer, round));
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

  void heartbeatTimerFired(Map<PeerId, Progress> followers) {
    snapshots.forEach((peer, sender) -> sender.heartbeat(followers.get(peer).answeredRound()));
  }

  void roundBegun(long round) {
    snapshots.values().forEach(sender -> sender.roundBegun(round));
  }
}
