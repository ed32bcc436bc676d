package dev.mesh.peer.protocols;

import dev.mesh.clock.MeshClock;
import dev.mesh.events.MeshEvent;
import dev.mesh.groups.link.LinkProbes;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.join.RemotingConnections;
import dev.mesh.peer.state.HealthReport;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdate.HealthChanged;
import dev.mesh.peer.state.PeerUpdate.PartitionJudged;
import dev.mesh.peer.state.PeerUpdate.PeersStopping;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.clock.ClockAgreement;
import dev.mesh.protocols.clock.ClockMessage;
import dev.mesh.protocols.clock.MeshTime;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.heartbeat.FailureDetector;
import dev.mesh.protocols.heartbeat.FailureDetector.Effect;
import dev.mesh.protocols.heartbeat.FailureDetector.Input;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.ObserverRings;
import dev.mesh.protocols.heartbeat.PeerObservation;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts {@link FailureDetector}: watches the registered peers, publishes the results, and reports
 * each peer that a quorum has confirmed failed. Also hosts {@link ClockAgreement}, and sets the
 * {@link MeshClock}. Runs on the {@link #dispatcher}.
 */
public final class HeartbeatActor extends AbstractBehavior<HeartbeatActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatActor.class);

  /** The messages of this actor. */
  public sealed interface Command permits HeartbeatWire, ClockWire, Updated, ProbeHeard, Tick {}

  private record Updated(PeerUpdate update) implements Command {}

  private record ProbeHeard(PeerId from) implements Command {}

  private enum Tick implements Command {
    INSTANCE
  }

  /** Receives the peers that a quorum has confirmed failed. */
  @FunctionalInterface
  public interface FailureListener {
    /** Called by the actor's thread, after the result was published. */
    void onFailed(PeerId peer, long incarnation);
  }

  /**
   * The dependencies of this actor.
   *
   * @param contacts returns every known peer, each with its latest incarnation
   * @param detectors returns the heartbeat actor of another peer; empty while that peer is unknown
   */
  record Environment(
      PeerContext peer,
      Supplier<Collection<Contact>> contacts,
      Function<PeerId, Optional<ActorRef<Command>>> detectors,
      ReputationRecorder recorder,
      FailureListener listener) {}

  private final Environment environment;
  private final PeerContext peer;
  private final HeartbeatSettings settings;
  private final FailureDetector detector;
  private final MisbehaviourLog misbehaviour;
  private final ClockAgreement clocks;
  private final MeshClock meshClock;
  private final LinkProbes probes;

  private Set<PeerId> registry = Set.of();
  private Map<PeerId, Long> stopping = Map.of();
  private Set<PeerId> watched = Set.of();
  private Set<PeerId> stopped = Set.of();
  private HealthReport published = HealthReport.NONE;
  private long publishedNanos = System.nanoTime();

  public static Behavior<Command> create(
      PeerContext peer, ReputationRecorder recorder, FailureListener listener) {
    return create(
        new Environment(
            peer,
            peer.refs()::contacts,
            other -> peer.refs().at(other, PeerActor.HEARTBEAT),
            recorder,
            listener));
  }

  static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new HeartbeatActor(context, timers, environment)));
  }

  /**
   * Returns a dispatcher with one thread for heartbeats alone. On a shared dispatcher a burst of
   * tasks or log entries would delay pings, and healthy peers would suspect each other.
   */
  public static DispatcherSelector dispatcher() {
    return DispatcherSelector.fromConfig("mesh.heartbeat.dispatcher");
  }

  private HeartbeatActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Environment environment) {
    super(context);
    this.environment = environment;
    this.peer = environment.peer();
    this.settings = peer.settings().heartbeat();
    this.detector = new FailureDetector(peer.id(), peer.incarnation(), settings);
    this.misbehaviour = new MisbehaviourLog(peer, environment.recorder());
    this.clocks = new ClockAgreement(peer.id(), settings.interval());
    this.meshClock = MeshClock.get(context.getSystem());
    this.probes = LinkProbes.get(context.getSystem());
    ActorRef<Command> self = context.getSelf();
    probes.setListener(from -> self.tell(new ProbeHeard(from)));
    peer.updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new),
            Set.of(DirectoryChanged.class, PeersStopping.class, PartitionJudged.class));
    timers.startTimerWithFixedDelay(Tick.INSTANCE, settings.tick());
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(HeartbeatWire.class, it -> onHeartbeat(it.message()))
        .onMessage(ClockWire.class, it -> onClockMessage(it.message()))
        .onMessage(Updated.class, this::onUpdated)
        .onMessage(ProbeHeard.class, this::onProbeHeard)
        .onMessage(Tick.class, tick -> onTick())
        .build();
  }

  private Behavior<Command> onUpdated(Updated updated) {
    if (updated.update() instanceof DirectoryChanged it) {
      registry = it.directory().peers().keySet();
      if (it.directory().levels().has(Behaviour.LINK_GRADES)) {
        handle(new Input.GradesAllowed(System.nanoTime()));
      }
      afterClockStep(clocks.updatePeers(registry, MeshClock.ownClocks()));
      if (registry.equals(Set.of(peer.id()))) {
        updateWatched(); // a lone peer is its own majority, and need not wait for the next tick
      }
    } else if (updated.update() instanceof PeersStopping it) {
      stopping = it.incarnations();
    } else if (updated.update() instanceof PartitionJudged it) {
      handle(new Input.VerdictChanged(System.nanoTime(), it.verdict().writable()));
    }
    return this;
  }

  private Behavior<Command> onHeartbeat(Heartbeat message) {
    afterClockStep(clocks.onHeard(message.from(), MeshClock.ownClocks()));
    handle(new Input.Received(System.nanoTime(), message));
    return this;
  }

  private Behavior<Command> onProbeHeard(ProbeHeard probe) {
    handle(new Input.ProbeHeard(System.nanoTime(), probe.from()));
    return this;
  }

  private Behavior<Command> onClockMessage(ClockMessage message) {
    afterClockStep(clocks.onMessage(message, MeshClock.ownClocks()));
    return this;
  }

  private void afterClockStep(List<ClockAgreement.Send> sends) {
    sends.forEach(it -> send(it.to(), ClockWire.of(it.message())));
    MeshTime before = meshClock.time();
    meshClock.update(clocks.time());
    logWrongClocks(before.wrongClocks().keySet(), meshClock.time());
  }

  private static void logWrongClocks(Set<PeerId> wrongBefore, MeshTime time) {
    if (!wrongBefore.containsAll(time.wrongClocks().keySet())) {
      Map<PeerId, Finding> news = time.warnings();
      news.keySet().removeAll(wrongBefore);
      news.values().forEach(it -> LOG.warn("{}: {}", it.what(), it.remedy()));
    }
  }

  private void send(PeerId to, Command message) {
    environment.detectors().apply(to).ifPresent(there -> there.tell(message));
  }

  private Behavior<Command> onTick() {
    updateWatched();
    afterClockStep(clocks.onTick(MeshClock.ownClocks()));
    handle(new Input.Tick(System.nanoTime()));
    if (System.nanoTime() - publishedNanos >= settings.interval().toNanos()) {
      publish(report()); // refreshes the durations in the published report
    }
    return this;
  }

  /**
   * Tells the detector which peers should answer: the registered ones, except those that have
   * announced their stop and have not started again since.
   */
  private void updateWatched() {
    Map<PeerId, Long> incarnations = new HashMap<>();
    Set<PeerId> expected = new TreeSet<>(registry);
    for (Contact contact : environment.contacts().get()) {
      if (contact.incarnation() <= stopping.getOrDefault(contact.peer(), Long.MIN_VALUE)) {
        expected.remove(contact.peer());
      } else if (expected.contains(contact.peer())) {
        incarnations.put(contact.peer(), contact.incarnation());
      }
    }
    expected.add(peer.id());
    Set<PeerId> absent = new TreeSet<>(registry);
    absent.removeAll(expected);
    if (!absent.equals(stopped)) {
      stopped = absent;
      handle(new Input.PeersStopped(System.nanoTime(), absent));
    }
    if (!expected.equals(watched)) {
      watched = expected;
      ObserverRings rings = ObserverRings.of(expected, HeartbeatSettings.OBSERVERS);
      handle(new Input.PeersChanged(System.nanoTime(), rings));
    }
    incarnations.forEach(
        (id, incarnation) -> handle(new Input.PeerKnown(System.nanoTime(), id, incarnation)));
  }

  private void handle(Input input) {
    List<Effect> effects = detector.handle(input);
    HealthReport report = report();
    boolean isNews =
        effects.stream()
            .anyMatch(effect -> !(effect instanceof Effect.Send || effect instanceof Effect.Probe));
    if (isNews || !report.hasSameResults(published)) {
      publish(report); // first, because failure listeners read the published report
    }
    effects.forEach(this::execute);
  }

  private HealthReport report() {
    long nowNanos = System.nanoTime();
    return new HealthReport(
        detector.health(),
        detector.observations(nowNanos),
        detector.livePeers(),
        detector.unheard(),
        detector.grades(),
        detector.writable(),
        detector.isInTouch(nowNanos));
  }

  private void publish(HealthReport report) {
    published = report;
    publishedNanos = System.nanoTime();
    peer.updates().publish(new HealthChanged(report));
  }

  /** Replaces the connections to a peer, unless they belong to an application's cluster. */
  private void reconnect(PeerId to) {
    if (peer.settings().manageCluster()) {
      peer.refs()
          .address(to)
          .ifPresent(at -> RemotingConnections.abort(getContext().getSystem().classicSystem(), at));
    }
  }

  private void execute(Effect effect) {
    switch (effect) {
      case Effect.Send it -> send(it.to(), HeartbeatWire.of(it.message()));
      case Effect.Probe it -> probes.send(it.to());
      case Effect.Reconnect it -> reconnect(it.to());
      case Effect.PeerSuspected it -> {
        LOG.info("{} suspects {} and asks others to confirm", it.by(), it.peer());
        peer.record(
            new MeshEvent.PeerSuspected(
                it.peer(),
                it.by(),
                published.observation(it.peer()).flatMap(PeerObservation::silent)));
      }
      case Effect.PeerFailed it -> {
        LOG.info("{} has failed, declared by {}", it.peer(), it.by());
        peer.record(new MeshEvent.PeerFailed(it.peer(), it.by(), it.confirmedBy()));
        environment.listener().onFailed(it.peer(), it.incarnation().life());
      }
      case Effect.PeerAlive it -> {
        LOG.debug("{} is alive", it.peer());
        peer.record(new MeshEvent.PeerAlive(it.peer()));
      }
      case Effect.SuspicionRefuted it -> {
        LOG.info("{} suspected this peer, which refutes it", it.by());
        peer.record(new MeshEvent.SuspicionRefuted(it.by()));
      }
      case Effect.FailureRefuted it -> {
        LOG.warn("{} declared this peer failed: it was frozen or cut off", it.by());
        peer.record(new MeshEvent.FailureRefuted(it.by()));
      }
      case Effect.FalseAccusation it -> {
        LOG.debug("{} has refuted a suspicion of {}", it.accused(), it.by());
        environment.recorder().record(it.by(), ReputationEvent.of(it), 1);
      }
      case Effect.MessageRefused it -> misbehaviour.report(it.from(), "heartbeat", it.why());
    }
  }
}
