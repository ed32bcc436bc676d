package dev.mesh.protocols.majority;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.DiscoverySettings;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Runs whole peers on one thread and from one seed: discovery, heartbeats, the partition judge and
 * a model of Pekko's cluster ({@link ClusterState}). Links are cut, also in one direction only, and
 * their connections stall ({@link StalledConnections}). Links are also long, narrow or lossy
 * ({@link BadLinks}). Peers crash, pause, restart and are slow.
 *
 * <p>The simulation checks these invariants every {@value #CHECK_INTERVAL_MILLIS} ms:
 *
 * <ul>
 *   <li>If there is a majority whose members all hear each other well, a majority may write within
 *       one heartbeat time-out.
 *   <li>The cluster does not remove a peer that hears all others.
 *   <li>After {@link #protectSoundMajority}: while only the links change, one majority whose
 *       members hear each other well never turns read-only, and none of its members is removed.
 *   <li>A peer does not keep replacing its actor system while nothing changes.
 * </ul>
 */
final class MajoritySimulation {
  private static final long CHECK_INTERVAL_MILLIS = 100;

  /**
   * How often a peer may replace its actor system after each change of links or peers. The first
   * replacement may have started before the change.
   */
  private static final int MAX_REPLACED = 2;

  private enum Channel {
    REMOTING,
    CLUSTER,
    LINK
  }

  private record Sent(long life, Consumer<SimulatedPeer> action, Channel channel) {}

  private final Profile profile;
  private final SeededRandom draws;
  private final EventQueue time = new EventQueue();
  private final Network<Sent> network;
  private final StalledConnections connections = new StalledConnections();
  private final BadLinks badLinks;
  private final FoundedMesh founded;
  private final List<SimulatedPeer> peers = new ArrayList<>();
  private final Map<PeerId, SimulatedPeer> byId = new HashMap<>();
  private final Set<PeerId> alive = new TreeSet<>();
  private final Map<PeerId, Long> busyUntil = new HashMap<>();
  private Set<PeerId> registered;
  private int hiccupPercent;
  private int clusters;
  private long trace;

  private Truth truth;
  private List<Set<PeerId>> majorities = List.of();

  /** The majorities without a cut link, sound or not. */
  private List<Set<PeerId>> linkedMajorities = List.of();

  /** The sound majorities that have come to no harm; empty unless they are protected. */
  private final List<Set<PeerId>> unharmed = new ArrayList<>();

  private long truthSince;
  private boolean isLossy;
  private long writableAt;
  private final Map<PeerId, Long> unwellAt = new HashMap<>();
  private final Map<PeerId, Integer> replacedBefore = new HashMap<>();

  /** Creates a mesh of {@code founders} peers, and more peers that join it. */
  MajoritySimulation(long seed, Profile profile, int founders, int newcomers) {
    this.profile = profile;
    this.draws = new SeededRandom(seed);
    this.network = new Network<>(time, draws.fork(), this::receive);
    this.badLinks = new BadLinks(time, new SeededRandom(-seed), network);
    for (int i = 0; i < founders + newcomers; i++) {
      SimulatedPeer peer = new SimulatedPeer(this, i);
      peers.add(peer);
      byId.put(peer.id, peer);
    }
    registered = new TreeSet<>(ids(peers.subList(0, founders)));
    founded = FoundedMesh.by(FoundingSet.of(registered));
    peers.forEach(peer -> peer.registry = Set.copyOf(registered));
    network.setFaults(0, 0, 5);
    truth = truth();
    time.after(CHECK_INTERVAL_MILLIS, this::check);
  }

  // --- faults ---

  void startAll(long within) {
    peers.forEach(peer -> time.after(draws.between(0, within), () -> start(peer.id)));
  }

  void start(PeerId peer) {
    SimulatedPeer starting = byId.get(peer);
    if (starting.crashed) {
      starting.crashed = false;
      starting.pausedUntilMillis = now();
      alive.add(peer);
      starting.start();
    }
  }

  void crash(PeerId peer) {
    SimulatedPeer ending = byId.get(peer);
    if (!ending.crashed) {
      ending.crashed = true;
      alive.remove(peer);
      ending.stop();
    }
  }

  /** Stops a peer in order: it tells the running peers first. */
  void stop(PeerId peer) {
    alive.stream().filter(other -> !other.equals(peer)).forEach(byId.get(peer)::announceStop);
    crash(peer);
  }

  /** Pauses the process for {@code millis}. Messages wait until it resumes. */
  void pause(PeerId peer, long millis) {
    SimulatedPeer paused = byId.get(peer);
    if (alive.remove(peer)) {
      paused.pausedUntilMillis = now() + millis;
      time.after(millis, () -> resume(paused));
    }
  }

  /** Holds up the peer's remoting for {@code millis}, as a busy thread does. Probes still pass. */
  void keepBusy(PeerId peer, long millis) {
    busyUntil.put(peer, now() + millis);
  }

  private void resume(SimulatedPeer paused) {
    if (!paused.crashed && paused.pausedUntilMillis <= now()) {
      alive.add(paused.id);
    }
  }

  /** Drops all messages from {@code from} to {@code to}, but not the other way. */
  void cut(PeerId from, PeerId to) {
    if (!network.isCut(from, to)) {
      connections.onCut(from, to, now());
    }
    network.cut(from, to);
  }

  void cutBetween(Collection<PeerId> some, Collection<PeerId> others) {
    for (PeerId one : some) {
      for (PeerId other : others) {
        cut(one, other);
        cut(other, one);
      }
    }
  }

  void shape(PeerId from, PeerId to, Network.Shape shape) {
    badLinks.setShape(from, to, shape);
  }

  void shapeBetween(Collection<PeerId> some, Collection<PeerId> others, Network.Shape shape) {
    for (PeerId one : some) {
      for (PeerId other : others) {
        shape(one, other, shape);
        shape(other, one, shape);
      }
    }
  }

  void mend() {
    badLinks.mend();
    network.heal();
    connections.onRepair(now());
  }

  private boolean isCut(PeerId from, PeerId to) {
    return network.isCut(from, to) || connections.isStalled(from, to, now());
  }

  /** Runs {@code mesh forget} for the {@code lost} peers at each peer in {@code left}. */
  void forget(Collection<PeerId> left, Collection<PeerId> lost) {
    registered.removeAll(lost);
    left.forEach(peer -> byId.get(peer).forget(lost));
  }

  void assertStopped(Collection<PeerId> lost) {
    lost.forEach(peer -> assertTrue(byId.get(peer).forgotten, () -> peer + " is not stopped"));
  }

  /** Sets the share of messages that are lost and of ticks that come late. */
  void setFaults(int lossPercent, int newHiccupPercent) {
    network.setFaults(lossPercent, 0, 5);
    isLossy |= lossPercent > 0;
    hiccupPercent = newHiccupPercent;
  }

  void run(long millis) {
    time.run(now() + millis, () -> false);
  }

  // --- the invariants ---

  /** Demands from now on that one of the majorities that stay sound comes to no harm. */
  void protectSoundMajority() {
    unharmed.addAll(majorities);
  }

  private void harm(PeerId peer, String how) {
    boolean isLast = unharmed.removeIf(it -> it.contains(peer)) && unharmed.isEmpty();
    assertFalse(isLast, () -> "the sound peer " + peer + " " + how + describe());
  }

  private void check() {
    Truth latest = truth();
    if (!latest.equals(truth)) {
      truth = latest;
      truthSince = now();
      majorities = truth.majorities();
      linkedMajorities = truth(this::isCut).majorities();
      unharmed.retainAll(majorities);
      peers.forEach(peer -> replacedBefore.put(peer.id, peer.replaced));
    }
    if (majorities.isEmpty() || linkedMajorities.stream().anyMatch(this::mayAllWrite)) {
      writableAt = now();
    }
    long without = now() - Math.max(writableAt, truthSince);
    assertTrue(without <= profile.timeoutMillis(), () -> "no majority writes" + describe());
    for (SimulatedPeer peer : peers) {
      if (!truth.isHealthy(peer.id)) {
        unwellAt.put(peer.id, now());
      }
      if (!peer.mayWrite()) {
        harm(peer.id, "is read-only");
      }
      int replaced = peer.replaced - replacedBefore.getOrDefault(peer.id, 0);
      assertTrue(
          replaced <= MAX_REPLACED || hasBadLink(peer),
          () -> peer.id + " keeps replacing its actor system" + describe());
      trace = 31 * trace + peer.life + (peer.mayWrite() ? 1 : 0);
    }
    register();
    time.after(CHECK_INTERVAL_MILLIS, this::check);
  }

  private boolean mayAllWrite(Set<PeerId> some) {
    return some.stream().allMatch(it -> byId.get(it).mayWrite());
  }

  private boolean hasBadLink(SimulatedPeer peer) {
    return peers.stream().anyMatch(other -> badLinks.isBad(peer.id, other.id));
  }

  private Truth truth() {
    return truth((one, other) -> isCut(one, other) || badLinks.isBad(one, other));
  }

  private Truth truth(BiPredicate<PeerId, PeerId> isBroken) {
    Set<PeerId> counted = new TreeSet<>(alive);
    counted.retainAll(registered);
    counted.removeIf(peer -> !byId.get(peer).running);
    Set<Set<PeerId>> cut = new HashSet<>();
    for (PeerId one : counted) {
      for (PeerId other : counted) {
        if (!one.equals(other) && isBroken.test(one, other)) {
          cut.add(Truth.pair(one, other));
        }
      }
    }
    return new Truth(Set.copyOf(registered), Set.copyOf(counted), cut);
  }

  /** Registers the members of a cluster that may write. */
  private void register() {
    peers.stream()
        .filter(SimulatedPeer::mayWrite)
        .filter(peer -> peer.cluster().isPresent())
        .findFirst()
        .ifPresent(peer -> {
          registered.addAll(peer.cluster().get().members().keySet());
          peer.learnRegistry(Set.copyOf(registered));
        });
  }

  void removes(SimulatedPeer by, Set<PeerId> members) {
    for (PeerId member : members) {
      harm(member, "is removed by " + by.id);
      long well = now() - unwellAt.getOrDefault(member, 0L);
      boolean present =
          by.cluster().get().members().getOrDefault(member, 0L) == byId.get(member).life;
      // By chance, lost messages may give the links of one peer the worst grade, which keeps it
      // out.
      boolean isUnsteady = isLossy && by.knowsWorstGradeOf(member);
      assertFalse(
          present && !isUnsteady && well > profile.timeoutMillis(),
          () -> by.id + " removes " + member + ", which hears all others" + describe());
    }
  }

  /**
   * Checks that the peers of {@code side} are one cluster and may write, and that no others may.
   */
  void assertOnlyWritable(Collection<PeerId> side) {
    for (SimulatedPeer peer : peers) {
      boolean expected = side.contains(peer.id);
      assertEquals(expected, peer.mayWrite(), () -> peer.id + " may write" + describe());
      if (expected) {
        assertEquals(
            Set.copyOf(side),
            peer.cluster().map(it -> it.members().keySet()).orElse(Set.of()),
            () -> "the cluster of " + peer.id + describe());
      }
    }
  }

  String describe() {
    StringBuilder text = new StringBuilder(" at " + now() + " ms; " + truth);
    for (SimulatedPeer peer : peers) {
      text.append("\n  ").append(peer);
    }
    return text.toString();
  }

  int formedClusters() {
    return clusters;
  }

  long trace() {
    return trace;
  }

  // --- what peers use ---

  Profile profile() {
    return profile;
  }

  StalledConnections connections() {
    return connections;
  }

  BadLinks badLinks() {
    return badLinks;
  }

  SeededRandom draws() {
    return draws;
  }

  FoundedMesh founded() {
    return founded;
  }

  long now() {
    return time.now();
  }

  /** Returns settings with the founders as seeds. */
  DiscoverySettings discoverySettings() {
    List<String> seeds =
        founded.founders().members().stream().map(peer -> byId.get(peer).address).toList();
    return new DiscoverySettings("mesh", seeds, 3_000);
  }

  /**
   * Runs {@code action} at the peer {@code at} after {@code millis}, or later if the peer is busy
   * or paused.
   */
  void after(long millis, Runnable action, SimulatedPeer at) {
    long late = draws.chance(hiccupPercent) ? draws.between(0, profile.timeoutMillis() / 3) : 0;
    time.after(millis + late, () -> whenAwake(at, action));
  }

  private void whenAwake(SimulatedPeer at, Runnable action) {
    if (at.pausedUntilMillis > now()) {
      time.after(at.pausedUntilMillis - now(), () -> whenAwake(at, action));
    } else {
      action.run();
    }
  }

  Optional<SimulatedPeer> peerAt(String address) {
    return peers.stream().filter(peer -> peer.address.equals(address)).findFirst();
  }

  SimulatedPeer peer(int index) {
    return peers.get(index);
  }

  int formed() {
    return ++clusters;
  }

  boolean isLinked(SimulatedPeer from, PeerId to, long life) {
    SimulatedPeer there = byId.get(to);
    return there.running
        && there.life == life
        && there.pausedUntilMillis <= now()
        && !isCut(from.id, to)
        && !isCut(to, from.id);
  }

  /** Returns whether all members reach each other, so that the cluster can admit peers. */
  boolean isConverged(ClusterState cluster) {
    return cluster.members().keySet().stream()
        .map(byId::get)
        .allMatch(one ->
            cluster.members().entrySet().stream()
                .allMatch(other -> isLinked(one, other.getKey(), other.getValue())));
  }

  void send(SimulatedPeer from, PeerId to, Consumer<SimulatedPeer> action) {
    send(from.id, to, new Sent(from.life, action, Channel.REMOTING));
  }

  /** Sends an internal message of Pekko's cluster. Such a message also reaches removed members. */
  void gossip(SimulatedPeer from, PeerId to, Consumer<SimulatedPeer> action) {
    send(from.id, to, new Sent(from.life, action, Channel.CLUSTER));
  }

  void probe(SimulatedPeer from, PeerId to, Consumer<SimulatedPeer> action) {
    send(from.id, to, new Sent(from.life, action, Channel.LINK));
  }

  private void send(PeerId from, PeerId to, Sent sent) {
    if (badLinks.isBad(from, to)) {
      badLinks.send(from, to, sent.channel() == Channel.LINK, () -> receive(from, to, sent));
    } else {
      network.send(from, to, sent);
    }
  }

  private void receive(PeerId from, PeerId to, Sent sent) {
    if (isCut(from, to)) {
      return;
    }
    long busyMillis =
        Math.max(busyUntil.getOrDefault(from, 0L), busyUntil.getOrDefault(to, 0L)) - now();
    if (busyMillis > 0 && sent.channel() != Channel.LINK) {
      time.after(busyMillis, () -> receive(from, to, sent));
      return;
    }
    SimulatedPeer there = byId.get(to);
    whenAwake(
        there,
        () -> {
          if (!there.running) {
            return;
          }
          SimulatedPeer sender = byId.get(from);
          boolean removed =
              there.cluster().filter(it -> it.hasRemoved(from, sent.life())).isPresent();
          if (sent.channel() != Channel.REMOTING) {
            sent.action().accept(there);
          } else if (removed && sender.running && sender.life == sent.life()) {
            gossip(there, from, it -> it.quarantinedBy(there.address));
          } else if (!removed && !isQuarantined(there, sender, sent.life())) {
            sent.action().accept(there);
          }
        });
  }

  /** Returns whether the sender's system has removed the receiver and so sends nothing to it. */
  private static boolean isQuarantined(SimulatedPeer there, SimulatedPeer sender, long life) {
    return sender.life == life
        && sender.cluster().filter(it -> it.hasRemoved(there.id, there.life)).isPresent();
  }

  static List<PeerId> ids(Collection<SimulatedPeer> of) {
    return of.stream().map(peer -> peer.id).toList();
  }
}
