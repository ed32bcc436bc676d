package dev.mesh.peer.protocols;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.events.MeshEvent;
import dev.mesh.peer.join.Adoption;
import dev.mesh.peer.join.JoinActor;
import dev.mesh.peer.join.JoinCheck;
import dev.mesh.peer.join.JoinTerms;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.PartitionJudged;
import dev.mesh.peer.state.PeerUpdate.PeersStopping;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Bootstrap;
import dev.mesh.protocols.discovery.ClusterView;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.Discovery;
import dev.mesh.protocols.discovery.DiscoverySettings;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.discovery.Refusal;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.cluster.typed.Subscribe;
import org.apache.pekko.remote.artery.QuarantinedEvent;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts {@link Bootstrap} and {@link Discovery}: greets contacts, founds or joins the mesh, and
 * enters Pekko's cluster if the mesh manages the cluster.
 *
 * <p>This peer's promise to join a set of founders is written to disk before it is sent to another
 * peer. This actor waits for the disk, so it needs a dispatcher that may block.
 */
public final class DiscoveryActor extends AbstractBehavior<DiscoveryActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(DiscoveryActor.class);

  /** The messages of this actor. */
  public sealed interface Command {}

  /**
   * A hello from another peer, possibly of another mesh.
   *
   * @param terms empty from a release that sends none
   */
  public record Greeting(Hello hello, Optional<JoinTerms> terms)
      implements Command, WireMessage.ToAnyMesh {
    public Greeting {
      terms = Objects.requireNonNullElse(terms, Optional.empty());
    }

    public Greeting(Hello hello) {
      this(hello, Optional.empty());
    }
  }

  private record Introduced(JoinActor.Introduction introduction) implements Command {}

  /** Another peer is about to stop; its next incarnation is not affected. */
  public record PeerStops(PeerId peer, long incarnation) implements Command, WireMessage {}

  private record Updated(PeerUpdate update) implements Command {}

  private record Quarantined(String by) implements Command {}

  private record HasQuarantined(String other) implements Command {}

  enum Event implements Command {
    TICK,
    CLUSTER_CHANGED
  }

  /** A report of this actor to the guardian. */
  public sealed interface Report {
    /** This peer belongs to a mesh. */
    record Founded(FoundedMesh mesh) implements Report {}

    /** The status text has changed. The text says what discovery is waiting for. */
    record Waiting(String status) implements Report {}

    /** This actor system can never be a member of the mesh again; a new one can. */
    record SystemObsolete(String why) implements Report {}

    /** This peer cannot join, and waiting cannot help. */
    record CannotJoin(String why) implements Report {}

    /** The mesh has removed this peer for good. */
    record Forgotten(String why) implements Report {}
  }

  /**
   * The dependencies of this actor.
   *
   * @param seeds host:port of the first contacts
   */
  public record Environment(
      PeerContext peer,
      PeerMetadata metadata,
      List<String> seeds,
      ActorRef<Report> guardian,
      ReputationRecorder recorder,
      JoinCheck check) {}

  private final TimerScheduler<Command> timers;
  private final Environment environment;
  private final PeerContext peer;
  private final PeerMetadata metadata;
  private final JoinCheck check;
  private final Adoption adoption;
  private final Cluster cluster;
  private final ClusterMembership members;
  private final DiscoverySettings settings;
  private final Bootstrap bootstrap;
  private final Discovery discovery;
  private final Map<PeerId, Long> stopping = new HashMap<>();
  private Set<PeerId> registry = Set.of();
  private PartitionJudged partition = PartitionJudged.NOT_JUDGED;
  private String status = "";
  private boolean quiet;
  private boolean hasGivenUp;

  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new DiscoveryActor(context, timers, environment)));
  }

  private DiscoveryActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Environment environment) {
    super(context);
    this.timers = timers;
    this.environment = environment;
    this.peer = environment.peer();
    this.metadata = environment.metadata();
    this.check = environment.check();
    this.adoption = new Adoption(check, metadata.store());
    this.cluster = Cluster.get(context.getSystem());
    this.members = new ClusterMembership(context.getSystem(), peer, () -> partition.reachable());
    long contactTimeoutMillis = peer.settings().discovery().contactTimeout().toMillis();
    this.settings =
        new DiscoverySettings(
            peer.settings().discovery().meshName(),
            environment.seeds(),
            check.joinsByDiscovery() ? List.of() : members.allAddresses(),
            contactTimeoutMillis,
            check.joinsByDiscovery() && !peer.settings().manageCluster());
    this.bootstrap =
        new Bootstrap(
            peer.id(),
            peer.settings().discovery().expect(),
            contactTimeoutMillis,
            metadata.promise(),
            metadata.mesh());
    SplittableRandom random = new SplittableRandom();
    Contact self = new Contact(peer.id(), peer.incarnation(), peer.address());
    List<Contact> contacts = metadata.contacts();
    contacts.forEach(peer.refs()::learn);
    peer.refs().learn(self);
    this.discovery =
        new Discovery(
            self, settings, bound -> random.nextInt(bound), bootstrap.announcement(), contacts);
    subscribe();
    timers.startTimerWithFixedDelay(Event.TICK, settings.tick(false));
    execute(bootstrap.start(monotonicMillis()));
  }

  private void subscribe() {
    ActorContext<Command> context = getContext();
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(DirectoryChanged.class, PartitionJudged.class));
    ActorRef<ClusterEvent.ClusterDomainEvent> changes =
        context.messageAdapter(
            ClusterEvent.ClusterDomainEvent.class, event -> Event.CLUSTER_CHANGED);
    cluster.subscriptions().tell(Subscribe.create(changes, ClusterEvent.ClusterDomainEvent.class));
    subscribe(
        ThisActorSystemQuarantinedEvent.class,
        it -> new Quarantined(ClusterMembership.hostPort(it.remoteAddress().address())));
    if (check.joinsByDiscovery()) {
      subscribe(
          QuarantinedEvent.class,
          it -> new HasQuarantined(ClusterMembership.hostPort(it.uniqueAddress().address())));
    }
    subscribe(JoinActor.Introduction.class, Introduced::new);
  }

  private <E> void subscribe(Class<E> type, Function<E, Command> adapt) {
    ActorRef<E> adapter = getContext().messageAdapter(type, adapt::apply);
    getContext().getSystem().eventStream().tell(new EventStream.Subscribe<>(type, adapter));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Command.class, message -> hasGivenUp, message -> this)
        .onMessage(Greeting.class, this::onGreeting)
        .onMessage(Introduced.class, this::onIntroduced)
        .onMessage(Quarantined.class, it -> handle(new Discovery.Input.QuarantinedBy(it.by())))
        .onMessage(
            HasQuarantined.class, it -> handle(new Discovery.Input.HasQuarantined(it.other())))
        .onMessage(PeerStops.class, this::onPeerStops)
        .onMessage(Updated.class, this::onUpdated)
        .onMessageEquals(Event.TICK, this::onTick)
        .onMessageEquals(Event.CLUSTER_CHANGED, this::onClusterChanged)
        .build();
  }

  private Behavior<Command> onGreeting(Greeting greeting) {
    Hello hello = greeting.hello();
    Optional<JoinTerms> terms =
        greeting.terms().filter(it -> hello.meshName().equals(settings.meshName()));
    if (terms.isPresent() && refuses(terms.get(), hello.sender().address(), hello.wantsAnswer())) {
      return this;
    }
    terms.flatMap(adoption::follow).ifPresent(why -> giveUp(new Report.CannotJoin(why)));
    return handle(new Discovery.Input.HelloReceived(monotonicMillis(), hello));
  }

  private Behavior<Command> onIntroduced(Introduced introduced) {
    JoinActor.Introduction answer = introduced.introduction();
    List<String> peers = new ArrayList<>(settings.seeds());
    discovery.contacts().forEach(contact -> peers.add(contact.address()));
    if (!answer.isFromOtherOf(peers)) {
      refuses(answer.terms(), answer.calledAs(), false);
    }
    return this;
  }

  /**
   * Returns whether another peer's terms keep this peer out of its cluster, and tells discovery if
   * so. A member compares nothing, because Pekko has already let it in.
   */
  private boolean refuses(JoinTerms theirs, String calledAs, boolean wantsAnswer) {
    if (!check.joinsByDiscovery() || members.view().standing() != ClusterView.Standing.OUTSIDE) {
      return false;
    }
    Optional<Refusal> refusal = check.findRefusal(theirs, calledAs);
    refusal.ifPresent(it -> {
      adoption.onRefused(it, theirs);
      handle(new Discovery.Input.Refused(monotonicMillis(), it, wantsAnswer));
    });
    return refusal.isPresent();
  }

  /** Makes the last report. Afterwards, this actor neither greets nor answers. */
  private void giveUp(Report report) {
    hasGivenUp = true;
    report(report);
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof DirectoryChanged it) {
      registry = it.directory().peers().keySet();
      handle(new Discovery.Input.RegistryChanged(registry));
      handle(new Discovery.Input.FoundedAt(it.directory().levels().origin()));
    } else if (updated.update() instanceof PartitionJudged it) {
      partition = it;
      handle(new Discovery.Input.PartitionJudged(monotonicMillis(), it.verdict(), it.side()));
    }
    return this;
  }

  private Behavior<Command> onTick() {
    execute(bootstrap.handle(new Bootstrap.Input.Tick(monotonicMillis())));
    onClusterChanged();
    return handle(new Discovery.Input.Tick(monotonicMillis()));
  }

  /**
   * Notes that another registered peer is about to stop. Ignores the message unless it is about the
   * latest known run of that peer.
   */
  private Behavior<Command> onPeerStops(PeerStops stops) {
    PeerId id = stops.peer();
    boolean isPresentRun = peer.refs().incarnation(id).equals(OptionalLong.of(stops.incarnation()));
    if (isPresentRun && registry.contains(id) && !id.equals(peer.id())) {
      stopping.put(id, stops.incarnation());
      peer.updates().publish(new PeersStopping(stopping));
    }
    return this;
  }

  private Behavior<Command> onClusterChanged() {
    ClusterView view = members.view();
    if (members.isExiting()) {
      handle(new Discovery.Input.Exiting());
    }
    if (!peer.settings().manageCluster() && wasRemoved(view)) {
      report(new Report.SystemObsolete("its cluster has removed this peer"));
    }
    return handle(new Discovery.Input.ClusterChanged(monotonicMillis(), view));
  }

  /**
   * Returns whether the cluster has removed this peer. A peer also leaves the cluster when the
   * application ends the actor system; that case does not count as a removal.
   */
  private boolean wasRemoved(ClusterView view) {
    return view.standing() == ClusterView.Standing.REMOVED && orderlyStop().isEmpty();
  }

  /** Returns why the actor system ends; empty if it goes on, or if the cluster has downed it. */
  private Optional<CoordinatedShutdown.Reason> orderlyStop() {
    return CoordinatedShutdown.get(getContext().getSystem())
        .getShutdownReason()
        .filter(reason -> !reason.equals(CoordinatedShutdown.clusterDowningReason()));
  }

  /** Asks for a new actor system, unless the application itself ends this one. */
  private void restartSystem(String why) {
    if (orderlyStop().stream().allMatch(CoordinatedShutdown.clusterLeavingReason()::equals)) {
      report(new Report.SystemObsolete(why));
    }
  }

  private void report(Report report) {
    environment.guardian().tell(report);
  }

  private Behavior<Command> handle(Discovery.Input input) {
    discovery.handle(input).forEach(this::execute);
    boolean founded = bootstrap.announcement().mesh().isPresent();
    String latest =
        discovery.otherReleases().orElse(founded ? discovery.status() : bootstrap.status())
            + discovery.obstacles();
    if (!latest.equals(status)) {
      status = latest;
      report(new Report.Waiting(status));
    }
    if (quiet != discovery.isQuiet()) {
      quiet = discovery.isQuiet();
      timers.startTimerWithFixedDelay(Event.TICK, settings.tick(quiet));
    }
    return this;
  }

  private void execute(Discovery.Effect effect) {
    if (effect instanceof Discovery.Effect.SendHello it) {
      peer.refs().greet(it.address(), new Greeting(it.hello(), Optional.of(check.ownTerms())));
    } else if (effect instanceof Discovery.Effect.DeliverAnnouncement it) {
      execute(
          bootstrap.handle(
              new Bootstrap.Input.AnnouncementReceived(monotonicMillis(), it.announcement())));
    } else if (effect instanceof Discovery.Effect.ContactLearned it) {
      peer.refs().learn(it.contact());
      metadata.save(discovery.contacts());
    } else if (effect instanceof Discovery.Effect.ContactDropped it) {
      peer.refs().forget(it.contact().peer());
      metadata.save(discovery.contacts());
    } else if (effect instanceof Discovery.Effect.PeerRefused it) {
      peer.record(new MeshEvent.PeerRefused(it.message()));
      environment.recorder().record(it.peer(), ReputationEvent.REFUSED_MESSAGE, 1);
      LOG.warn("{}", it.message());
    } else if (effect instanceof Discovery.Effect.FollowGeneration it) {
      metadata.save(it.mesh());
      report(new Report.SystemObsolete("its mesh goes on without " + it.mesh().forgotten()));
    } else if (effect instanceof Discovery.Effect.ForgottenByMesh it) {
      report(new Report.Forgotten(it.why()));
    } else if (effect instanceof Discovery.Effect.RestartSystem it) {
      restartSystem(it.why());
    } else if (effect instanceof Discovery.Effect.GiveUp it) {
      giveUp(
          adoption
              .adopt(it.refusal())
              .<Report>map(Report.SystemObsolete::new)
              .orElseGet(() -> new Report.CannotJoin(it.refusal().why())));
    } else if (check.joinsByDiscovery()) {
      enterCluster(effect);
    }
  }

  /** Forms or joins Pekko's cluster. Not called if an application does so. */
  private void enterCluster(Discovery.Effect effect) {
    if (effect instanceof Discovery.Effect.FormCluster) {
      cluster.manager().tell(Join.create(cluster.selfMember().address()));
    } else if (effect instanceof Discovery.Effect.JoinCluster it) {
      cluster.manager().tell(new JoinSeedNodes(seedNodes(it.addresses())));
    } else {
      throw new IllegalStateException("no rule for " + effect);
    }
  }

  private List<Address> seedNodes(List<String> addresses) {
    return addresses.stream()
        .map(address -> ClusterMembership.address(getContext().getSystem().name(), address))
        .toList();
  }

  private void execute(List<Bootstrap.Effect> effects) {
    List<Bootstrap.Effect> following = new ArrayList<>();
    for (Bootstrap.Effect effect : effects) {
      switch (effect) {
        case Bootstrap.Effect.StorePromise it -> {
          metadata.save(it.promise());
          following.addAll(bootstrap.handle(new Bootstrap.Input.PromiseStored(it.promise())));
        }
        case Bootstrap.Effect.StoreMesh it -> {
          metadata.save(it.mesh());
          following.addAll(bootstrap.handle(new Bootstrap.Input.MeshStored(it.mesh())));
        }
        case Bootstrap.Effect.MeshJoined it -> {
          LOG.info("This peer belongs to mesh {}", it.mesh().id());
          report(new Report.Founded(it.mesh()));
        }
        case Bootstrap.Effect.Announce it ->
            handle(new Discovery.Input.AnnouncementChanged(monotonicMillis(), it.announcement()));
        case Bootstrap.Effect.Warn it -> LOG.warn("{}", it.message());
        case Bootstrap.Effect.Stuck it -> giveUp(new Report.CannotJoin(it.message()));
      }
    }
    if (!following.isEmpty()) {
      execute(following);
    }
  }
}
