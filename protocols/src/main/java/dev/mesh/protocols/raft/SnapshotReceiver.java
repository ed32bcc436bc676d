package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Receives a snapshot from the leader (Figure 13; §7). Chunks are written to disk one after
 * another; those that arrive meanwhile wait in a queue. After the last one, the snapshot replaces
 * the state machine, and then the log.
 */
final class SnapshotReceiver {
  private record Waiting(PeerId leader, Message.InstallSnapshot chunk) {}

  private final RaftState state;
  private final Commitment commitment;
  private Optional<SnapshotMark> mark = Optional.empty();

  /** The peer that sends the snapshot. */
  private PeerId sender;

  private long nextOffset;
  private boolean writing;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /** The size of the snapshot, known once its last chunk is being written. */
  private long end;

  SnapshotReceiver(RaftState state, Commitment commitment) {
    this.state = state;
    this.commitment = commitment;
    this.sender = state.self;
  }

  /**
   * Handles a chunk from the leader of the current term. Ignores it while the disk or the state
   * machine is busy.
   */
  void receive(PeerId leader, Message.InstallSnapshot chunk) {
    if (!writing) {
      take(leader, chunk);
    } else if (waitingBytes < state.settings.inflight().maxBytes()) {
      waiting.add(new Waiting(leader, chunk));
      waitingBytes += chunk.chunk().length();
    }
  }

  private void take(PeerId leader, Message.InstallSnapshot chunk) {
    if (commitment.isMachineBusy() || state.diskBusy.isPresent()) {
      return;
    }
    if (chunk.mark().index() <= commitment.handedOut()) {
      answerIfApplied(leader, chunk.mark());
      return;
    }
    if (!continues(leader, chunk.mark())) {
      mark = Optional.of(chunk.mark());
      sender = leader;
      nextOffset = 0;
    }
    if (!chunk.isIntact()) {
      answer(leader, chunk.mark(), Message.ChunkState.DAMAGED);
    } else if (chunk.offset() == nextOffset) {
      writing = true;
      end = chunk.last() ? nextOffset + chunk.chunk().length() : Long.MAX_VALUE;
      state.outbox.act(
          new Effect.WriteChunk(chunk.mark(), nextOffset, chunk.chunk(), chunk.last()));
    } else {
      answer(leader, chunk.mark(), Message.ChunkState.TAKEN);
    }
  }

  /**
   * Returns whether the chunk belongs to the transfer under way. The same peer always sends the
   * same bytes for the same mark ({@link Effect.ReadChunk}), so a transfer continues even in a
   * later term. Another peer may encode the same state differently; its transfer starts at the
   * first byte.
   */
  private boolean continues(PeerId leader, SnapshotMark offered) {
    return sender.equals(leader) && mark.equals(Optional.of(offered));
  }

  void chunkWritten(Input.ChunkWritten written) {
    if (!writing || !mark.equals(Optional.of(written.mark()))) {
      return;
    }
    writing = false;
    nextOffset = written.nextOffset();
    if (nextOffset != end) {
      answer(sender, written.mark(), Message.ChunkState.TAKEN);
    } else if (written.mark().index() > commitment.handedOut()) {
      commitment.installing(written.mark());
    } else {
      mark = Optional.empty();
      answerIfApplied(sender, written.mark());
    }
    while (!writing && !waiting.isEmpty()) {
      Waiting next = waiting.remove();
      waitingBytes -= next.chunk().chunk().length();
      if (next.chunk().term() == state.term()) {
        take(next.leader(), next.chunk());
      }
    }
  }

  /**
   * Completes the installation. Entries after the snapshot stay in the log, because this replica
   * may have acknowledged them.
   */
  void installed(SnapshotMark installed) {
    commitment.installed(installed);
    mark = Optional.empty();
    if (state.log.matches(installed.index(), installed.term())) {
      state.compactTo(installed);
    } else {
      state.replaceLog(installed);
    }
    answer(sender, installed, Message.ChunkState.DONE);
  }

  /**
   * Tells the leader that the snapshot is not needed, if the state machine has its entries already.
   */
  private void answerIfApplied(PeerId leader, SnapshotMark known) {
    if (known.index() <= commitment.applied()) {
      answer(leader, known, Message.ChunkState.DONE);
    }
  }

  private void answer(PeerId leader, SnapshotMark known, Message.ChunkState chunk) {
    state.sendOnceDurable(
        leader, new Message.SnapshotProgress(state.term(), known, nextOffset, chunk));
  }
}
