package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.HardState;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.raft.log.MembershipHistory;
import dev.mesh.protocols.raft.log.RaftLog;
import dev.mesh.protocols.raft.log.RecoveredState;
import dev.mesh.protocols.raft.log.SnapshotMark;
import java.util.Optional;

/**
 * The state that every replica has (Figure 2): term and vote, log, membership, role and leader. A
 * leader's additional state is in {@link LeaderState}. Every change of term, vote, log or
 * membership happens here and is recorded for the disk.
 *
 * <p>Invariants: the term never decreases; the vote changes at most once in a term; a leader knows
 * itself as the leader.
 */
final class RaftState {
  final PeerId self;
  final long incarnation;
  final RaftSettings settings;
  final RandomSource random;
  final RaftLog log;
  final MembershipHistory memberships;
  final PendingWrites pendingWrites;
  final Outbox outbox = new Outbox();

  /** The reason why this peer's disk accepts no new work; empty if it accepts work. */
  Optional<String> diskBusy = Optional.empty();

  /** See {@link Input.PipelineSnapshots}. */
  boolean pipelinesSnapshots;

  private HardState hardState;
  private Role role = Role.FOLLOWER;
  private Optional<PeerId> leader = Optional.empty();
  private boolean retiring;

  RaftState(
      PeerId self,
      long incarnation,
      RaftSettings settings,
      RecoveredState recovered,
      RandomSource random) {
    this.self = self;
    this.incarnation = incarnation;
    this.settings = settings;
    this.random = random;
    this.hardState = recovered.hardState();
    this.log = new RaftLog(recovered.compacted(), recovered.entries());
    this.pendingWrites = new PendingWrites(log);
    this.memberships =
        new MembershipHistory(recovered.compacted(), recovered.entries(), recovered.lost());
    adoptSnapshotThatTheLogMissed(recovered.machine());
    if (isUntouched()) {
      pendingWrites.compacted(log.compacted(), hardState);
    }
  }

  /**
   * Returns whether the replica is new; then its first membership must be written before anything
   * else.
   */
  private boolean isUntouched() {
    return hardState.equals(HardState.INITIAL) && log.lastIndex() == 0;
  }

  /**
   * Completes the installation of a snapshot after a crash. If the state machine has installed a
   * snapshot that the log has not recorded, records the snapshot in the log.
   */
  private void adoptSnapshotThatTheLogMissed(SnapshotMark machine) {
    if (log.matches(machine.index(), machine.term())) {
      return;
    }
    if (machine.term() > term()) {
      enterTerm(machine.term());
    }
    replaceLog(machine);
  }

  long term() {
    return hardState.term();
  }

  Optional<PeerId> vote() {
    return hardState.vote();
  }

  Role role() {
    return role;
  }

  Optional<PeerId> leader() {
    return leader;
  }

  /** Returns the latest membership in the log, committed or not (thesis §4.1). */
  Membership membership() {
    return memberships.latest();
  }

  /**
   * Returns whether this replica is a voter. Returns false if the membership names an earlier
   * incarnation of this peer's replica.
   */
  boolean isVoter() {
    return membership().isVoter(self, incarnation);
  }

  /** Returns whether this replica was a voter before the latest change of membership. */
  boolean wasVoter() {
    return memberships.wasVoter(self, incarnation);
  }

  /** Records that this peer is about to stop and no longer wants to lead. */
  void retire() {
    retiring = true;
  }

  boolean isRetiring() {
    return retiring;
  }

  /** Enters a later term, in which this replica has not voted yet. */
  void enterTerm(long term) {
    if (term <= term()) {
      throw new IllegalStateException("term " + term + " after term " + term());
    }
    hardState = new HardState(term, Optional.empty());
    pendingWrites.hardState(hardState);
  }

  void voteFor(PeerId candidate) {
    if (vote().isPresent()) {
      throw new IllegalStateException("a second vote in " + hardState + ", for " + candidate);
    }
    hardState = new HardState(term(), Optional.of(candidate));
    pendingWrites.hardState(hardState);
  }

  void become(Role newRole, Optional<PeerId> newLeader) {
    role = newRole;
    leader = newLeader;
    outbox.tell(new Effect.RoleChanged(role, term(), leader));
  }

  void append(Entry entry) {
    log.append(entry);
    pendingWrites.appended(entry);
    memberships.appended(entry);
  }

  void truncateFrom(long index) {
    log.truncateFrom(index);
    pendingWrites.truncated(index);
    memberships.truncatedFrom(index);
  }

  void compactTo(SnapshotMark mark) {
    log.compactTo(mark);
    pendingWrites.compacted(mark, hardState);
    memberships.compactedTo(mark.index());
  }

  void replaceLog(SnapshotMark mark) {
    log.replaceBy(mark);
    pendingWrites.snapshotInstalled(mark, hardState);
    memberships.replacedBy(mark);
  }

  /** Returns the mark of an entry in the log, or of the last entry that was compacted away. */
  SnapshotMark markAt(long index) {
    return new SnapshotMark(index, log.termAt(index), memberships.at(index));
  }

  void refuse(long id, String why) {
    outbox.tell(new Effect.Refused(id, leader, why));
  }

  void sendOnceDurable(PeerId to, Message message) {
    pendingWrites.sendOnceDurable(to, message, outbox);
  }

  void checkInvariants() {
    log.checkInvariants();
    pendingWrites.checkInvariants();
    if (log.lastTerm() > term()) {
      throw new IllegalStateException("term " + term() + " but log of term " + log.lastTerm());
    }
    if ((role == Role.LEADER) != leader.equals(Optional.of(self))) {
      throw new IllegalStateException(role + " under " + leader);
    }
    if (role != Role.FOLLOWER && !isVoter() && !wasVoter()) {
      throw new IllegalStateException(role + " without being a voter");
    }
  }
}
