package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Sends a snapshot to one follower (§7), with a window of chunks in flight.
 *
 * <ul>
 *   <li>The window grows by half a chunk with each prompt answer, and shrinks by one with each
 *       answer that has waited in a queue (as in LEDBAT, RFC 6817). So the link is full, and the
 *       messages of other groups on that link wait for about one heartbeat.
 *   <li>Chunks are sent again only after the follower has answered a later heartbeat. So a slow
 *       link does not fill up with copies.
 * </ul>
 */
final class SnapshotSender {
  /** A chunk in flight, with the values of {@link #heartbeats} and {@link #round} at its start. */
  private record Sent(long end, long heartbeats, long round) {}

  private final RaftState state;
  private final PeerId follower;
  private final long compactedAtStart;
  private final Deque<Sent> inflight = new ArrayDeque<>();
  private Optional<SnapshotMark> mark = Optional.empty();

  /** The offset that the follower has last asked for. */
  private long written;

  /** The offset of the next chunk to send. */
  private long next;

  private boolean reading;
  private boolean hasSentLast;
  private double window = 1;
  private long round;
  private long heartbeats;

  /** The least number of heartbeats that an answer has taken. */
  private long fastestAnswer = Long.MAX_VALUE;

  private int heartbeatsOverdue;

  /**
   * @param round the latest round of heartbeats
   */
  SnapshotSender(RaftState state, PeerId follower, long round) {
    this.state = state;
    this.follower = follower;
    this.round = round;
    this.compactedAtStart = state.log.compacted().index();
    read();
  }

  /** Returns the index after which the follower will need the log. */
  long index() {
    return mark.map(SnapshotMark::index).orElse(compactedAtStart);
  }

  /** Sends the chunk that the host has read. Ignores chunks that are no longer wanted. */
  void chunkRead(Input.ChunkRead chunk) {
    boolean asked =
        reading && chunk.offset() == next && (mark.isEmpty() || mark.get().equals(chunk.mark()));
    if (!asked) {
      return;
    }
    if (chunk.chunk().isEmpty() && !chunk.last()) {
      throw new IllegalArgumentException(
          "an empty chunk at " + next + " of " + chunk.mark() + " is not the last");
    }
    reading = false;
    hasSentLast = chunk.last();
    mark = Optional.of(chunk.mark());
    state.outbox.send(
        follower,
        Message.InstallSnapshot.of(state.term(), chunk.mark(), next, chunk.chunk(), chunk.last()));
    next += chunk.chunk().length();
    inflight.add(new Sent(next, heartbeats, round));
    fillWindow();
  }

  /** Asks the host again for a chunk that it is still looking for. */
  void chunkSought(long soughtOffset) {
    if (reading && soughtOffset == next) {
      read();
    }
  }

  /** Handles an answer of the follower. Returns whether the follower has the whole snapshot. */
  boolean isDoneBy(Message.SnapshotProgress answer) {
    if (!mark.equals(Optional.of(answer.mark()))) {
      return false;
    } else if (answer.state() == Message.ChunkState.DONE) {
      return true;
    }
    long wanted = answer.nextOffset();
    if (answer.state() == Message.ChunkState.DAMAGED || wanted < written || wanted > next) {
      restartAt(wanted);
    } else if (wanted > written) {
      advanceTo(wanted);
    }
    return false;
  }

  private void advanceTo(long offset) {
    written = offset;
    heartbeatsOverdue = 0;
    while (!inflight.isEmpty() && inflight.peek().end() <= offset) {
      long took = heartbeats - inflight.remove().heartbeats();
      fastestAnswer = Math.min(fastestAnswer, took);
      if (took > fastestAnswer + 1) { // one heartbeat is the error of this clock
        window = Math.max(1, window - 1);
      } else if (state.pipelinesSnapshots && inflight.size() + 2 >= window) {
        window += 0.5;
      }
    }
    fillWindow();
  }

  /**
   * Sends the chunks again if the follower has answered a later heartbeat an election timeout ago.
   * The follower has then had the time to write them.
   */
  void heartbeat(long answeredRound) {
    heartbeats++;
    boolean isOverdue = !inflight.isEmpty() && inflight.peek().round() < answeredRound;
    if (isOverdue && ++heartbeatsOverdue > state.settings.timing().heartbeatsPerElectionTimeout()) {
      restartAt(written);
    }
  }

  /** Notes that a round of heartbeats has begun. */
  void roundBegun(long latestRound) {
    round = latestRound;
  }

  void close() {
    state.outbox.act(new Effect.CloseSnapshot(follower));
  }

  private void restartAt(long offset) {
    inflight.clear();
    written = offset;
    next = offset;
    hasSentLast = false;
    window = Math.max(1, window / 2);
    heartbeatsOverdue = 0;
    read();
  }

  private void fillWindow() {
    boolean hasRoom =
        inflight.size() < window && next - written < state.settings.inflight().maxBytes();
    if (hasRoom && !reading && !hasSentLast) {
      read();
    }
  }

  private void read() {
    reading = true;
    state.outbox.act(new Effect.ReadChunk(follower, mark, next));
  }
}
