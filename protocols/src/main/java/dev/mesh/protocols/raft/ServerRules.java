package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The rules for all servers (Figure 2; §5.1): which messages count, how a later term ends a role,
 * and what a timer means in each role. {@link #dispatch} passes each message to the class that
 * handles it.
 */
final class ServerRules {
  private final RaftState state;
  private final Commitment commitment;
  private final Election election;
  private final AppendReceiver appends;
  private final SnapshotReceiver snapshots;
  private final Transfer transfer;
  private final IdleHeartbeats idleHeartbeats;

  /** The state of a leader; present exactly while this replica leads. */
  private Optional<LeaderState> leadership = Optional.empty();

  ServerRules(
      RaftState state, Commitment commitment, SnapshotReceiver snapshots, Transfer transfer) {
    this.state = state;
    this.commitment = commitment;
    this.election = new Election(state, commitment);
    this.appends = new AppendReceiver(state, commitment);
    this.snapshots = snapshots;
    this.transfer = transfer;
    this.idleHeartbeats = new IdleHeartbeats(state, election, appends, transfer);
  }

  Optional<LeaderState> leadership() {
    return leadership;
  }

  /** Handles a heartbeat of an idle group; see {@link Raft#stepIdle}. */
  Optional<List<Effect>> stepIdle(Input input) {
    return leadership.isPresent()
        ? idleHeartbeats.lead(leadership.get(), input)
        : idleHeartbeats.follow(input);
  }

  void start() {
    state.become(Role.FOLLOWER, Optional.empty());
    election.start();
  }

  void flush() {
    leadership.ifPresent(this::flush);
  }

  private void flush(LeaderState leader) {
    transfer.flush(leader);
    leader.flush();
    if (leader.changes().endsLeadership()) {
      leader.successor(Optional.empty()).ifPresent(leader::callElection);
      follow(state.term());
    }
  }

  void receive(PeerId from, long incarnation, Message message) {
    if (message.isAnswer() && !isHeard(from, incarnation)) {
      return;
    }
    if (message instanceof Message.VoteRequest it && election.disregards(it)) {
      return;
    }
    if (message.term() > state.term() && bringsItsTerm(message)) {
      follow(message.term());
    }
    dispatch(from, message);
  }

  /**
   * Returns whether an answer counts. Only the replica that was asked may answer: a newer replica
   * of the same peer does not know what the old one has promised. Requests, in contrast, are
   * accepted from every peer, because a replica that lacks the latest change of membership must
   * still be able to learn of that change and to vote (thesis §4.1).
   */
  private boolean isHeard(PeerId from, long incarnation) {
    return leadership.isPresent()
        ? leadership.get().countsAnswersOf(from, incarnation)
        : state.membership().isVoter(from, incarnation);
  }

  /**
   * Returns whether the message's term has really begun; a pre-vote names a term that nobody has
   * entered yet.
   */
  private static boolean bringsItsTerm(Message message) {
    return !(message instanceof Message.PreVoteRequest)
        && !(message instanceof Message.PreVoteResponse it && it.granted());
  }

  private void dispatch(PeerId from, Message message) {
    switch (message) {
      case Message.AppendEntries it -> {
        if (acknowledgesLeader(from, it)) {
          appends.receive(from, it);
        } else {
          appends.refuse(from, it);
        }
      }
      case Message.AppendAccepted it -> ifAsked(from, it, leader -> leader.accepted(from, it));
      case Message.AppendRejected it -> ifAsked(from, it, leader -> leader.rejected(from, it));
      case Message.ShortHeartbeat it -> shortHeartbeatReceived(from, it);
      case Message.ShortHeartbeatResponse it ->
          ifAsked(from, it, leader -> leader.shortHeartbeatAnswered(from));
      case Message.PreVoteRequest it -> election.preVoteRequested(from, it);
      case Message.PreVoteResponse it -> election.preVoteAnswered(from, it);
      case Message.VoteRequest it -> election.voteRequested(from, it);
      case Message.VoteResponse it -> voteAnswered(from, it);
      case Message.InstallSnapshot it -> {
        if (acknowledgesLeader(from, it)) {
          snapshots.receive(from, it);
        }
      }
      case Message.SnapshotProgress it ->
          ifAsked(from, it, leader -> leader.snapshotProgress(from, it));
      case Message.TimeoutNow it -> election.timeoutNow(it);
    }
  }

  /**
   * Answers a short heartbeat. A leader of an earlier term learns from the answer that it has been
   * replaced.
   */
  private void shortHeartbeatReceived(PeerId from, Message.ShortHeartbeat request) {
    if (acknowledgesLeader(from, request)) {
      appends.confirm(from);
    } else {
      state.outbox.send(from, new Message.ShortHeartbeatResponse(state.term()));
    }
  }

  /**
   * Handles an answer by running {@code rule}, if this replica is the leader of the answer's term.
   */
  private void ifAsked(PeerId from, Message answer, Consumer<LeaderState> rule) {
    if (answer.term() == state.term()) {
      leadership.filter(leader -> leader.isReplicatingTo(from)).ifPresent(rule);
    }
  }

  /** Returns whether the sender leads the current term; if so, this replica follows it. */
  private boolean acknowledgesLeader(PeerId from, Message message) {
    if (message.term() < state.term()) {
      return false;
    }
    if (leadership.isPresent()) {
      throw new IllegalStateException(
          from + " and " + state.self + " both lead term " + state.term());
    }
    if (state.role() != Role.FOLLOWER || !state.leader().equals(Optional.of(from))) {
      state.become(Role.FOLLOWER, Optional.of(from));
    }
    election.heardFromLeader();
    transfer.leaderKnown(from);
    return true;
  }

  /** Becomes a follower of a leader that is not known yet. */
  private void follow(long term) {
    leadership.ifPresent(LeaderState::end);
    leadership = Optional.empty();
    if (term > state.term()) {
      state.enterTerm(term);
    }
    state.become(Role.FOLLOWER, Optional.empty());
    election.termEnded();
  }

  /** Ends a candidacy after a snapshot was installed, because the membership may have changed. */
  void snapshotInstalled() {
    if (state.role() == Role.PRE_CANDIDATE || state.role() == Role.CANDIDATE) {
      follow(state.term());
    }
  }

  private void voteAnswered(PeerId from, Message.VoteResponse response) {
    if (election.isWonBy(from, response)) {
      state.become(Role.LEADER, Optional.of(state.self));
      leadership = Optional.of(new LeaderState(state, commitment));
      transfer.leaderKnown(state.self);
    }
  }

  void timerFired(Timer timer) {
    if (timer == Timer.TRANSFER) {
      transfer.timerFired();
    } else if (leadership.isEmpty()) {
      if (timer == Timer.ELECTION) {
        election.timerFired();
      }
    } else if (timer == Timer.HEARTBEAT) {
      leadership.get().heartbeatTimerFired();
      transfer.heartbeat();
    } else if (!leadership.get().hasHeardMajority()) {
      follow(state.term());
    }
  }

  void checkInvariants() {
    leadership.ifPresent(LeaderState::checkInvariants);
    if (leadership.isPresent() != (state.role() == Role.LEADER)) {
      throw new IllegalStateException(state.role() + " with the wrong state");
    }
  }
}
