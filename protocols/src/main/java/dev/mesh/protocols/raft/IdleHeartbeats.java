package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The fast path for the heartbeats of an idle group; see {@link Raft#stepIdle}. Each method first
 * checks that the usual path, through {@link ServerRules#receive} or {@link
 * ServerRules#timerFired}, would have exactly the same effects.
 */
final class IdleHeartbeats {
  private final RaftState state;
  private final Election election;
  private final AppendReceiver appends;
  private final Transfer transfer;

  IdleHeartbeats(RaftState state, Election election, AppendReceiver appends, Transfer transfer) {
    this.state = state;
    this.election = election;
    this.appends = appends;
    this.transfer = transfer;
  }

  /** Answers a {@link Message.ShortHeartbeat}, and restarts the election timer. */
  Optional<List<Effect>> follow(Input input) {
    boolean isUsual =
        input instanceof Input.Receive it
            && it.message() instanceof Message.ShortHeartbeat heartbeat
            && heartbeat.term() == state.term()
            && state.role() == Role.FOLLOWER
            && state.leader().equals(Optional.of(it.from()))
            && transfer.isIdle()
            && election.isLeaderAlive()
            && appends.agreesWithLeader();
    if (!isUsual) {
      return Optional.empty();
    }
    long timeoutMillis = state.settings.timing().electionTimeoutMinMillis();
    return Optional.of(
        List.of(
            new Effect.SetTimer(Timer.ELECTION, timeoutMillis),
            new Effect.Send(
                ((Input.Receive) input).from(), new Message.ShortHeartbeatResponse(state.term()))));
  }

  /**
   * Handles an input of an idle leader: sends short heartbeats, records a follower's answer, or
   * restarts the election timer if all followers have answered.
   */
  Optional<List<Effect>> lead(LeaderState leadership, Input input) {
    if (!transfer.isIdle()) {
      return Optional.empty();
    } else if (input instanceof Input.TimerFired it && it.timer() == Timer.HEARTBEAT) {
      return leadership.idleFollowers().map(this::heartbeats);
    } else if (input instanceof Input.TimerFired it && it.timer() == Timer.ELECTION) {
      return leadership.idleFollowers().filter(this::haveAllAnswered).map(this::awaitMajority);
    } else if (input instanceof Input.Receive it
        && it.message() instanceof Message.ShortHeartbeatResponse answer
        && answer.term() == state.term()
        && leadership.isIdle(it.from(), it.incarnation())) {
      leadership.shortHeartbeatAnswered(it.from());
      return Optional.of(List.of());
    }
    return Optional.empty();
  }

  private boolean haveAllAnswered(Map<PeerId, Progress> followers) {
    return followers.values().stream().allMatch(Progress::isHeard);
  }

  private List<Effect> awaitMajority(Map<PeerId, Progress> followers) {
    followers.values().forEach(Progress::takeHeard);
    return List.of(
        new Effect.SetTimer(Timer.ELECTION, state.settings.timing().electionTimeoutMaxMillis()));
  }

  private List<Effect> heartbeats(Map<PeerId, Progress> followers) {
    List<Effect> effects = new ArrayList<>();
    long againMillis = state.settings.timing().idleHeartbeatMillis();
    effects.add(new Effect.SetTimer(Timer.HEARTBEAT, againMillis));
    Message heartbeat = new Message.ShortHeartbeat(state.term());
    followers.forEach((peer, progress) -> {
      progress.heartbeat();
      progress.sentShortHeartbeat();
      effects.add(new Effect.Send(peer, heartbeat));
    });
    return effects;
  }
}
