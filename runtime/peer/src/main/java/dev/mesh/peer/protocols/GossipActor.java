package dev.mesh.peer.protocols;

import dev.mesh.clock.MeshClock;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.FactsChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.NeighboursChanged;
import dev.mesh.peer.state.PeerUpdate.ReputationsChanged;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.gossip.Gossip;
import dev.mesh.protocols.gossip.Gossip.Effect;
import dev.mesh.protocols.gossip.Gossip.Input;
import dev.mesh.protocols.gossip.GossipSettings;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.Load;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.aggregation.Aggregation;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts {@link Gossip} and {@link Aggregation}: publishes this peer's facts in each round, gives
 * gossip the overlay's neighbours, and passes entries and aggregates to the application through
 * {@link GossipHub}. After a restart the actor continues with the state that it published before.
 */
public final class GossipActor extends AbstractBehavior<GossipActor.Command> {
  /** The messages of this actor. */
  public sealed interface Command permits GossipWire, Write, Updated, Round {}

  /** A write of the application; an empty value deletes the entry. */
  record Write(String key, Optional<Bytes> value, ActorRef<Written> replyTo) implements Command {}

  /** The answer to {@link Write}, with the reason if the write was refused. */
  record Written(Optional<String> refusal) {}

  private record Updated(PeerUpdate update) implements Command {}

  private enum Round implements Command {
    INSTANCE
  }

  private final PeerContext peer;
  private final GossipHub hub;
  private final MeshClock clock;
  private final Supplier<PeerFacts> ownFacts;
  private final Gossip gossip;
  private final Aggregation aggregation;
  private final MisbehaviourLog misbehaviour;
  private Set<PeerId> registry = Set.of();
  private Set<PeerId> present = Set.of();
  private Set<PeerId> failed = Set.of();
  private Set<PeerId> distrusted = Set.of();
  private HashTree<PeerFacts> published;

  /**
   * Creates the actor.
   *
   * @param ownFacts returns this peer's current facts; called in each round
   */
  public static Behavior<Command> create(
      PeerContext peer, GossipHub hub, Supplier<PeerFacts> ownFacts, ReputationRecorder recorder) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(
            timers -> new GossipActor(context, timers, peer, hub, ownFacts, recorder)));
  }

  private GossipActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      PeerContext peer,
      GossipHub hub,
      Supplier<PeerFacts> ownFacts,
      ReputationRecorder recorder) {
    super(context);
    this.peer = peer;
    this.hub = hub;
    this.clock = MeshClock.get(context.getSystem());
    this.ownFacts = ownFacts;
    this.published = peer.state().factsTree();
    SplittableRandom random = new SplittableRandom();
    RandomSource randomSource = random::nextInt;
    this.gossip =
        new Gossip(
            peer.id(),
            peer.incarnation(),
            GossipSettings.DEFAULT,
            randomSource,
            published,
            hub.entries());
    this.aggregation = new Aggregation(peer.id(), randomSource);
    this.misbehaviour = new MisbehaviourLog(peer, recorder);
    hub.attach(context.getSelf(), context.getSystem());
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(
                DirectoryChanged.class,
                HealthChanged.class,
                NeighboursChanged.class,
                ReputationsChanged.class));
    context.getSelf().tell(Round.INSTANCE); // queued behind the updates from subscribe()
    timers.startTimerWithFixedDelay(Round.INSTANCE, peer.settings().gossipInterval());
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(GossipWire.OfState.class, this::onState)
        .onMessage(GossipWire.OfAggregates.class, this::onAggregates)
        .onMessage(Write.class, this::onWrite)
        .onMessage(Updated.class, this::onUpdated)
        .onMessage(Round.class, round -> onRound())
        .build();
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof DirectoryChanged it) {
      registry = it.directory().peers().keySet();
    } else if (updated.update() instanceof HealthChanged it) {
      present = it.report().present();
      failed =
          it.report().health().entrySet().stream()
              .filter(entry -> entry.getValue() == Health.FAILED)
              .map(Map.Entry::getKey)
              .collect(Collectors.toSet());
    } else if (updated.update() instanceof NeighboursChanged it) {
      handle(new Input.Neighbours(it.neighbours()));
    } else if (updated.update() instanceof ReputationsChanged it) {
      distrusted = it.distrusted();
    }
    return this;
  }

  private Behavior<Command> onRound() {
    peer.refs().contacts().forEach(known -> handle(new Input.PeerKnown(known.peer())));
    handle(new Input.Registered(registry));
    handle(new Input.Unreachable(failed));
    handle(new Input.Distrusted(distrusted));
    PeerFacts facts = ownFacts.get();
    handle(new Input.Publish(facts));
    handle(new Input.Round(clock.millis()));
    handle(
        new Aggregation.Input.Round(
            gossip.samplePeers(1).stream().findFirst(),
            new Aggregation.Sample(values(facts.load()), gossip.hasLowestId(), otherLivePeers())));
    hub.updateAggregates(aggregation.results());
    return this;
  }

  /** A change of this number starts a new epoch, which leaves out the values of dead peers. */
  private int otherLivePeers() {
    return present.isEmpty() ? gossip.otherPeerCount() : present.size() - 1;
  }

  private Behavior<Command> onState(GossipWire.OfState it) {
    handle(new Input.Received(clock.millis(), it.message()));
    return this;
  }

  private Behavior<Command> onAggregates(GossipWire.OfAggregates it) {
    AggregationMessage message = it.message();
    message.fault().ifPresent(why -> misbehaviour.report(message.from(), "aggregation", why));
    handle(new Aggregation.Input.Received(message));
    return this;
  }

  private Map<String, Double> values(Load load) {
    Map<String, Double> values = hub.contributions();
    if (load.slots() > 0) {
      values.put(GossipHub.LOAD, (double) (load.running() + load.queued()) / load.slots());
    }
    return values;
  }

  private Behavior<Command> onWrite(Write write) {
    Optional<String> refusal = handle(new Input.Write(clock.millis(), write.key(), write.value()));
    write.replyTo().tell(new Written(refusal));
    return this;
  }

  /** Passes an input to the gossip core. Returns the reason if the core refuses the input. */
  private Optional<String> handle(Input input) {
    Optional<String> refusal = Optional.empty();
    List<Effect> effects = gossip.handle(input);
    if (gossip.peers() != published) {
      published = gossip.peers();
      peer.updates().publish(new FactsChanged(published));
    }
    hub.updateEntries(gossip.entries());
    for (Effect effect : effects) {
      if (effect instanceof Effect.Send it) {
        send(it.to(), GossipWire.of(it.message()));
      } else if (effect instanceof Effect.EntryUpdated it) {
        hub.onChanged(it.entry());
      } else if (effect instanceof Effect.WriteRefused it) {
        refusal = Optional.of(it.why());
      } else if (effect instanceof Effect.MessageRefused it) {
        misbehaviour.report(it.from(), "gossip", it.why());
      } else if (!(effect instanceof Effect.FactsUpdated)) {
        throw new IllegalStateException("no rule for " + effect);
      }
    }
    return refusal;
  }

  private void handle(Aggregation.Input input) {
    for (Aggregation.Send it : aggregation.handle(input)) {
      send(it.to(), GossipWire.of(it.message()));
    }
  }

  private void send(PeerId to, GossipWire message) {
    peer.refs().<GossipWire>at(to, PeerActor.GOSSIP).ifPresent(there -> there.tell(message));
  }
}
