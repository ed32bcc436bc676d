package dev.mesh.protocols.pbft;

import dev.mesh.protocols.pbft.message.Certificate;
import dev.mesh.protocols.pbft.message.CertifiedBatch;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.PrePrepare;
import dev.mesh.protocols.pbft.message.RequestBatch;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.List;
import java.util.Optional;

/** The three phases that give a batch its sequence number within a view (§4.2). */
final class NormalCase {
  /** The maximum number of batches that are proposed and not yet committed. */
  static final int PIPELINE = 4;

  /**
   * Each batch costs signatures and syncs. So while a batch is uncommitted, the next batch is
   * proposed only when this many requests are waiting.
   */
  static final int MIN_PIPELINED_REQUESTS = 32;

  private final PbftState state;

  NormalCase(PbftState state) {
    this.state = state;
  }

  /**
   * Proposes the waiting requests, if this replica is the primary.
   *
   * @param fillUpTo the sequence number up to which null requests (empty batches) are proposed if
   *     no requests are waiting
   */
  void proposeWaiting(long fillUpTo) {
    if (!state.isPrimary() || !state.isActive || !state.mayVote) {
      return;
    }
    long first = state.committed() + 1;
    for (long sequence = first;
        sequence < first + PIPELINE && state.isWithinWatermarks(sequence);
        sequence++) {
      if (state.slot(sequence).isAcceptedIn(state.view)) {
        continue;
      }
      int needed = sequence == first ? 1 : MIN_PIPELINED_REQUESTS;
      if (state.pool.unproposedCount() < needed && sequence > fillUpTo) {
        return;
      }
      propose(sequence, state.pool.takeBatch());
    }
  }

  void propose(long sequence, RequestBatch batch) {
    Vote vote = new Vote(Phase.PRE_PREPARE, state.view, sequence, batch.digest());
    PrePrepare prePrepare = new PrePrepare(state.sign(vote), batch);
    accept(prePrepare);
    state.outbox.send(state.others, prePrepare);
  }

  /**
   * Accepts the first PRE-PREPARE for a sequence number in the current view, unless the NEW-VIEW
   * prescribes a different batch.
   */
  void onPrePrepare(PrePrepare prePrepare) {
    Vote vote = prePrepare.vote();
    onVote(prePrepare.signed());
    if (state.isActive
        && vote.view() == state.view
        && state.isWithinWatermarks(vote.sequence())
        && !state.slot(vote.sequence()).isAcceptedIn(state.view)
        && state.carriedOver.getOrDefault(vote.sequence(), vote.digest()).equals(vote.digest())) {
      accept(prePrepare);
    }
  }

  private void accept(PrePrepare prePrepare) {
    long sequence = prePrepare.vote().sequence();
    state.slot(sequence).accept(prePrepare);
    state.outbox.write(DiskRecord.of(DiskRecord.Kind.PRE_PREPARE, sequence, prePrepare));
    advance(state.slot(sequence));
  }

  void onVote(SignedVote signed) {
    if (!state.isWithinWatermarks(signed.vote().sequence())) {
      return;
    }
    Slot slot = state.slot(signed.vote().sequence());
    Optional<SignedVote> known = slot.add(signed, state.view);
    if (known.isPresent()) {
      state.compare(known.get(), signed);
    } else {
      exposePrimary(slot, signed);
      advance(slot);
    }
  }

  /**
   * Sends the accepted PRE-PREPARE to a replica that votes for another batch. That replica then has
   * two conflicting PRE-PREPAREs, which prove that the primary is faulty.
   */
  private void exposePrimary(Slot slot, SignedVote other) {
    slot.accepted
        .filter(it -> it.vote().inPhase(Phase.PREPARE).contradicts(other.vote()))
        .ifPresent(it -> state.outbox.send(other.signer(), it.signed()));
  }

  /**
   * Accepts a batch that another replica has committed. The batch's certificate is valid in any
   * view.
   */
  void onCommitted(CertifiedBatch batch) {
    if (state.isWithinWatermarks(batch.certificate().sequence())) {
      state.slot(batch.certificate().sequence()).committed = Optional.of(batch);
    }
  }

  /** Casts the votes that follow from the log, after a restart or a recovery. */
  void resume() {
    state.log.values().forEach(this::advance);
  }

  private void advance(Slot slot) {
    if (slot.accepted.isEmpty()) {
      return;
    }
    PrePrepare prePrepare = slot.accepted.get();
    if (state.mayVote && slot.isAcceptedIn(state.view)) {
      if (!state.isPrimary()) {
        cast(slot, prePrepare.vote().inPhase(Phase.PREPARE));
      }
      if (slot.isPreparedIn(state.view) || becomePrepared(slot, prePrepare)) {
        cast(slot, prePrepare.vote().inPhase(Phase.COMMIT));
      }
    }
    if (slot.committed.isEmpty()) {
      becomeCommitted(slot, prePrepare);
    }
  }

  /** Applies the prepare rule: the PRE-PREPARE, and 2f matching PREPAREs from different backups. */
  private boolean becomePrepared(Slot slot, PrePrepare prePrepare) {
    Vote prepare = prePrepare.vote().inPhase(Phase.PREPARE);
    List<SignedVote> votes = slot.matching(prepare, state.group.quorum() - 1);
    votes.add(prePrepare.signed());
    if (votes.size() < state.group.quorum()) {
      return false;
    }
    CertifiedBatch prepared =
        new CertifiedBatch(Certificate.of(prepare, votes), prePrepare.batch());
    slot.prepared = Optional.of(prepared);
    state.outbox.write(DiskRecord.of(DiskRecord.Kind.PREPARED, prepare.sequence(), prepared));
    return true;
  }

  /** Applies the commit rule: 2f + 1 matching COMMITs. */
  private void becomeCommitted(Slot slot, PrePrepare prePrepare) {
    Vote commit = prePrepare.vote().inPhase(Phase.COMMIT);
    List<SignedVote> votes = slot.matching(commit, state.group.quorum());
    if (votes.size() >= state.group.quorum()) {
      slot.committed =
          Optional.of(new CertifiedBatch(Certificate.of(commit, votes), prePrepare.batch()));
    }
  }

  /**
   * Votes once in each phase. The vote is sent, and counted locally, only when the PRE-PREPARE or
   * prepared certificate that justifies it is on disk.
   */
  private void cast(Slot slot, Vote vote) {
    if (!slot.ownVotes.containsKey(vote.phase())) {
      SignedVote signed = state.sign(vote);
      slot.ownVotes.put(vote.phase(), signed);
      state.outbox.send(state.others, signed);
      state.outbox.whenDurable(() -> onVote(signed));
    }
  }
}
