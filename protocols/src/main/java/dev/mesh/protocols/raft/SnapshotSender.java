package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.Optional;

/**
 * Sends a snapshot to one follower (§7), one chunk at a time. The next chunk follows when the
 * follower has written the previous one to disk. A chunk is sent again if it arrived damaged or was
 * not answered.
 */
final class SnapshotSender {
  private final RaftState state;
  private final PeerId follower;
  private Optional<SnapshotMark> mark = Optional.empty();
  private long offset;
  private boolean reading;
  private int heartbeatsUnanswered;

  SnapshotSender(RaftState state, PeerId follower) {
    this.state = state;
    this.follower = follower;
    read();
  }

  /** Sends the chunk that the host has read. Ignores chunks that are no longer wanted. */
  void chunkRead(Input.ChunkRead chunk) {
    boolean asked =
        reading && chunk.offset() == offset && (mark.isEmpty() || mark.get().equals(chunk.mark()));
    if (!asked) {
      return;
    }
    if (chunk.chunk().isEmpty() && !chunk.last()) {
      throw new IllegalArgumentException(
          "an empty chunk at " + offset + " of " + chunk.mark() + " is not the last");
    }
    reading = false;
    heartbeatsUnanswered = 0;
    mark = Optional.of(chunk.mark());
    state.outbox.send(
        follower,
        Message.InstallSnapshot.of(
            state.term(), chunk.mark(), offset, chunk.chunk(), chunk.last()));
  }

  /** Asks the host again for a chunk that it is still looking for. */
  void chunkSought(long soughtOffset) {
    if (reading && soughtOffset == offset) {
      read();
    }
  }

  /** Handles an answer of the follower. Returns whether the follower has the whole snapshot. */
  boolean isDoneBy(Message.SnapshotProgress progress) {
    if (mark.isEmpty() || !mark.get().equals(progress.mark())) {
      return false;
    }
    boolean wanted =
        switch (progress.state()) {
          case TAKEN -> progress.nextOffset() != offset;
          case DAMAGED -> true;
          case DONE -> false;
        };
    if (wanted && !reading) {
      offset = progress.nextOffset();
      read();
    }
    return progress.state() == Message.ChunkState.DONE;
  }

  /** Reads and sends the chunk again if it was not answered for an election timeout. */
  void heartbeat() {
    long maxUnanswered =
        state.settings.timing().electionTimeoutMinMillis()
            / state.settings.timing().heartbeatMillis();
    if (!reading && ++heartbeatsUnanswered > maxUnanswered) {
      read();
    }
  }

  void close() {
    state.outbox.act(new Effect.CloseSnapshot(follower));
  }

  private void read() {
    reading = true;
    state.outbox.act(new Effect.ReadChunk(follower, mark, offset));
  }
}
