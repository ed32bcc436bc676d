package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;

/** The follower's side of AppendEntries (Figure 2, "receiver implementation"; §5.3). */
final class AppendReceiver {
  private final RaftState state;
  private final Commitment commitment;

  /**
   * The term in which this log last agreed with the leader's. It is -1 after a start of the
   * process, and after the logs were found to differ.
   */
  private long agreedTerm = -1;

  AppendReceiver(RaftState state, Commitment commitment) {
    this.state = state;
    this.commitment = commitment;
  }

  /** Handles a message from the leader of the current term. */
  void receive(PeerId leader, Message.AppendEntries append) {
    boolean agrees = agreesAt(append.prevIndex(), append.prevTerm());
    if (state.diskBusy.isPresent() || state.log.bytes() > state.settings.log().maxLogBytes()) {
      takeNothing(leader, append, agrees);
    } else if (agrees) {
      agreedTerm = state.term();
      append.entries().forEach(this::take);
      commitment.advanceTo(Math.min(append.leaderCommit(), append.lastIndex()));
      accept(leader, append, append.lastIndex());
    } else {
      agreedTerm = -1;
      state.outbox.send(leader, rejection(append, append.round()));
    }
  }

  /**
   * Answers a short heartbeat from the leader of the current term. A replica that has not accepted
   * an {@link Message.AppendEntries} in this term does not answer. The leader then sends a full
   * heartbeat.
   */
  void confirm(PeerId leader) {
    if (agreesWithLeader()) {
      state.outbox.send(leader, new Message.ShortHeartbeatResponse(state.term()));
    }
  }

  /**
   * Returns whether this replica has accepted an {@link Message.AppendEntries} in the current term
   * and has that term on disk.
   */
  boolean agreesWithLeader() {
    return agreedTerm == state.term() && state.pendingWrites.isHardStateDurable();
  }

  /**
   * Handles a message while the disk or the state machine is too slow. Entries are ignored as if
   * the network had lost them, so the leader soon stops sending. Heartbeats are answered without
   * acknowledging any entry; the first answer after the disk has caught up tells the leader where
   * to continue.
   */
  private void takeNothing(PeerId leader, Message.AppendEntries append, boolean agrees) {
    if (agrees) {
      commitment.advanceTo(Math.min(append.leaderCommit(), append.prevIndex()));
    }
    if (append.entries().isEmpty()) {
      accept(leader, append, 0);
    }
  }

  /**
   * Rejects a message of an earlier term, so that its sender learns of the current term. The answer
   * does not repeat the number of the heartbeat round. The sender may lead the current term by now,
   * and could mistake the old number for a round of this term.
   */
  void refuse(PeerId sender, Message.AppendEntries append) {
    state.outbox.send(sender, rejection(append, 0));
  }

  /**
   * Returns whether this log has the entry that precedes the entries of an append message.
   * Compacted entries were committed, so they agree at all members.
   */
  private boolean agreesAt(long prevIndex, long prevTerm) {
    return prevIndex < state.log.compacted().index() || state.log.matches(prevIndex, prevTerm);
  }

  /**
   * Appends an entry unless the log has it. If the log has another entry at this index, removes
   * that entry and all after it.
   */
  private void take(Entry entry) {
    if (entry.index() <= state.log.compacted().index()
        || state.log.matches(entry.index(), entry.term())) {
      return;
    }
    if (state.log.knows(entry.index())) {
      if (entry.index() <= commitment.committed()) {
        throw new IllegalStateException(
            "the leader replaces entry %d, but all entries up to %d are committed"
                .formatted(entry.index(), commitment.committed()));
      }
      state.truncateFrom(entry.index());
    }
    state.append(entry);
  }

  /**
   * Acknowledges entries once they are on disk. The answer to a heartbeat acknowledges only entries
   * that are on disk already, so that answer is sent at once. Therefore reads and the leader's
   * lease do not wait for a disk.
   */
  private void accept(PeerId leader, Message.AppendEntries append, long matchIndex) {
    if (append.entries().isEmpty() && state.pendingWrites.isHardStateDurable()) {
      long durable = Math.min(matchIndex, state.pendingWrites.persistedIndex());
      state.outbox.send(leader, new Message.AppendAccepted(state.term(), durable, append.round()));
    } else {
      state.sendOnceDurable(
          leader, new Message.AppendAccepted(state.term(), matchIndex, append.round()));
    }
  }

  private Message.AppendRejected rejection(Message.AppendEntries append, long round) {
    long conflictTerm = 0;
    long conflictIndex = state.log.lastIndex() + 1;
    if (state.log.knows(append.prevIndex())) {
      conflictTerm = state.log.termAt(append.prevIndex());
      conflictIndex = state.log.firstOfTermAt(append.prevIndex());
    }
    return new Message.AppendRejected(
        state.term(), append.prevIndex(), conflictTerm, conflictIndex, round);
  }
}
