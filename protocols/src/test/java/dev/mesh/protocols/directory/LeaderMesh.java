package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.heartbeat.HeartbeatSettings;
import dev.mesh.protocols.heartbeat.ObserverRings;
import dev.mesh.protocols.leaders.LinkMeter;
import dev.mesh.protocols.leaders.WeakPeerDetector;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.Network.Shape;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Peers that measure a simulated network, judge each other, and move leaders as the {@link
 * ReplicaPlan} says. Commits and transfers take no time.
 */
final class LeaderMesh {
  private static final long FIRST_RETRANSMISSION_MILLIS = 200;

  /** The state of one process. */
  private static final class Node {
    LinkMeter meter = new LinkMeter();
    WeakPeerDetector detector = new WeakPeerDetector();
    long life;
    long pausedUntil;
  }

  final List<PeerId> peers = new ArrayList<>();
  final SortedMap<GroupId, List<PeerId>> voters = new TreeMap<>();
  final SortedMap<GroupId, PeerId> leaders = new TreeMap<>();

  /** Every transfer, and every change of the avoided peers. */
  final List<String> changes = new ArrayList<>();

  final EventQueue events = new EventQueue();
  Directory directory;

  private final SeededRandom draws;
  private final Network<Runnable> network;
  private final Map<PeerId, Node> nodes = new HashMap<>();
  private final ObserverRings rings;

  /** Whether a lost message comes late and holds up the later ones, as with TCP. */
  private final boolean retransmits;

  private final Map<List<PeerId>, Long> lastArrivals = new HashMap<>();
  private List<?> lastPlanned = List.of();

  LeaderMesh(int size, SeededRandom draws) {
    this.draws = draws;
    this.retransmits = draws.chance(70);
    this.network = new Network<>(events, draws.fork(), (from, to, work) -> runAt(to, work));
    SortedMap<PeerId, PeerEntry> entries = new TreeMap<>();
    for (int i = 0; i < size; i++) {
      PeerId peer = new PeerId("p" + i + "-" + draws.below(1000));
      peers.add(peer);
      nodes.put(peer, new Node());
      entries.put(peer, new PeerEntry("", "zone-" + i % 3, PeerStatus.ACTIVE));
      events.after(draws.below(1000), () -> tick(peer));
    }
    rings = ObserverRings.of(peers, HeartbeatSettings.OBSERVERS);
    Directory first = InitialDirectory.directory(peers, 6).startingAt(Build.LEVEL_2);
    directory = first.next(entries, first.groups(), first.levels());
    ReplicaPlan plan = new ReplicaPlan(directory, entries.keySet(), Set.of(), 1);
    directory.groups().keySet().forEach(group -> voters.put(group, plan.targetReplicas(group)));
    voters.forEach((group, placed) -> leaders.put(group, placed.get(0)));
  }

  void run(long seconds) {
    long until = events.now() + 1000 * seconds;
    events.after(1000 * seconds, () -> {});
    events.run(until, () -> false);
  }

  /** Gives both directions between two peers a shape. */
  void shape(PeerId one, PeerId other, Shape shape) {
    network.setShape(one, other, shape);
    network.setShape(other, one, shape);
  }

  void shape(PeerId peer, Shape shape) {
    peers.stream().filter(it -> !it.equals(peer)).forEach(other -> shape(peer, other, shape));
  }

  void shapeAll(Shape shape) {
    peers.forEach(peer -> shape(peer, shape));
  }

  void pause(PeerId peer, long millis) {
    nodes.get(peer).pausedUntil = events.now() + millis;
  }

  void restart(PeerId peer) {
    Node node = nodes.get(peer);
    node.meter = new LinkMeter();
    node.detector = new WeakPeerDetector();
    node.life++;
  }

  void drain(PeerId peer, boolean isDrained) {
    SortedMap<PeerId, PeerEntry> entries = new TreeMap<>(directory.peers());
    entries.put(peer, entries.get(peer).with(isDrained ? PeerStatus.DRAINING : PeerStatus.ACTIVE));
    directory = directory.next(entries, directory.groups(), directory.levels());
  }

  void pin(GroupId group, Optional<PeerId> peer) {
    peer.ifPresent(it -> leaders.put(group, it));
    directory = directory.next(directory.leaders().withPin(group, peer, directory::isDrained));
  }

  void prefer(Optional<String> zone) {
    directory = directory.next(directory.leaders().withPreferredZone(zone));
  }

  Set<PeerId> avoided() {
    return directory.leaders().avoided().keySet();
  }

  private void runAt(PeerId peer, Runnable work) {
    long waitMillis = nodes.get(peer).pausedUntil - events.now();
    if (waitMillis > 0) {
      events.after(waitMillis, () -> runAt(peer, work));
    } else {
      work.run();
    }
  }

  private void send(PeerId from, PeerId to, Runnable onArrival) {
    if (!retransmits) {
      network.send(from, to, onArrival);
      return;
    }
    Shape shape = network.shape(from, to);
    long at = events.now() + shape.delayMillis() + draws.below(3);
    for (int losses = 0; losses < 5 && draws.chance(shape.lossPercent()); losses++) {
      at += FIRST_RETRANSMISSION_MILLIS << losses;
    }
    at = lastArrivals.merge(List.of(from, to), at, Math::max);
    events.after(at - events.now(), () -> runAt(to, onArrival));
  }

  private void tick(PeerId self) {
    Node node = nodes.get(self);
    long now = events.now();
    LinkMeter.Sends sends = node.meter.tick(lives(rings.subjectsOf(self)), now);
    for (PeerId to : sends.probes()) {
      send(self, to, () -> send(to, self, () -> node.meter.onAnswer(to, now, events.now())));
    }
    List<PeerId> judges = voters.get(GroupId.META);
    for (PeerId to : judges) {
      sends
          .report()
          .ifPresent(
              it -> send(self, to, () -> nodes.get(to).detector.onReport(self, it, events.now())));
    }
    if (judges.contains(self)) {
      WeakPeerDetector.Verdict verdict =
          node.detector.tick(lives(peers), nodes.keySet(), avoided(), now);
      if (self.equals(leaders.get(GroupId.META))) {
        lead(verdict);
      }
    }
    events.after(LinkMeter.TICK_MILLIS + draws.below(20), () -> runAt(self, () -> tick(self)));
  }

  private SortedMap<PeerId, Long> lives(List<PeerId> of) {
    SortedMap<PeerId, Long> lives = new TreeMap<>();
    of.forEach(peer -> lives.put(peer, nodes.get(peer).life));
    return lives;
  }

  private void lead(WeakPeerDetector.Verdict verdict) {
    verdict
        .changes()
        .forEach((peer, weakness) -> {
          changes.add("%d ms: %s has %s".formatted(events.now(), peer, weakness));
          directory = directory.next(directory.leaders().withWeakness(peer, weakness));
        });
    List<?> inputs = List.of(directory.version(), verdict.doubtful(), Map.copyOf(leaders));
    if (!inputs.equals(lastPlanned)) {
      lastPlanned = inputs;
      new ReplicaPlan(directory, nodes.keySet(), Set.of(), verdict.doubtful(), 1)
          .steps(statuses(), Set.of())
          .forEach((group, step) -> transfer(group, (ReplicaStep.TransferLeadership) step));
    }
  }

  private void transfer(GroupId group, ReplicaStep.TransferLeadership step) {
    changes.add("%d ms: %s goes to %s".formatted(events.now(), group, step.peer()));
    leaders.put(group, step.peer());
  }

  private Map<GroupId, GroupStatus> statuses() {
    Map<GroupId, GroupStatus> statuses = new TreeMap<>();
    voters.forEach((group, all) ->
        statuses.put(
            group,
            LeaderStatus.of(
                group,
                leaders.get(group),
                new GroupStatus.Configuration(Membership.of(all), 0, true),
                Set.copyOf(all))));
    return statuses;
  }
}
