package dev.mesh.peer.protocols;

import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.FactsChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.NeighboursChanged;
import dev.mesh.peer.state.PeerUpdate.ReputationsChanged;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.gossip.HashTree;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.heartbeat.FailureDetector.Health;
import dev.mesh.protocols.overlay.Candidate;
import dev.mesh.protocols.overlay.Overlay;
import dev.mesh.protocols.overlay.Overlay.Effect;
import dev.mesh.protocols.overlay.Overlay.Input;
import dev.mesh.protocols.overlay.OverlayMessage;
import dev.mesh.protocols.overlay.OverlaySettings;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts {@link Overlay}: gives it the registered peers as candidates, removes the peers that have
 * failed, left or restarted, wakes it when the failure detector has news, and publishes the
 * neighbours.
 */
public final class OverlayActor extends AbstractBehavior<OverlayActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(OverlayActor.class);

  /** The time between two rounds, which is the same at all peers. */
  public static final Duration ROUND = Duration.ofSeconds(9);

  /** The messages of this actor. */
  public sealed interface Command {}

  /** A message from another peer's overlay. */
  sealed interface FromPeer extends Command, WireMessage {
    OverlayMessage message();
  }

  record Linked(OverlayMessage.Link message) implements FromPeer {}

  record Rested(OverlayMessage.Rest message) implements FromPeer {}

  record Unlinked(OverlayMessage.Unlink message) implements FromPeer {}

  record Exchanged(OverlayMessage.Shuffle message) implements FromPeer {}

  /**
   * An operator's request to look for neighbours now. It comes by the actor system's event stream.
   */
  public record Search() implements Command {}

  private record Updated(PeerUpdate update) implements Command {}

  private enum Round implements Command {
    INSTANCE
  }

  private final PeerContext peer;
  private final Overlay overlay;
  private final MisbehaviourLog misbehaviour;
  private Directory directory = Directory.EMPTY;
  private Map<PeerId, Long> failedIncarnations = Map.of();

  /** The registered peers that run and are not suspected: now, and at the last search. */
  private Set<PeerId> up = Set.of();

  private Set<PeerId> upAtSearch = Set.of();
  private HashTree<PeerFacts> facts = HashTree.empty();
  private Set<PeerId> distrusted = Set.of();
  private List<PeerId> published = List.of();

  /**
   * Creates the actor.
   *
   * @param round the time between two rounds: {@link #ROUND}, or less in a test
   */
  public static Behavior<Command> create(
      PeerContext peer, ReputationRecorder recorder, Duration round) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new OverlayActor(context, timers, peer, recorder, round)));
  }

  private OverlayActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      PeerContext peer,
      ReputationRecorder recorder,
      Duration round) {
    super(context);
    this.peer = peer;
    this.misbehaviour = new MisbehaviourLog(peer, recorder);
    SplittableRandom random = new SplittableRandom();
    this.overlay =
        new Overlay(
            new Candidate(peer.id(), peer.incarnation(), peer.address(), peer.settings().zone()),
            OverlaySettings.DEFAULT,
            bound -> random.nextInt(bound));
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(
                DirectoryChanged.class,
                HealthChanged.class,
                FactsChanged.class,
                ReputationsChanged.class));
    context
        .getSystem()
        .eventStream()
        .tell(new EventStream.Subscribe<>(Search.class, context.getSelf().narrow()));
    context.getSelf().tell(Round.INSTANCE); // queued behind the updates from subscribe()
    timers.startTimerWithFixedDelay(Round.INSTANCE, round);
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(FromPeer.class, it -> handle(new Input.Received(it.message())))
        .onMessage(Updated.class, this::onUpdated)
        .onMessage(Round.class, round -> onRound())
        .onMessage(Search.class, search -> onSearch())
        .build();
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof DirectoryChanged it) {
      directory = it.directory();
    } else if (updated.update() instanceof HealthChanged it) {
      failedIncarnations = it.report().failedIncarnations();
      up = new HashSet<>(it.report().present());
      up.removeIf(id -> it.report().health().getOrDefault(id, Health.UP) != Health.UP);
    } else if (updated.update() instanceof FactsChanged it) {
      facts = it.facts();
    } else if (updated.update() instanceof ReputationsChanged it) {
      distrusted = it.distrusted();
    }
    return this;
  }

  private Behavior<Command> onRound() {
    handle(new Input.MayRest(directory.levels().has(Behaviour.RESTING_OVERLAY)));
    handle(new Input.Distrusted(distrusted));
    failedIncarnations.forEach((id, number) -> handle(new Input.PeerGone(id, number)));
    for (PeerId neighbour : overlay.neighbours()) {
      // A neighbour's earlier incarnations are gone, and so is its latest if it has left the mesh.
      boolean hasLeft = !directory.peers().containsKey(neighbour);
      peer.refs()
          .incarnation(neighbour)
          .ifPresent(
              latest -> handle(new Input.PeerGone(neighbour, hasLeft ? latest : latest - 1)));
    }
    if (!up.equals(upAtSearch)) {
      onSearch();
    }
    handle(new Input.PeersKnown(candidates()));
    return handle(new Input.Round());
  }

  private Behavior<Command> onSearch() {
    upAtSearch = up;
    return handle(
        new Input.Search(candidates().stream().filter(it -> up.contains(it.peer())).toList()));
  }

  /** Returns the registered peers whose address and zone are known. */
  private List<Candidate> candidates() {
    Map<PeerId, String> zones = new HashMap<>(directory.ringZones());
    facts.forEach(of -> zones.replace(of.peer(), of.zone()));
    return peer.refs().contacts().stream()
        .filter(contact -> zones.containsKey(contact.peer()))
        .map(contact -> candidate(contact, zones.get(contact.peer())))
        .toList();
  }

  private static Candidate candidate(Contact contact, String zone) {
    return new Candidate(contact.peer(), contact.incarnation(), contact.address(), zone);
  }

  private Behavior<Command> handle(Input input) {
    for (Effect effect : overlay.handle(input)) {
      switch (effect) {
        case Effect.Send it -> {
          Candidate to = it.to();
          ActorRef<FromPeer> there =
              peer.refs()
                  .at(new Contact(to.peer(), to.incarnation(), to.address()), PeerActor.OVERLAY);
          there.tell(wireForm(it.message()));
        }
        case Effect.Connected it -> LOG.debug("{} is a neighbour", it.neighbour());
        case Effect.Disconnected it -> LOG.debug("{} is no longer a neighbour", it.neighbour());
        case Effect.MessageRefused it -> misbehaviour.report(it.from(), "overlay", it.why());
      }
    }
    if (!overlay.neighbours().equals(published)) {
      published = List.copyOf(overlay.neighbours());
      peer.updates().publish(new NeighboursChanged(published));
    }
    return this;
  }

  static FromPeer wireForm(OverlayMessage message) {
    return switch (message) {
      case OverlayMessage.Link it -> new Linked(it);
      case OverlayMessage.Rest it -> new Rested(it);
      case OverlayMessage.Unlink it -> new Unlinked(it);
      case OverlayMessage.Shuffle it -> new Exchanged(it);
    };
  }
}
