package dev.mesh.peer;

import dev.mesh.backup.CheckpointActor;
import dev.mesh.groups.ReplicaManager;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.join.JoinActor;
import dev.mesh.peer.join.JoinCheck;
import dev.mesh.peer.operations.HandlerActor;
import dev.mesh.peer.operations.PeerHealthActor;
import dev.mesh.peer.operations.RoundTripActor;
import dev.mesh.peer.protocols.CloneCheckActor;
import dev.mesh.peer.protocols.DiscoveryActor;
import dev.mesh.peer.protocols.GossipActor;
import dev.mesh.peer.protocols.GossipHub;
import dev.mesh.peer.protocols.HeartbeatActor;
import dev.mesh.peer.protocols.OverlayActor;
import dev.mesh.peer.protocols.PartitionActor;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.protocols.ReputationActor;
import dev.mesh.peer.shards.Shards;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.LedgerStall;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.partition.Verdict;
import dev.mesh.protocols.reputation.ReputationRecorder;
import dev.mesh.security.PeerKeys;
import dev.mesh.task.RunningHandler;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Starts the actors of the protocols as children of the {@link PeerGuardian}. An actor that can
 * rebuild its state is restarted when it fails. Used by the guardian's thread.
 */
final class ProtocolActors {
  private static final Duration RESTART_MIN = Duration.ofMillis(500);
  private static final Duration RESTART_MAX = Duration.ofSeconds(10);

  private final ActorContext<?> guardian;
  private final PeerContext peer;
  private final ReputationRecorder recorder;
  private final JoinCheck joinCheck;

  /**
   * Starts the actor that keeps the reputations. The other actors report their observations to that
   * actor.
   */
  ProtocolActors(ActorContext<?> guardian, PeerContext peer) {
    this.guardian = guardian;
    this.peer = peer;
    boolean isEmbedded = guardian.getSystem().settings().setup().get(EventsSetup.class).isEmpty();
    this.joinCheck = new JoinCheck(guardian.getSystem(), isEmbedded);
    this.recorder =
        ReputationActor.recorder(
            guardian.spawn(restarting(ReputationActor.create(peer)), ReputationActor.NAME));
  }

  /** Supervises an actor that can rebuild its state. */
  static <T> Behavior<T> restarting(Behavior<T> behavior) {
    return Behaviors.supervise(behavior)
        .onFailure(SupervisorStrategy.restartWithBackoff(RESTART_MIN, RESTART_MAX, 0.2));
  }

  ReputationRecorder recorder() {
    return recorder;
  }

  /** Starts the actors that report on the health of this peer and of the others. */
  void startHealth(
      Store store,
      Shards shards,
      Supplier<List<LedgerStall>> stalls,
      HeartbeatActor.FailureListener onFailure) {
    Optional<PeerKeys> keys = PeerKeys.of(guardian.getSystem().settings().config());
    guardian.spawn(
        restarting(HeartbeatActor.create(peer, recorder, onFailure)),
        PeerActor.HEARTBEAT.path(),
        HeartbeatActor.dispatcher());
    guardian.spawn(
        restarting(RoundTripActor.create(peer)),
        PeerActor.ROUND_TRIPS.path(),
        HeartbeatActor.dispatcher());
    guardian.spawn(
        restarting(PeerHealthActor.create(peer.state(), store, keys, shards, stalls)),
        PeerActor.CONDITION.path(),
        ReplicaManager.dispatcher());
  }

  /** Starts the actors that serve operators. */
  void startOperations(Store store, Function<String, RunningHandler> handlerOfTask) {
    guardian.spawn(restarting(InspectionActor.create(peer)), PeerActor.INSPECTION.path());
    guardian.spawn(restarting(HandlerActor.create(handlerOfTask)), PeerActor.HANDLERS.path());
    guardian.spawn(
        restarting(CheckpointActor.create(peer.state(), store)),
        PeerActor.CHECKPOINTS.path(),
        DispatcherSelector.blocking());
  }

  /** Returns whether discovery, and not an application, brings this peer into the cluster. */
  boolean joinsByDiscovery() {
    return joinCheck.joinsByDiscovery();
  }

  /** Starts the actor that explains why an actor system cannot join. */
  void startJoinActor(Consumer<DiscoveryActor.Report> reports) {
    JoinActor.Environment environment =
        new JoinActor.Environment(
            joinCheck,
            peer.settings().discovery().contactTimeout(),
            status -> reports.accept(new DiscoveryActor.Report.Waiting(status)),
            why -> reports.accept(new DiscoveryActor.Report.CannotJoin(why)));
    guardian.spawn(restarting(JoinActor.create(environment)), PeerActor.JOIN.path());
  }

  /** Starts discovery. If its actor fails, the whole peer fails. */
  void startDiscovery(
      PeerMetadata metadata, List<String> seeds, ActorRef<DiscoveryActor.Report> reports) {
    guardian.watch(
        guardian.spawn(
            CloneCheckActor.create(
                new DiscoveryActor.Environment(
                    peer, metadata, seeds, reports, recorder, joinCheck)),
            PeerActor.DISCOVERY.path(),
            ReplicaManager.dispatcher()));
  }

  /**
   * Tells the discovery of all other peers that this peer stops.
   *
   * @param members the peers in the cluster; a new one may not be registered yet
   */
  void announceStop(Set<PeerId> members) {
    Set<PeerId> all = new HashSet<>(members);
    all.addAll(peer.state().registry());
    DiscoveryActor.PeerStops stops = new DiscoveryActor.PeerStops(peer.id(), peer.incarnation());
    for (PeerId other : all) {
      if (!other.equals(peer.id())) {
        peer.refs()
            .<DiscoveryActor.Command>at(other, PeerActor.DISCOVERY)
            .ifPresent(there -> there.tell(stops));
      }
    }
  }

  void startPartitionJudge(Consumer<Verdict> onVerdict) {
    guardian.spawn(restarting(PartitionActor.create(peer, onVerdict)), PartitionActor.NAME);
  }

  /**
   * Starts the overlay and gossip.
   *
   * @param ownFacts returns what this peer publishes about itself
   */
  void startGossip(ActorProxies proxies, GossipHub hub, Supplier<PeerFacts> ownFacts) {
    proxies
        .overlay()
        .forwardTo(
            guardian.spawn(
                restarting(OverlayActor.create(peer, recorder, OverlayActor.ROUND)),
                "neighbourhood"));
    proxies
        .gossip()
        .forwardTo(
            guardian.spawn(
                restarting(GossipActor.create(peer, hub, ownFacts, recorder)), "gossiper"));
  }
}
