package dev.mesh.protocols.majority;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Announcement;
import dev.mesh.protocols.discovery.ClusterView;
import dev.mesh.protocols.discovery.ClusterView.Standing;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.Discovery;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.heartbeat.FailureDetector;
import dev.mesh.protocols.heartbeat.Heartbeat;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.LinkReport;
import dev.mesh.protocols.heartbeat.ObserverRings;
import dev.mesh.protocols.partition.PartitionJudge;
import dev.mesh.protocols.partition.Verdict;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** One peer: the failure detector, partition judge and discovery, wired as its actors wire them. */
final class SimulatedPeer {
  private static final long CLUSTER_TICK_MILLIS = 300;
  private static final long JUDGE_TICK_MILLIS = 200;
  private static final long DISCOVERY_TICK_MILLIS = 500;
  private static final long NANOS_PER_MILLI = 1_000_000;

  final PeerId id;
  final String address;
  private final MajoritySimulation mesh;

  /**
   * The number of the current "life", which is one run of the actor system. Grows with each start.
   */
  long life;

  boolean running;

  /** Whether the process is down. */
  boolean crashed = true;

  /** How often this peer's actor system was replaced. */
  int replaced;

  /** The process is paused until this time. */
  long pausedUntilMillis;

  /** The registered peers that this peer knows of; survives crashes. */
  Set<PeerId> registry = Set.of();

  /** The generation of the mesh that this peer belongs to; survives crashes. */
  private FoundedMesh founded;

  /** Whether this peer has stopped because the others have forgotten it. */
  boolean forgotten;

  /** The known contacts; survive crashes. */
  private List<Contact> remembered = List.of();

  /** The peers that have announced their stop to this life, and the life of each. */
  private final Map<PeerId, Long> stopping = new TreeMap<>();

  private FailureDetector detector;
  private PartitionJudge judge;
  private Discovery discovery;
  private Set<PeerId> observed;
  private Optional<ClusterState> cluster = Optional.empty();

  /** The peers that have asked this member to admit them, and the life of each. */
  private final Map<PeerId, Long> joining = new TreeMap<>();

  /** When Pekko's own failure detector last reached each member. */
  private final Map<PeerId, Long> reached = new TreeMap<>();

  SimulatedPeer(MajoritySimulation mesh, int index) {
    this.mesh = mesh;
    this.id = new PeerId("p" + index);
    this.address = "host" + index + ":1";
  }

  void start() {
    founded = founded == null ? mesh.founded() : founded;
    life++;
    running = true;
    mesh.connections().replaceAllOf(id);
    mesh.badLinks().replaceAllOf(id);
    observed = Set.of();
    detector = new FailureDetector(id, life, mesh.profile().heartbeat());
    handle(new FailureDetector.Input.GradesAllowed(nanos()));
    judge =
        new PartitionJudge(
            id,
            mesh.profile().readOnlyAfterMillis(),
            mesh.profile().heartbeat().agreement().toMillis(),
            mesh.profile().heartbeat().removalDelay().toMillis());
    discovery =
        new Discovery(
            new Contact(id, life, address),
            mesh.discoverySettings(),
            mesh.draws(),
            new Announcement(id, 0, Optional.empty(), Optional.empty(), Optional.of(founded)),
            remembered);
    every(mesh.profile().heartbeat().tick().toMillis(), this::beat);
    every(JUDGE_TICK_MILLIS, this::judge);
    every(DISCOVERY_TICK_MILLIS, this::discover);
    every(CLUSTER_TICK_MILLIS, this::gossip);
  }

  /** Ends the actor system. */
  void stop() {
    life++;
    running = false;
    cluster = Optional.empty();
    joining.clear();
    reached.clear();
    stopping.clear();
  }

  void announceStop(PeerId to) {
    long ending = life;
    mesh.send(this, to, there -> there.stopping.put(id, ending));
  }

  private void replaceSystem() {
    replaced++;
    stop();
    mesh.after(mesh.draws().between(300, 1500), this::startAgain, this);
  }

  private void startAgain() {
    if (!crashed && !running) {
      start();
    }
  }

  private void every(long period, Runnable action) {
    long of = life;
    mesh.after(
        period,
        () -> {
          if (life == of) {
            every(period, action);
            action.run();
          }
        },
        this);
  }

  Verdict verdict() {
    return judge.verdict();
  }

  boolean mayWrite() {
    return running && judge.verdict().writable();
  }

  Optional<ClusterState> cluster() {
    return cluster;
  }

  private Standing standing() {
    return cluster
        .map(it -> it.hasRemoved(id, life) ? Standing.REMOVED : Standing.MEMBER)
        .orElse(Standing.OUTSIDE);
  }

  // --- heartbeats ---

  private void beat() {
    Set<PeerId> peers = new TreeSet<>(registry);
    peers.add(id);
    Set<PeerId> stopped =
        discovery.contacts().stream()
            .filter(it -> it.incarnation() <= stopping.getOrDefault(it.peer(), Long.MIN_VALUE))
            .map(Contact::peer)
            .collect(Collectors.toSet());
    peers.removeAll(stopped);
    handle(new FailureDetector.Input.PeersStopped(nanos(), stopped));
    if (!peers.equals(observed)) {
      observed = peers;
      ObserverRings rings = ObserverRings.of(peers, HeartbeatSettings.OBSERVERS);
      handle(new FailureDetector.Input.PeersChanged(nanos(), rings));
    }
    for (Contact contact : discovery.contacts()) {
      if (registry.contains(contact.peer()) && !stopped.contains(contact.peer())) {
        handle(new FailureDetector.Input.PeerKnown(nanos(), contact.peer(), contact.incarnation()));
      }
    }
    handle(new FailureDetector.Input.Tick(nanos()));
  }

  private void handle(FailureDetector.Input input) {
    for (FailureDetector.Effect effect : detector.handle(input)) {
      if (effect instanceof FailureDetector.Effect.Send send) {
        send(send.to(), send.message());
      } else if (effect instanceof FailureDetector.Effect.Probe it) {
        probe(it.to(), false);
      } else if (effect instanceof FailureDetector.Effect.Reconnect it) {
        mesh.connections().replace(id, it.to());
        mesh.badLinks().replace(id, it.to());
      }
    }
    detector.checkInvariants();
  }

  private void probe(PeerId to, boolean isAnswer) {
    mesh.probe(
        this,
        to,
        there -> {
          there.handle(new FailureDetector.Input.ProbeHeard(there.nanos(), id));
          if (!isAnswer) {
            there.probe(id, true);
          }
        });
  }

  /** Sends a message to the latest known {@link #life} of the receiver. */
  private void send(PeerId to, Heartbeat message) {
    discovery.contacts().stream()
        .filter(contact -> contact.peer().equals(to))
        .forEach(contact ->
            mesh.send(
                this,
                to,
                there -> {
                  if (there.life == contact.incarnation()) {
                    there.handle(new FailureDetector.Input.Received(there.nanos(), message));
                  }
                }));
  }

  private long nanos() {
    return mesh.now() * NANOS_PER_MILLI;
  }

  // --- the partition judge ---

  boolean knowsWorstGradeOf(PeerId other) {
    return detector.grades().getOrDefault(other, Map.of()).containsValue(LinkReport.WORST_GRADE)
        || detector.grades().values().stream()
            .anyMatch(it -> it.getOrDefault(other, 0) == LinkReport.WORST_GRADE);
  }

  private void judge() {
    Set<PeerId> members = standing() == Standing.MEMBER ? members() : Set.of();
    List<PartitionJudge.Effect> effects =
        judge.handle(
            new PartitionJudge.Input(
                mesh.now(),
                registry,
                new PartitionJudge.Connectivity(
                    detector.livePeers(),
                    detector.unheard(),
                    detector.grades(),
                    detector.writable(),
                    detector.isInTouch(nanos())),
                new PartitionJudge.ClusterMembers(members, unreachable())));
    for (PartitionJudge.Effect effect : effects) {
      if (effect instanceof PartitionJudge.Effect.RemoveMembers it) {
        mesh.removes(this, it.members());
        cluster = cluster.map(state -> state.without(it.members()));
        it.members().forEach(this::tellCluster);
      }
    }
    handle(new FailureDetector.Input.VerdictChanged(nanos(), judge.verdict().writable()));
    handle(new Discovery.Input.PartitionJudged(mesh.now(), judge.verdict(), judge.side()));
  }

  // --- discovery ---

  private void discover() {
    handle(new Discovery.Input.RegistryChanged(registry));
    handle(new Discovery.Input.ClusterChanged(mesh.now(), view()));
    handle(new Discovery.Input.Tick(mesh.now()));
  }

  private ClusterView view() {
    if (standing() != Standing.MEMBER) {
      return new ClusterView(standing(), Set.of(), Set.of());
    }
    return new ClusterView(Standing.MEMBER, members(), judge.reachable());
  }

  void hear(Hello hello) {
    handle(new Discovery.Input.HelloReceived(mesh.now(), hello));
  }

  /**
   * Handles the news that the actor system at {@code address} has removed this peer from its
   * cluster.
   */
  void quarantinedBy(String address) {
    handle(new Discovery.Input.QuarantinedBy(address));
  }

  private void handle(Discovery.Input input) {
    long of = life;
    for (Discovery.Effect effect : discovery.handle(input)) {
      if (life == of) {
        carryOut(effect);
      }
    }
    remembered = discovery.contacts();
  }

  private void carryOut(Discovery.Effect effect) {
    if (effect instanceof Discovery.Effect.SendHello it) {
      mesh.peerAt(it.address())
          .ifPresent(to ->
              mesh.send(
                  this,
                  to.id,
                  there -> {
                    if (founded.equals(there.founded)) {
                      there.learnRegistry(registry);
                    }
                    there.hear(it.hello());
                  }));
    } else if (effect instanceof Discovery.Effect.FormCluster) {
      cluster = Optional.of(ClusterState.formedBy(mesh.formed(), id, life));
    } else if (effect instanceof Discovery.Effect.JoinCluster it) {
      long joins = life;
      it.addresses().stream()
          .flatMap(at -> mesh.peerAt(at).stream())
          .forEach(to -> mesh.send(this, to.id, there -> there.joining.put(id, joins)));
    } else if (effect instanceof Discovery.Effect.RestartSystem) {
      replaceSystem();
    } else if (effect instanceof Discovery.Effect.FollowGeneration it) {
      forget(it.mesh().forgotten());
    } else if (effect instanceof Discovery.Effect.ForgottenByMesh) {
      forgotten = true;
      mesh.crash(id);
    } else if (effect instanceof Discovery.Effect.PeerRefused it
        && !it.message().contains("forgotten")) {
      throw new AssertionError(it.message());
    }
  }

  /** Forgets the lost peers, because an operator said so here or at another peer. */
  void forget(Collection<PeerId> lost) {
    founded = founded.without(lost);
    registry = registry.stream().filter(peer -> !lost.contains(peer)).collect(Collectors.toSet());
    replaceSystem();
  }

  /** Takes the larger registry, which is the later one because no peer leaves. */
  void learnRegistry(Set<PeerId> other) {
    if (other.size() > registry.size()) {
      registry = other;
    }
  }

  // --- the model of Pekko's cluster ---

  private Set<PeerId> members() {
    return cluster.map(it -> it.members().keySet()).orElse(Set.of());
  }

  private void gossip() {
    if (standing() != Standing.MEMBER) {
      return;
    }
    reached.keySet().retainAll(members());
    for (Map.Entry<PeerId, Long> member : cluster.get().members().entrySet()) {
      if (mesh.isLinked(this, member.getKey(), member.getValue())) {
        reached.put(member.getKey(), mesh.now());
      } else {
        reached.putIfAbsent(member.getKey(), mesh.now());
      }
    }
    admit();
    members().forEach(this::tellCluster);
  }

  /** Returns the members that Pekko's own failure detector does not reach from here. */
  Set<PeerId> unreachable() {
    return reached.entrySet().stream()
        .filter(it -> mesh.now() - it.getValue() > mesh.profile().clusterPauseMillis())
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Admits peers, but only while all members reach each other, as Pekko does. */
  private void admit() {
    for (Map.Entry<PeerId, Long> asks : Map.copyOf(joining).entrySet()) {
      PeerId peer = asks.getKey();
      Long known = cluster.get().members().get(peer);
      if (!mesh.isLinked(this, peer, asks.getValue())) {
        joining.remove(peer); // the peer will ask again
      } else if (known != null && known < asks.getValue()) {
        cluster = cluster.map(state -> state.without(Set.of(peer))); // remove the peer's old life
      } else if (mesh.isConverged(cluster.get())) {
        cluster = cluster.map(state -> state.with(peer, asks.getValue()));
        joining.remove(peer);
      }
    }
  }

  private void tellCluster(PeerId to) {
    ClusterState state = cluster.get();
    if (!to.equals(id)) {
      mesh.gossip(this, to, there -> there.learn(state));
    }
  }

  private void learn(ClusterState other) {
    if (cluster.isPresent()) {
      cluster = cluster.map(own -> own.id() == other.id() ? own.merge(other) : own);
    } else if (other.members().getOrDefault(id, 0L) == life) {
      cluster = Optional.of(other);
    }
  }

  @Override
  public String toString() {
    return "%s life %d, %s; %s; cluster %s; unheard %s; grades %s"
        .formatted(
            id,
            life,
            running ? judge.verdict() : "down",
            running ? discovery.status() : "",
            cluster,
            running ? detector.unheard() : "",
            running ? detector.grades() : "");
  }
}
