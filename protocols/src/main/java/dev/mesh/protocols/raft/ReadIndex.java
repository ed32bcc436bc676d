package dev.mesh.protocols.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Linearizable reads without a log entry (thesis §6.4). The leader notes its commit index and
 * starts a round of heartbeats. Once a majority has answered, the leader knows that it had not been
 * replaced, and answers the read. Reads that arrive during a round share the next round.
 *
 * <p>With lease reads (thesis §6.4.1), an answered round also gives the leader a lease: the
 * majority elects nobody else until the minimum election timeout has passed since the round began
 * (thesis §4.2.3). The lease is shorter than that timeout by a safety margin. While the lease
 * lasts, the leader answers reads at once. Each read carries the time of the host's clock. A lease
 * starts at the last clock reading before its round, so it never ends too late. A leader that asks
 * another peer to campaign (thesis §3.10) has no lease for the rest of its term.
 */
final class ReadIndex {
  private final RaftState state;
  private final Commitment commitment;
  private final LeaderState replication;
  private final Deque<Long> waiting = new ArrayDeque<>();
  private List<Long> asked = new ArrayList<>();
  private long askedIndex;
  private long askedRound;
  private long now = Long.MIN_VALUE;
  private long askedAt;
  private long leaseEnd = Long.MIN_VALUE;
  private boolean leaseForfeited;

  ReadIndex(RaftState state, Commitment commitment, LeaderState replication) {
    this.state = state;
    this.commitment = commitment;
    this.replication = replication;
  }

  void read(Input.Read read) {
    now = Math.max(now, read.nowMillis());
    if (now < leaseEnd && !leaseForfeited) {
      state.outbox.tell(new Effect.ReadReady(read.id(), commitment.committed()));
    } else if (waiting.size() + asked.size() >= state.settings.reads().maxPending()) {
      state.outbox.tell(
          new Effect.Refused(
              read.id(),
              state.leader(),
              "the limit of "
                  + state.settings.reads().maxPending()
                  + " waiting reads is reached; try again later"));
    } else {
      waiting.add(read.id());
    }
  }

  /** Answers reads whose round is complete, and starts a round for the reads that still wait. */
  void flush() {
    answer();
    if (asked.isEmpty() && !waiting.isEmpty() && commitment.isOfTerm(state.term())) {
      asked = new ArrayList<>(waiting);
      waiting.clear();
      askedIndex = commitment.committed();
      askedRound = replication.beginRound();
      askedAt = now;
      answer();
    }
  }

  /** Refuses all reads that wait, because the leadership has ended. */
  void refuseAll() {
    waiting.addAll(asked);
    for (long id : waiting) {
      state.outbox.tell(
          new Effect.Refused(
              id, Optional.empty(), "the leader stepped down before it could answer"));
    }
  }

  private void answer() {
    if (!asked.isEmpty() && replication.isAnswered(askedRound)) {
      for (long id : asked) {
        state.outbox.tell(new Effect.ReadReady(id, askedIndex));
      }
      asked = new ArrayList<>();
      if (state.settings.reads().fromLease()) {
        leaseEnd = askedAt + state.settings.leaseMillis();
      }
    }
  }

  void forfeitLease() {
    leaseForfeited = true;
  }
}
