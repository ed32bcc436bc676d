package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Leader election (§5.2, §5.4.1) with pre-vote (thesis §9.6).
 *
 * <ul>
 *   <li>{@link #isGrantedBy}: only the votes of voters count. {@link Membership} lists the voters.
 *   <li>{@link #voteRequested}: a candidate gets a vote if this replica has not voted for another
 *       one in the term and the candidate's log is at least as up to date.
 *   <li>{@link #disregards}: a replica that has just heard from its leader ignores candidates.
 *   <li>{@link #mayCampaign}: a voter may stand for election, and a removed voter may still do so
 *       until its removal is committed.
 * </ul>
 *
 * <p>A follower's election timer runs twice. In the first run, which lasts the minimum election
 * timeout, the leader counts as alive. The second run has a random length; at its end the follower
 * campaigns.
 */
final class Election {
  private final RaftState state;
  private final Commitment commitment;
  private final Set<PeerId> grants = new TreeSet<>();
  private boolean leaderAlive;

  Election(RaftState state, Commitment commitment) {
    this.state = state;
    this.commitment = commitment;
  }

  /**
   * Starts the election timer after a start of the process. With lease reads, the replica waits as
   * if it had just heard from a leader: it may really have heard from a leader just before a crash,
   * and the leader's lease relies on this wait. Otherwise, the only voter of a group campaigns at
   * once, because it has no rival.
   */
  void start() {
    if (state.settings.reads().fromLease()) {
      heardFromLeader();
    } else if (state.isVoter() && state.membership().isMajority(1)) {
      state.outbox.setTimer(Timer.ELECTION, 1);
    } else {
      awaitLeader();
    }
  }

  /**
   * Restarts the election timer with a random timeout; until it fires, this replica may vote for
   * any candidate.
   */
  void awaitLeader() {
    leaderAlive = false;
    RaftSettings settings = state.settings;
    state.outbox.setTimer(
        Timer.ELECTION,
        state.random.between(
            settings.timing().electionTimeoutMinMillis(),
            settings.timing().electionTimeoutMaxMillis()));
  }

  void heardFromLeader() {
    leaderAlive = true;
    state.outbox.setTimer(Timer.ELECTION, state.settings.timing().electionTimeoutMinMillis());
  }

  /**
   * Waits for a new leader after a later term has begun or this replica has stepped down. Does
   * nothing while the old leader counts as alive, because other members may still follow it.
   */
  void termEnded() {
    if (!leaderAlive) {
      awaitLeader();
    }
  }

  /**
   * Returns whether this replica leads or has heard from a leader within the minimum election
   * timeout.
   */
  boolean isLeaderAlive() {
    return state.role() == Role.LEADER || leaderAlive;
  }

  /** Returns whether a vote request is ignored because the leader is alive (thesis §4.2.3). */
  boolean disregards(Message.VoteRequest request) {
    return isLeaderAlive() && !request.transfer();
  }

  /**
   * Returns whether this replica may stand for election. Voters may campaign. A removed voter may
   * also campaign until it knows that its removal is committed, because it might be the only
   * replica that can commit the removal (thesis §4.2.2). A replica that is about to stop never
   * campaigns.
   */
  boolean mayCampaign() {
    boolean counts =
        state.isVoter()
            || (state.memberships.latestIndex() > commitment.committed() && state.wasVoter());
    return counts && !state.isRetiring();
  }

  /** Handles the election timer of a replica that is not the leader. */
  void timerFired() {
    if (leaderAlive) {
      leaderAlive = false;
      long rest =
          state.settings.timing().electionTimeoutMaxMillis()
              - state.settings.timing().electionTimeoutMinMillis();
      state.outbox.setTimer(Timer.ELECTION, state.random.between(1, rest));
    } else if (mayCampaign()) {
      askWhetherToCampaign();
    } else {
      awaitLeader();
    }
  }

  private void askWhetherToCampaign() {
    state.become(Role.PRE_CANDIDATE, Optional.empty());
    awaitLeader();
    grants.clear();
    if (isGrantedBy(state.self)) {
      campaign(false);
      return;
    }
    Message request =
        new Message.PreVoteRequest(state.term() + 1, state.log.lastIndex(), state.log.lastTerm());
    for (PeerId voter : state.membership().voters()) {
      if (!voter.equals(state.self)) {
        state.outbox.send(voter, request);
      }
    }
  }

  /**
   * Starts an election in a new term. The candidate sends its own vote to itself as a message. The
   * usual rules then apply: the vote must be on disk, and must come from a voter.
   */
  private void campaign(boolean transfer) {
    state.enterTerm(state.term() + 1);
    state.voteFor(state.self);
    state.become(Role.CANDIDATE, Optional.empty());
    awaitLeader();
    grants.clear();
    Message request =
        new Message.VoteRequest(
            state.term(), state.log.lastIndex(), state.log.lastTerm(), transfer);
    Message ownVote = new Message.VoteResponse(state.term(), true);
    for (PeerId voter : state.membership().voters()) {
      state.sendOnceDurable(voter, voter.equals(state.self) ? ownVote : request);
    }
  }

  void preVoteRequested(PeerId from, Message.PreVoteRequest request) {
    boolean granted =
        request.term() > state.term()
            && !isLeaderAlive()
            && state.log.isCoveredBy(request.lastIndex(), request.lastTerm());
    long term = granted ? request.term() : state.term();
    state.outbox.send(from, new Message.PreVoteResponse(term, granted));
  }

  void preVoteAnswered(PeerId from, Message.PreVoteResponse response) {
    boolean counts =
        state.role() == Role.PRE_CANDIDATE
            && response.granted()
            && response.term() == state.term() + 1;
    if (counts && isGrantedBy(from)) {
      campaign(false);
    }
  }

  /**
   * Starts an election at once, without a pre-vote, because the leader asked for it (thesis §3.10).
   */
  void timeoutNow(Message.TimeoutNow message) {
    if (message.term() == state.term() && state.role() == Role.FOLLOWER && mayCampaign()) {
      campaign(true);
    }
  }

  /**
   * Answers a vote request. The request's term is never later than this replica's term, because
   * {@link ServerRules#receive} has already adopted any later term.
   */
  void voteRequested(PeerId from, Message.VoteRequest request) {
    boolean granted =
        request.term() == state.term()
            && (state.vote().isEmpty() || state.vote().equals(Optional.of(from)))
            && state.log.isCoveredBy(request.lastIndex(), request.lastTerm());
    if (granted && state.vote().isEmpty()) {
      state.voteFor(from);
      if (state.role() == Role.PRE_CANDIDATE) {
        state.become(Role.FOLLOWER, Optional.empty());
      }
      awaitLeader();
    }
    state.sendOnceDurable(from, new Message.VoteResponse(state.term(), granted));
  }

  /** Returns whether this vote makes the candidate the leader. */
  boolean isWonBy(PeerId from, Message.VoteResponse response) {
    return state.role() == Role.CANDIDATE
        && response.granted()
        && response.term() == state.term()
        && isGrantedBy(from);
  }

  private boolean isGrantedBy(PeerId voter) {
    return state.membership().isVoter(voter)
        && grants.add(voter)
        && state.membership().isMajority(grants.size());
  }
}
