package dev.mesh.peer.operations;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.groups.link.PeerActor;
import dev.mesh.peer.protocols.PeerContext;
import dev.mesh.peer.state.PeerUpdate.DoubtsChanged;
import dev.mesh.persistence.ReplicatedLogExtension;
import dev.mesh.persistence.machine.directory.DirectoryClient;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.persistence.serialization.WireMessage;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.ObserverRings;
import dev.mesh.protocols.leaders.LinkMeter;
import dev.mesh.protocols.leaders.LinkTimes;
import dev.mesh.protocols.leaders.WeakPeerDetector;
import dev.mesh.protocols.leaders.Weakness;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts the {@link LinkMeter} and the {@link WeakPeerDetector}. Each peer measures the peers that
 * its failure detector observes, and reports to the voters of group 0. The leader of group 0
 * records the weak peers in the directory. The actor sends nothing below feature level 2.
 */
public final class RoundTripActor extends AbstractBehavior<RoundTripActor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(RoundTripActor.class);

  public sealed interface Command {}

  record Probe(PeerId from, long sentMillis) implements Command, WireMessage {}

  record Echo(PeerId from, long sentMillis) implements Command, WireMessage {}

  record Report(PeerId from, List<LinkTimes> links) implements Command, WireMessage {}

  private record Proposed(PeerId peer, Optional<Weakness> weakness, boolean isDone)
      implements Command {}

  private enum Tick implements Command {
    INSTANCE
  }

  private final PeerContext peer;
  private final DirectoryClient client;
  private final LinkMeter meter = new LinkMeter();
  private final WeakPeerDetector detector = new WeakPeerDetector();

  /** The peers about which a proposal is under way. */
  private final Set<PeerId> proposing = new HashSet<>();

  private Set<PeerId> present = Set.of();
  private List<PeerId> subjects = List.of();

  /** Creates the actor. Other work on its thread would count as delay. */
  public static Behavior<Command> create(PeerContext peer) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(Tick.INSTANCE, Duration.ofMillis(LinkMeter.TICK_MILLIS));
      return Behaviors.setup(context -> new RoundTripActor(context, peer));
    });
  }

  private RoundTripActor(ActorContext<Command> context, PeerContext peer) {
    super(context);
    this.peer = peer;
    this.client = new DirectoryClient(ReplicatedLogExtension.get(context.getSystem()));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, tick -> onTick())
        .onMessage(Probe.class, this::onProbe)
        .onMessage(Echo.class, this::onEcho)
        .onMessage(Report.class, this::onReport)
        .onMessage(Proposed.class, this::onProposed)
        .build();
  }

  private Behavior<Command> onProbe(Probe probe) {
    send(probe.from(), new Echo(peer.id(), probe.sentMillis()));
    return this;
  }

  private Behavior<Command> onEcho(Echo echo) {
    meter.onAnswer(echo.from(), echo.sentMillis(), monotonicMillis());
    return this;
  }

  private Behavior<Command> onReport(Report report) {
    if (present.contains(report.from())) {
      detector.onReport(report.from(), report.links(), monotonicMillis());
    }
    return this;
  }

  private Behavior<Command> onTick() {
    Directory directory = peer.state().directory();
    if (directory.isFounded() && directory.levels().has(Behaviour.LEADER_POLICY)) {
      List<PeerId> judges = directory.groups().get(GroupId.META).members().voters();
      updateSubjects();
      measure(judges);
      if (judges.contains(peer.id())) {
        judge(directory);
      }
    }
    return this;
  }

  private void updateSubjects() {
    Set<PeerId> latest = peer.state().healthReport().present();
    if (!latest.equals(present)) {
      present = latest;
      subjects =
          latest.contains(peer.id())
              ? ObserverRings.of(latest, HeartbeatSettings.OBSERVERS).subjectsOf(peer.id())
              : List.of();
    }
  }

  private void measure(List<PeerId> judges) {
    SortedMap<PeerId, Long> lives = lives(subjects);
    long nowMillis = monotonicMillis();
    LinkMeter.Sends sends = meter.tick(lives, nowMillis);
    sends.probes().forEach(to -> send(to, new Probe(peer.id(), nowMillis)));
    sends
        .report()
        .map(links -> new Report(peer.id(), links))
        .ifPresent(
            report -> judges.stream().filter(present::contains).forEach(to -> send(to, report)));
  }

  private void judge(Directory directory) {
    Set<PeerId> avoided = directory.leaders().avoided().keySet();
    Set<PeerId> candidates = new HashSet<>(directory.peers().keySet());
    candidates.removeIf(it -> Directory.isWitness(directory.peers().get(it).zone()));
    candidates.addAll(avoided);
    WeakPeerDetector.Verdict verdict =
        detector.tick(lives(candidates), present, avoided, monotonicMillis());
    if (!verdict.doubtful().equals(peer.updates().doubtful())) {
      peer.updates().publish(new DoubtsChanged(verdict.doubtful()));
    }
    if (peer.state().groupsLed().containsKey(GroupId.META)) {
      verdict.changes().forEach(this::propose);
    }
  }

  /** Proposes a change. After a failure, the detector asks for the change again. */
  private void propose(PeerId about, Optional<Weakness> weakness) {
    if (proposing.add(about)) {
      getContext()
          .pipeToSelf(
              client.propose(new DirectoryCommand.AvoidPeer(about, weakness)),
              (answer, failure) ->
                  new Proposed(about, weakness, failure == null && answer.isDone()));
    }
  }

  private Behavior<Command> onProposed(Proposed it) {
    proposing.remove(it.peer());
    if (it.isDone() && it.weakness().isPresent()) {
      LOG.warn("{}; leaders avoid it", LeaderWarnings.describe(it.peer(), it.weakness().get()));
    } else if (it.isDone()) {
      LOG.info("{} is well again, and may lead", it.peer());
    }
    return this;
  }

  private SortedMap<PeerId, Long> lives(Collection<PeerId> peers) {
    SortedMap<PeerId, Long> lives = new TreeMap<>();
    peers.forEach(it -> peer.refs().incarnation(it).ifPresent(life -> lives.put(it, life)));
    return lives;
  }

  private void send(PeerId to, Command message) {
    peer.refs().<Command>at(to, PeerActor.ROUND_TRIPS).ifPresent(there -> there.tell(message));
  }
}
