package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Changes of membership on the leader (thesis §4.1 to §4.3). {@link #objectionTo} has the rules:
 *
 * <ul>
 *   <li>Only one voter is added or removed at a time, so that every majority before the change
 *       shares a voter with every majority after it.
 *   <li>A change starts only when the previous one is committed.
 *   <li>A change starts only when an entry of the leader's own term is committed. Otherwise two
 *       leaders could change the same old membership into two memberships whose majorities share no
 *       voter (Ongaro, "bug in single-server membership changes", raft-dev 2015).
 *   <li>Only a learner that has caught up becomes a voter.
 * </ul>
 *
 * <p>If a voter has lost its replica, the leader automatically demotes that voter to a learner.
 */
final class Reconfiguration {
  private final RaftState state;
  private final Commitment commitment;
  private final LeaderState replication;

  /** The id of the request whose change is not committed yet. */
  private OptionalLong asked = OptionalLong.empty();

  Reconfiguration(RaftState state, Commitment commitment, LeaderState replication) {
    this.state = state;
    this.commitment = commitment;
    this.replication = replication;
  }

  void propose(Input.Reconfigure change) {
    Optional<String> objection = objectionTo(change.next());
    if (objection.isPresent()) {
      state.refuse(change.id(), objection.get());
    } else if (withIncarnations(change.next()).equals(state.membership())) {
      tellDone(change.id());
    } else {
      begin(change.next());
      asked = OptionalLong.of(change.id());
    }
  }

  private void begin(Membership next) {
    replication.append(EntryType.CONFIGURATION, withIncarnations(next).toBytes());
    replication.adopt(state.membership()); // unlike next, may omit peers declared lost
  }

  private Membership withIncarnations(Membership next) {
    SortedMap<PeerId, Long> incarnations = new TreeMap<>();
    next.voters().forEach(voter -> incarnations.put(voter, replication.incarnationOf(voter)));
    return new Membership(next.voters(), next.learners(), incarnations);
  }

  /**
   * Demotes a voter to a learner, because it has lost its replica. Committed entries are safe
   * meanwhile: every majority of the other voters includes a voter that has these entries.
   */
  private void demote(PeerId erased) {
    if (!state.isVoter()) {
      return; // the next leader will demote the voter
    }
    Membership next = state.membership().without(erased).withLearner(erased);
    if (objectionTo(next).isEmpty()) {
      begin(next);
      replication.restart(erased, OptionalLong.empty());
    }
  }

  private Optional<String> objectionTo(Membership next) {
    if (!commitment.isOfTerm(state.term())) {
      return Optional.of("this leader has not committed an entry of its own term yet; try again");
    }
    if (!isCommitted()) {
      return Optional.of(
          "the change of membership at entry "
              + state.memberships.latestIndex()
              + " is not committed yet; try again");
    }
    if (!state.isVoter()) {
      return Optional.of("this leader is being removed from the Raft group; ask the next leader");
    }
    if (next.voters().isEmpty()) {
      return Optional.of("a Raft group needs at least one voter");
    }
    List<PeerId> added = minus(next.voters(), state.membership().voters());
    List<PeerId> removed = minus(state.membership().voters(), next.voters());
    if (added.size() + removed.size() > 1) {
      return Optional.of(
          "only one voter may change at a time; this change adds "
              + added
              + ", removes "
              + removed);
    }
    return added.stream().filter(voter -> !mayBecomeVoter(voter)).findAny().map(this::notReady);
  }

  private boolean mayBecomeVoter(PeerId peer) {
    return state.membership().learners().contains(peer) && replication.isCaughtUp(peer);
  }

  private String notReady(PeerId peer) {
    return state.membership().isMember(peer)
        ? peer + " has not caught up with the log yet; try again"
        : peer + " is not a learner; add it as a learner first and wait until it has caught up";
  }

  private static List<PeerId> minus(List<PeerId> peers, List<PeerId> others) {
    List<PeerId> rest = new ArrayList<>(peers);
    rest.removeAll(others);
    return rest;
  }

  boolean isCommitted() {
    return state.memberships.latestIndex() <= commitment.committed();
  }

  /**
   * Returns whether the leader must step down because its own removal is committed (thesis §4.2.2).
   */
  boolean endsLeadership() {
    return isCommitted() && !state.isVoter();
  }

  /** Answers the request once its change is committed. */
  void flush() {
    replication.erasedVoter().ifPresent(this::demote);
    if (asked.isPresent() && isCommitted()) {
      tellDone(asked.getAsLong());
      asked = OptionalLong.empty();
    }
  }

  private void tellDone(long id) {
    state.outbox.tell(new Effect.Reconfigured(id, state.memberships.latestIndex()));
  }

  /** Refuses the open request, because the leadership has ended. */
  void end() {
    asked.ifPresent(id ->
        state.refuse(
            id,
            "the leader stepped down before the change was committed: it may still take effect;"
                + " look at the membership before trying again"));
  }
}
