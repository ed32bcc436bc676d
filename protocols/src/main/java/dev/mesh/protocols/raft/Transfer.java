package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongFunction;

/**
 * Leadership transfer (thesis §3.10). The leader holds new proposals back, waits until the target
 * has the whole log, and asks it to campaign at once. After an election timeout the leader gives
 * up.
 *
 * <p>A leader that is about to stop transfers its leadership without a request. If the first target
 * does not take over, the leader tries another voter.
 */
final class Transfer {
  /**
   * A transfer under way.
   *
   * @param id the id of the request; empty if the leader transfers because it is about to stop
   * @param asked whether the target has been asked to campaign since the last heartbeat
   */
  private record UnderWay(OptionalLong id, PeerId to, boolean asked) {
    UnderWay withAsked(boolean now) {
      return new UnderWay(id, to, now);
    }
  }

  private final RaftState state;
  private Optional<UnderWay> underWay = Optional.empty();

  /** The last target that did not take over. */
  private Optional<PeerId> unable = Optional.empty();

  /** The proposals that wait for the end of the transfer, and the size of their commands. */
  private List<Input.Propose> held = new ArrayList<>();

  private long heldBytes;

  /** The term in which the proposals were held back. */
  private long heldIn;

  Transfer(RaftState state) {
    this.state = state;
  }

  /** Returns the peer that is to take over, if a transfer is under way. */
  Optional<PeerId> target() {
    return underWay.map(UnderWay::to);
  }

  /** Returns whether no transfer is under way or due. */
  boolean isIdle() {
    return underWay.isEmpty() && !state.isRetiring();
  }

  /** Starts the transfer that the host has requested from this leader. */
  void begin(Input.TransferLeadership request) {
    PeerId to = request.to();
    if (underWay.isPresent()) {
      state.refuse(
          request.id(), "the leadership is already being transferred to " + target().get());
    } else if (!state.membership().isVoter(to)) {
      state.refuse(request.id(), to + " is not a voter of " + state.membership().voters());
    } else if (to.equals(state.self)) {
      state.outbox.tell(new Effect.LeadershipTransferred(request.id()));
    } else {
      begin(OptionalLong.of(request.id()), to, state.settings.timing().electionTimeoutMaxMillis());
    }
  }

  private void begin(OptionalLong id, PeerId to, long timeoutMillis) {
    underWay = Optional.of(new UnderWay(id, to, false));
    state.outbox.setTimer(Timer.TRANSFER, timeoutMillis);
  }

  /**
   * Keeps a proposal until the transfer has ended. This replica then accepts the proposal if it
   * still leads, and refuses the proposal otherwise.
   */
  void hold(Input.Propose proposal) {
    int size = proposal.payload().length();
    if (heldBytes + size > state.settings.log().maxUncommittedBytes()) {
      state.refuse(proposal.id(), "the leader is transferring its leadership; try again later");
    } else {
      held.add(proposal);
      heldBytes += size;
      heldIn = state.term();
    }
  }

  /**
   * Returns the held proposals if the transfer has ended, and forgets them. Refuses them if this
   * replica leads again, in a later term: the proposals may be based on outdated state from the
   * earlier term.
   */
  List<Input.Propose> takeReleased() {
    if (underWay.isPresent() || held.isEmpty()) {
      return List.of();
    }
    List<Input.Propose> released = held;
    held = new ArrayList<>();
    heldBytes = 0;
    if (state.role() == Role.LEADER && heldIn != state.term()) {
      released.forEach(it -> state.refuse(it.id(), "the leader has changed; try again"));
      return List.of();
    }
    return released;
  }

  /**
   * Makes the next flush ask the target again to campaign, since the last request may have been
   * lost.
   */
  void heartbeat() {
    underWay = underWay.map(it -> it.withAsked(false));
  }

  /** Advances the transfer; called with each flush of the leader. */
  void flush(LeaderState leadership) {
    if (state.isRetiring() && underWay.isEmpty()) {
      leadership
          .successor(unable)
          .ifPresent(to ->
              begin(OptionalLong.empty(), to, state.settings.timing().electionTimeoutMinMillis()));
    }
    if (underWay.isPresent() && !underWay.get().asked() && leadership.holdsAll(target().get())) {
      leadership.callElection(target().get());
      underWay = underWay.map(it -> it.withAsked(true));
    }
  }

  /** Ends the transfer, because a new leader is known. */
  void leaderKnown(PeerId leader) {
    if (underWay.isPresent()) {
      boolean done = underWay.get().to().equals(leader);
      settle(id ->
          done
              ? new Effect.LeadershipTransferred(id)
              : new Effect.Refused(id, Optional.of(leader), leader + " was elected instead"));
    }
  }

  void timerFired() {
    if (underWay.isPresent()) {
      PeerId to = underWay.get().to();
      unable = Optional.of(to);
      long waited = state.settings.timing().electionTimeoutMaxMillis();
      settle(id ->
          new Effect.Refused(
              id, state.leader(), to + " did not become the leader within " + waited + " ms"));
    }
  }

  /** Ends the transfer and answers its request, if there was one. */
  private void settle(LongFunction<Effect> answer) {
    underWay.orElseThrow().id().ifPresent(id -> state.outbox.tell(answer.apply(id)));
    state.outbox.cancelTimer(Timer.TRANSFER);
    underWay = Optional.empty();
  }
}
