package dev.mesh.peer.protocols;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.FactsChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.ReputationsChanged;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.protocols.reputation.Reputation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import dev.mesh.protocols.reputation.ReputationSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts {@link Reputation}: collects this peer's own observations and other peers' opinions from
 * gossip, and publishes the scores once in each heartbeat interval.
 */
public final class ReputationActor extends AbstractBehavior<ReputationActor.Command> {
  public static final String NAME = "reputation";

  /** The messages of this actor. */
  public sealed interface Command {}

  private record Saw(PeerId subject, ReputationEvent event, int times) implements Command {}

  private record Updated(PeerUpdate update) implements Command {}

  private enum Tick implements Command {
    INSTANCE
  }

  private final PeerContext peer;
  private final Reputation reputation;
  private HealthReport healthReport = HealthReport.NONE;
  private HashTree<PeerFacts> facts = HashTree.empty();

  public static Behavior<Command> create(PeerContext peer) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ReputationActor(context, timers, peer)));
  }

  /** Returns a recorder that sends its observations to {@code actor}. Thread-safe. */
  public static ReputationRecorder recorder(ActorRef<Command> actor) {
    return (subject, event, times) -> actor.tell(new Saw(subject, event, times));
  }

  private ReputationActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, PeerContext peer) {
    super(context);
    this.peer = peer;
    this.reputation = new Reputation(peer.id(), ReputationSettings.DEFAULT);
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(HealthChanged.class, FactsChanged.class));
    timers.startTimerWithFixedDelay(Tick.INSTANCE, peer.settings().heartbeat().interval());
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Saw.class, this::onSaw)
        .onMessage(Updated.class, this::onUpdated)
        .onMessage(Tick.class, tick -> onTick())
        .build();
  }

  private Behavior<Command> onSaw(Saw saw) {
    reputation.observe(monotonicMillis(), saw.subject(), saw.event(), saw.times());
    return this;
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof HealthChanged it) {
      healthReport = it.report();
    } else if (updated.update() instanceof FactsChanged it) {
      facts = it.facts();
    }
    return this;
  }

  private Behavior<Command> onTick() {
    countHeartbeats();
    readOpinions();
    Map<PeerId, Double> scores = reputation.scores(monotonicMillis());
    Set<PeerId> distrusted =
        scores.entrySet().stream()
            .filter(entry -> entry.getValue() < peer.settings().distrustBelow())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    peer.updates()
        .publish(
            new ReputationsChanged(scores, reputation.opinions(monotonicMillis()), distrusted));
    return this;
  }

  /** Raises the reputation of the peers that answer this peer's own pings. */
  private void countHeartbeats() {
    Duration timeout = peer.settings().heartbeat().timeout();
    for (PeerObservation seen : healthReport.observations()) {
      boolean answers = seen.silent().filter(it -> it.compareTo(timeout) < 0).isPresent();
      if (answers && seen.health() == Health.UP) {
        reputation.observe(monotonicMillis(), seen.peer(), ReputationEvent.HEARTBEAT_ANSWERED, 1);
      }
    }
  }

  private void readOpinions() {
    List<PeerId> reporters = new ArrayList<>();
    facts.forEach(of -> {
      reporters.add(of.peer());
      reputation.updateOpinions(of.peer(), of.opinions());
    });
    reputation.retainReporters(reporters);
  }
}
