package dev.mesh.node;

import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.MemberStatus;

/**
 * Speeds up the periodic work of Pekko's cluster while its membership is changing. At fixed
 * intervals, the cluster gossips, promotes and removes members, and looks for unreachable members.
 * {@code mesh-node.conf} makes these intervals long, so that an idle peer rarely wakes up. After
 * each change, and as long as a member is not up or not reachable, this actor requests the periodic
 * work several times a second.
 *
 * <p>This actor is a child of the cluster's core, which handles the requests. These requests are
 * internal to Pekko; if Pekko ignored them, the cluster would still work, but more slowly.
 */
final class ClusterPace extends AbstractActorWithTimers {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  /**
   * The minimum number of fast rounds after a membership change. By then, a mesh of any usual size
   * has heard of the change.
   */
  private static final int ROUNDS_AFTER_CHANGE = 20;

  private static final List<InternalClusterAction.Tick> WORK =
      List.of(
          InternalClusterAction.ReapUnreachableTick$.MODULE$,
          InternalClusterAction.LeaderActionsTick$.MODULE$,
          InternalClusterAction.GossipTick$.MODULE$);

  private enum Round {
    INSTANCE
  }

  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private int roundsSinceChange;

  static Props props() {
    return Props.create(ClusterPace.class, ClusterPace::new);
  }

  @Override
  public void preStart() {
    cluster.subscribe(
        getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.ClusterDomainEvent.class);
  }

  @Override
  public void postStop() {
    cluster.unsubscribe(getSelf());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(ClusterEvent.ClusterDomainEvent.class, change -> onChange())
        .matchEquals(Round.INSTANCE, round -> onRound())
        .build();
  }

  private void onChange() {
    roundsSinceChange = 0;
    if (!getTimers().isTimerActive(Round.INSTANCE)) {
      getTimers().startTimerWithFixedDelay(Round.INSTANCE, Round.INSTANCE, INTERVAL);
    }
  }

  private void onRound() {
    WORK.forEach(tick -> getContext().getParent().tell(tick, getSelf()));
    roundsSinceChange++;
    if (roundsSinceChange >= ROUNDS_AFTER_CHANGE && isSettled()) {
      getTimers().cancel(Round.INSTANCE);
    }
  }

  private boolean isSettled() {
    ClusterEvent.CurrentClusterState state = cluster.state();
    return state.getUnreachable().isEmpty()
        && StreamSupport.stream(state.getMembers().spliterator(), false)
            .allMatch(member -> member.status().equals(MemberStatus.up()));
  }
}
