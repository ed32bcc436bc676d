package dev.mesh.protocols.raft;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The leader's side of log replication (§5.3): tracks the followers, handles their answers, and
 * records which rounds of heartbeats a majority has answered. {@link Replicator} sends what the
 * followers lack. A replica creates a new instance each time it becomes the leader.
 */
final class LeaderState {
  private final RaftState state;
  private final Commitment commitment;
  private final ReadIndex reads;
  private final Reconfiguration changes;
  private final KeptLog kept;
  private final Replicator replicator;
  private final Map<PeerId, Progress> followers = new LinkedHashMap<>();
  private long[] onDisk;

  /**
   * Whether {@link #followers} has peers that were removed from the group. They stay until their
   * removal is committed.
   */
  private boolean hasFormerMembers;

  /** The number of the latest round of heartbeats. */
  private long round;

  private Replicator.Heartbeat heartbeatDue = Replicator.Heartbeat.NONE;

  /** Whether the group is idle, so that heartbeats are less frequent. */
  private boolean idle;

  /** Starts a leadership: appends an entry of the new term at once (§8). */
  LeaderState(RaftState state, Commitment commitment) {
    this.state = state;
    this.commitment = commitment;
    this.reads = new ReadIndex(state, commitment, this);
    this.changes = new Reconfiguration(state, commitment, this);
    this.kept = new KeptLog(state);
    this.replicator = new Replicator(state, commitment, kept);
    adopt(state.membership());
    append(EntryType.NO_OP, Bytes.EMPTY);
    awaitMajority();
    state.outbox.setTimer(Timer.HEARTBEAT, state.settings.timing().heartbeatMillis());
  }

  /**
   * Starts replicating to all members. Removed members keep receiving entries until their removal
   * is committed, so that they learn of it.
   */
  void adopt(Membership membership) {
    onDisk = new long[membership.voters().size()];
    for (PeerId peer : membership.members()) {
      if (!peer.equals(state.self)) {
        followers.computeIfAbsent(
            peer,
            it ->
                progress(
                    membership.isVoter(peer)
                        ? OptionalLong.of(membership.incarnationOf(peer))
                        : OptionalLong.empty()));
      }
    }
    hasFormerMembers = !membership.members().containsAll(followers.keySet());
    advanceCommit();
  }

  private Progress progress(OptionalLong incarnation) {
    return new Progress(state.settings, incarnation, state.log.lastIndex());
  }

  Replicator replicator() {
    return replicator;
  }

  ReadIndex reads() {
    return reads;
  }

  Reconfiguration changes() {
    return changes;
  }

  boolean isReplicatingTo(PeerId peer) {
    return followers.containsKey(peer);
  }

  /**
   * Returns whether an answer counts: the sender must be the follower's current replica, and must
   * not have lost acknowledged entries.
   */
  boolean countsAnswersOf(PeerId peer, long incarnation) {
    Progress progress = followers.get(peer);
    return progress != null
        && !progress.isErased()
        && (progress.isOf(incarnation) || restartIfLearner(peer, incarnation));
  }

  /**
   * Restarts replication from an empty log if the peer is a learner. A voter that has lost its log
   * is only marked as erased; {@link Reconfiguration} makes it a learner first.
   */
  private boolean restartIfLearner(PeerId peer, long incarnation) {
    if (state.membership().isVoter(peer)) {
      followers.get(peer).erased();
      return false;
    }
    restart(peer, OptionalLong.of(incarnation));
    return true;
  }

  /** Restarts replication to a follower whose log is unknown. */
  void restart(PeerId peer, OptionalLong incarnation) {
    abandonSnapshot(peer);
    followers.put(peer, progress(incarnation));
  }

  /** Returns a voter that has lost its replica, if there is one. */
  Optional<PeerId> erasedVoter() {
    for (PeerId voter : state.membership().voters()) { // a loop, because every flush asks
      if (isReplicatingTo(voter) && followers.get(voter).isErased()) {
        return Optional.of(voter);
      }
    }
    return Optional.empty();
  }

  /** Returns the incarnation of a voter, or of a learner that has caught up. */
  long incarnationOf(PeerId peer) {
    return peer.equals(state.self)
        ? state.incarnation
        : followers.get(peer).incarnation().orElseThrow();
  }

  Map<PeerId, FollowerStatus> followers() {
    Map<PeerId, FollowerStatus> status = new TreeMap<>();
    followers.forEach((peer, progress) ->
        status.put(
            peer,
            progress.status(
                state.log.lastIndex(), kept.reaches(replicator.neededAfter(peer, progress)))));
    return status;
  }

  boolean isCaughtUp(PeerId peer) {
    return followers.get(peer).isCaughtUp();
  }

  /** Returns whether the follower has acknowledged the whole log. */
  boolean holdsAll(PeerId peer) {
    return followers.get(peer).match() == state.log.lastIndex();
  }

  Entry append(EntryType type, Bytes payload) {
    endIdleness();
    Entry entry = new Entry(state.log.lastIndex() + 1, state.term(), type, payload);
    state.append(entry);
    return entry;
  }

  // Answers of followers.

  void accepted(PeerId from, Message.AppendAccepted answer) {
    Progress progress = followers.get(from);
    progress.answered(answer.round());
    progress.agreed(answer.round());
    progress.accepted(answer.matchIndex(), state.log.lastIndex(), round);
    advanceCommit();
  }

  /**
   * Handles the answer to a short heartbeat: the follower still has what it acknowledged before.
   */
  void shortHeartbeatAnswered(PeerId from) {
    Progress progress = followers.get(from);
    progress.answered(progress.answeredRound());
    progress.accepted(progress.match(), state.log.lastIndex(), round);
  }

  /**
   * Looks for the last entry that both logs share. The follower's hint lets the leader skip a whole
   * term at a time (§5.3): if the leader has entries of the follower's conflicting term, the next
   * append begins after the last such entry.
   */
  void rejected(PeerId from, Message.AppendRejected answer) {
    Progress progress = followers.get(from);
    progress.answered(answer.round());
    if (progress.hasForgotten(answer)) {
      restartIfLearner(from, incarnationOf(from));
      return;
    }
    long hint = answer.conflictIndex();
    if (answer.conflictTerm() > 0) {
      long shared = state.log.lastNotAbove(answer.conflictTerm());
      if (shared < answer.prevIndex() && state.log.matches(shared, answer.conflictTerm())) {
        hint = shared + 1;
      }
    }
    progress.rejected(answer.prevIndex(), hint);
  }

  void snapshotProgress(PeerId from, Message.SnapshotProgress answer) {
    Progress progress = followers.get(from);
    progress.answered(0);
    if (replicator.isSnapshotDoneBy(from, answer)) {
      progress.snapshotEnded(answer.mark().index(), round);
      advanceCommit();
    }
  }

  /** Stops sending a snapshot. A new transfer starts when the follower answers a heartbeat. */
  void abandonSnapshot(PeerId to) {
    if (replicator.closeSnapshot(to)) {
      followers.get(to).snapshotEnded(0, round);
      followers.get(to).fellBehind();
    }
  }

  /**
   * Applies the commit rule after a disk has made progress; see {@link
   * Commitment#advanceByCounting}.
   */
  void advanceCommit() {
    int i = 0;
    for (PeerId voter : state.membership().voters()) {
      onDisk[i++] =
          voter.equals(state.self)
              ? state.pendingWrites.persistedIndex()
              : followers.get(voter).match();
    }
    commitment.advanceByCounting(onDisk);
  }

  void heartbeatTimerFired() {
    replicator.heartbeatTimerFired(followers);
    followers.values().forEach(Progress::heartbeat);
    replicator.roundBegun(++round);
    if (!kept.isEmpty()) {
      kept.dropUpTo(neededAfter());
    }
    if (heartbeatDue == Replicator.Heartbeat.NONE) {
      heartbeatDue = Replicator.Heartbeat.TIMED;
    }
    idle = followers.values().stream().allMatch(replicator::hasNothingFor);
    state.outbox.setTimer(
        Timer.HEARTBEAT,
        idle
            ? state.settings.timing().idleHeartbeatMillis()
            : state.settings.timing().heartbeatMillis());
  }

  /**
   * Returns the progress of all followers if the group is idle: only short heartbeats are left to
   * send.
   */
  Optional<Map<PeerId, Progress>> idleFollowers() {
    boolean isIdle =
        idle
            && kept.isEmpty()
            && !hasFormerMembers
            && followers.values().stream().allMatch(replicator::hasNothingFor);
    return isIdle ? Optional.of(followers) : Optional.empty();
  }

  /**
   * Returns whether the follower's answer to a short heartbeat tells the leader only that the
   * follower is alive.
   */
  boolean isIdle(PeerId peer, long incarnation) {
    Progress follower = followers.get(peer);
    return idle
        && follower != null
        && !follower.isErased()
        && follower.isOf(incarnation)
        && follower.isUpToDate(state.log.lastIndex(), commitment.committed());
  }

  /** Switches back to frequent heartbeats, so that a lost message is detected soon. */
  private void endIdleness() {
    if (idle) {
      idle = false;
      state.outbox.setTimer(Timer.HEARTBEAT, state.settings.timing().heartbeatMillis());
    }
  }

  /**
   * Returns whether a majority has answered since the last call (check quorum, thesis §6.2). Stops
   * sending snapshots to followers that have long been silent.
   */
  boolean hasHeardMajority() {
    int heard = ownVote();
    for (Map.Entry<PeerId, Progress> follower : followers.entrySet()) {
      if (follower.getValue().takeHeard()) {
        heard += state.membership().isVoter(follower.getKey()) ? 1 : 0;
      } else if (!follower.getValue().isAwaited()) {
        abandonSnapshot(follower.getKey());
      }
    }
    if (state.membership().isMajority(heard)) {
      awaitMajority();
      return true;
    }
    return false;
  }

  /**
   * Returns 1 if the leader is a voter, else 0: a leader that removes itself does not count (thesis
   * §4.2.2).
   */
  private int ownVote() {
    return state.isVoter() ? 1 : 0;
  }

  private void awaitMajority() {
    state.outbox.setTimer(Timer.ELECTION, state.settings.timing().electionTimeoutMaxMillis());
  }

  // The kept log.

  /** Keeps what the followers need, before the log is compacted to {@code index}. */
  void keepLog(long index, long maxBytes) {
    kept.keep(neededAfter(), index, maxBytes);
  }

  void dropKeptLog() {
    kept.clear();
  }

  /** Returns the index after which the log can still help a follower. */
  private long neededAfter() {
    return followers.entrySet().stream()
        .filter(it -> it.getValue().isAwaited())
        .mapToLong(it -> replicator.neededAfter(it.getKey(), it.getValue()))
        .filter(kept::reaches)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  void segmentRead(Input.SegmentRead segment) {
    replicator.segmentRead(segment, Optional.ofNullable(followers.get(segment.to())), round);
  }

  // Rounds of heartbeats.

  /**
   * Requests a heartbeat to every follower with the next flush. Returns the number of the round.
   */
  long beginRound() {
    endIdleness();
    heartbeatDue = Replicator.Heartbeat.FULL;
    replicator.roundBegun(++round);
    return round;
  }

  /**
   * Returns whether a majority has answered a heartbeat of {@code askedRound} or of a later round.
   */
  boolean isAnswered(long askedRound) {
    int answers = ownVote();
    for (Map.Entry<PeerId, Progress> follower : followers.entrySet()) {
      boolean answered = follower.getValue().answeredRound() >= askedRound;
      answers += answered && state.membership().isVoter(follower.getKey()) ? 1 : 0;
    }
    return state.membership().isMajority(answers);
  }

  // Replication.

  void flush() {
    reads.flush();
    changes.flush();
    boolean dismissed = hasFormerMembers && changes.isCommitted();
    if (dismissed || changes.endsLeadership()) {
      beginRound();
    }
    followers.forEach(
        (peer, progress) -> replicator.replicate(peer, progress, heartbeatDue, round));
    heartbeatDue = Replicator.Heartbeat.NONE;
    if (dismissed) {
      dropFormerMembers();
    }
  }

  /**
   * Stops replicating to removed members. Their removal is committed, and a heartbeat has told them
   * so.
   */
  private void dropFormerMembers() {
    List<PeerId> former = new ArrayList<>(followers.keySet());
    former.removeAll(state.membership().members());
    for (PeerId peer : former) {
      abandonSnapshot(peer);
      followers.remove(peer);
    }
    hasFormerMembers = false;
  }

  /**
   * Returns the voter that should lead next: the responsive voter with the longest log.
   *
   * @param unable a voter that failed to take over; it is chosen only if there is no other
   */
  Optional<PeerId> successor(Optional<PeerId> unable) {
    return state.membership().voters().stream()
        .filter(followers::containsKey)
        .max(
            Comparator.comparing((PeerId voter) -> !unable.equals(Optional.of(voter)))
                .thenComparing(voter -> followers.get(voter).isResponsive())
                .thenComparingLong(voter -> followers.get(voter).match()));
  }

  void callElection(PeerId successor) {
    reads.forfeitLease();
    state.outbox.send(successor, new Message.TimeoutNow(state.term()));
  }

  /** Ends the leadership: closes snapshots and refuses the requests that wait. */
  void end() {
    replicator.closeSnapshots();
    kept.clear();
    reads.refuseAll();
    changes.end();
    state.outbox.cancelTimer(Timer.HEARTBEAT);
  }

  void checkInvariants() {
    kept.checkInvariants();
    followers.values().forEach(progress -> progress.checkInvariants(state.log.lastIndex()));
  }
}
