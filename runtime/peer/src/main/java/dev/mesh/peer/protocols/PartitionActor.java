package dev.mesh.peer.protocols;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.events.MeshEvent;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.PartitionJudged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.partition.PartitionJudge;
import dev.mesh.protocols.partition.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.Subscribe;
import org.apache.pekko.remote.UniqueAddress;
import org.apache.pekko.remote.artery.QuarantinedEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts {@link PartitionJudge}: gives it the failure detector's results and the cluster's members,
 * and publishes its verdict. If the mesh manages the cluster, this actor also removes the members
 * that the majority can no longer reach. Otherwise, the application's downing provider does that.
 */
public final class PartitionActor extends AbstractBehavior<PartitionActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionActor.class);

  public static final String NAME = "partition";

  /**
   * How often the judge runs while a pending time-out may change the verdict. Much shorter than the
   * judge's time-outs.
   */
  private static final Duration JUDGE_EVERY = Duration.ofMillis(PartitionJudge.INTERVAL_MILLIS);

  /**
   * How often the judge runs while no time-out is pending. An update triggers a judgement at once.
   */
  private static final Duration JUDGE_SETTLED_EVERY = Duration.ofSeconds(3);

  /** The messages of this actor. */
  public sealed interface Command {}

  private record Updated(PeerUpdate update) implements Command {}

  private enum Judge implements Command {
    INSTANCE
  }

  private final TimerScheduler<Command> timers;
  private final PeerContext peer;
  private final Cluster cluster;
  private final ClusterMembership members;
  private final Consumer<Verdict> onVerdict;
  private final PartitionJudge judge;
  private HealthReport healthReport = HealthReport.NONE;
  private Set<PeerId> registry = Set.of();
  private PartitionJudged published = PartitionJudged.NOT_JUDGED;
  private boolean settled;

  /**
   * The most recently removed members. The cluster takes a moment to remove them, and this set
   * prevents duplicate events in the meantime.
   */
  private Set<PeerId> removed = Set.of();

  /**
   * Creates the actor.
   *
   * @param onVerdict called with each new verdict, by the actor's thread
   */
  public static Behavior<Command> create(PeerContext peer, Consumer<Verdict> onVerdict) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new PartitionActor(context, timers, peer, onVerdict)));
  }

  private PartitionActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      PeerContext peer,
      Consumer<Verdict> onVerdict) {
    super(context);
    this.timers = timers;
    this.peer = peer;
    this.cluster = Cluster.get(context.getSystem());
    this.onVerdict = onVerdict;
    this.judge =
        new PartitionJudge(
            peer.id(),
            peer.settings().readOnlyAfter().toMillis(),
            peer.settings().heartbeat().agreement().toMillis(),
            peer.settings().heartbeat().removalDelay().toMillis());
    this.members = new ClusterMembership(context.getSystem(), peer, judge::reachable);
    ActorRef<ClusterEvent.ClusterDomainEvent> changes =
        context.messageAdapter(ClusterEvent.ClusterDomainEvent.class, event -> Judge.INSTANCE);
    // Subscribe first, so that the registry arrives before the first judgement, even on restart.
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(DirectoryChanged.class, HealthChanged.class));
    cluster.subscriptions().tell(Subscribe.create(changes, ClusterEvent.ClusterDomainEvent.class));
    timers.startTimerWithFixedDelay(Judge.INSTANCE, Duration.ZERO, JUDGE_EVERY);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Updated.class, this::onUpdated)
        .onMessageEquals(Judge.INSTANCE, this::onJudge)
        .build();
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof DirectoryChanged it) {
      registry = it.directory().peers().keySet();
    } else if (updated.update() instanceof HealthChanged it) {
      healthReport = it.report();
    }
    return registry.isEmpty() ? this : onJudge();
  }

  private Behavior<Command> onJudge() {
    List<PartitionJudge.Effect> effects =
        judge.handle(
            new PartitionJudge.Input(
                monotonicMillis(),
                registry,
                new PartitionJudge.Connectivity(
                    healthReport.present(),
                    healthReport.unheard(),
                    healthReport.grades(),
                    healthReport.writable(),
                    healthReport.inTouch()),
                members.clusterMembers()));
    PartitionJudged judged = new PartitionJudged(judge.verdict(), judge.side(), judge.reachable());
    if (!judged.equals(published)) {
      published = judged;
      peer.updates().publish(judged);
    }
    if (effects.stream().noneMatch(PartitionJudge.Effect.RemoveMembers.class::isInstance)) {
      removed = Set.of(); // a later loss of the same peers is a new event
    }
    for (PartitionJudge.Effect effect : effects) {
      if (effect instanceof PartitionJudge.Effect.VerdictChanged it) {
        onVerdict.accept(it.verdict());
      } else if (effect instanceof PartitionJudge.Effect.RemoveMembers it) {
        if (peer.settings().manageCluster()) {
          remove(it.members());
        }
      } else {
        throw new IllegalStateException("no rule for " + effect);
      }
    }
    if (settled != judge.isSettled()) {
      settled = judge.isSettled();
      timers.startTimerWithFixedDelay(Judge.INSTANCE, settled ? JUDGE_SETTLED_EVERY : JUDGE_EVERY);
    }
    return this;
  }

  private void remove(Set<PeerId> lost) {
    if (!lost.equals(removed)) {
      LOG.info("Removing {} from the cluster: this side has the majority", lost);
      peer.record(new MeshEvent.PeersRemoved(lost));
      removed = lost;
      members.named(lost).forEach(this::markUnreachable);
    }
    members.named(lost).forEach(member -> cluster.manager().tell(Down.apply(member.address())));
  }

  /**
   * Pekko removes a downed member only once it is unreachable, and its own failure detector is
   * slow. Until then, a peer that has restarted at the same address could not join.
   */
  private void markUnreachable(Member member) {
    UniqueAddress node = new UniqueAddress(member.address(), member.uniqueAddress().longUid());
    getContext().getSystem().classicSystem().eventStream().publish(new QuarantinedEvent(node));
  }
}
