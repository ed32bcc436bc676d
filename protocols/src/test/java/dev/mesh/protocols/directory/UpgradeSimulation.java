package dev.mesh.protocols.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import dev.mesh.protocols.simulation.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Simulates the directory while operators upgrade, roll back, stop, add and remove peers, and hold
 * and release the level. Reports are lost, repeated and committed in any order. Peers learn of
 * directories late, and crash between their writes. Every step checks that no registered peer runs
 * a build that lacks the committed level.
 */
final class UpgradeSimulation {
  private static final List<Build> BUILDS =
      List.of(new Build("1", 1, 1), new Build("2", 1, 2), new Build("3", 1, 3));
  private static final Build NEWEST = BUILDS.get(2);
  private static final int MAX_PEERS = 4;

  /** A peer: its data folder, and its process if that runs. */
  private static final class Peer {
    Directory stored;
    int promised = Build.BASE_LEVEL;
    Optional<BuildReporter> running = Optional.empty();

    Peer(Directory stored) {
      this.stored = stored;
    }
  }

  private final SeededRandom random;
  private final SortedMap<PeerId, Peer> peers = new TreeMap<>();
  private final List<Directory> committed = new ArrayList<>(List.of(Directory.EMPTY));
  private final List<Report> inFlight = new ArrayList<>();

  UpgradeSimulation(SeededRandom random) {
    this.random = random;
    register();
    register();
  }

  void step() {
    PeerId id = random.pick(List.copyOf(peers.keySet()));
    int action = random.below(100);
    if (action < 25) {
      learn(id, committed.get(committed.size() - 1 - random.below(Math.min(3, committed.size()))));
    } else if (action < 50) {
      report(id);
    } else if (action < 80) {
      commitAnyReport();
    } else if (action < 92) {
      start(id, random.pick(BUILDS));
    } else if (action < 93) {
      peers.get(id).running = Optional.empty();
    } else if (action < 98) {
      hold(random.chance(40));
    } else if (action < 99 && peers.size() < MAX_PEERS) {
      register();
    } else if (peers.size() > 2) {
      peers.remove(id);
      commit(latest().levels().withPeers(peers.keySet()));
    }
    checkInvariants();
  }

  /** Upgrades all peers and ends all faults. The level must then rise to the highest. */
  void assertUpgradeCompletes() {
    peers.keySet().forEach(id -> start(id, NEWEST));
    hold(false);
    for (int round = 0; round < 5; round++) {
      inFlight.forEach(this::commit);
      inFlight.clear();
      peers.keySet().forEach(id -> learn(id, latest()));
      peers.keySet().forEach(this::report);
      checkInvariants();
    }
    assertEquals(NEWEST.maxLevel(), level());
    assertEquals(List.of(), inFlight, "no report is due");
  }

  int level() {
    return latest().levels().current();
  }

  long hash() {
    return committed.stream().map(Directory::toBytes).toList().hashCode();
  }

  /** Registers a newcomer, which has checked its build against the directory before. */
  private void register() {
    PeerId id = new PeerId("p" + committed.size());
    peers.put(id, new Peer(latest()));
    start(id, random.pick(BUILDS));
    commit(latest().levels().withPeers(peers.keySet()));
  }

  private void start(PeerId id, Build build) {
    Peer peer = peers.get(id);
    peer.running =
        Optional.of(new BuildReporter(id, build))
            .filter(it -> it.objection(peer.stored, peer.promised).isEmpty());
  }

  private void learn(PeerId id, Directory directory) {
    Peer peer = peers.get(id);
    if (peer.running.isPresent() && directory.version() > peer.stored.version()) {
      assertEquals(Optional.empty(), peer.running.get().objection(directory, peer.promised));
      peer.stored = directory;
    }
  }

  private void report(PeerId id) {
    Peer peer = peers.get(id);
    peer.running.ifPresent(reporter -> {
      peer.promised = reporter.promise(peer.stored);
      reporter.report(peer.stored).ifPresent(inFlight::add);
    });
  }

  private void commitAnyReport() {
    if (!inFlight.isEmpty()) {
      int chosen = random.below(inFlight.size());
      Report report = random.chance(30) ? inFlight.get(chosen) : inFlight.remove(chosen);
      if (!random.chance(10)) {
        commit(report);
      }
    }
  }

  private void commit(Report report) {
    commit(latest().levels().afterReport(report, peers.keySet()));
  }

  private void hold(boolean held) {
    commit(latest().levels().withHold(held, peers.keySet()));
  }

  private void commit(FeatureLevels next) {
    FeatureLevels before = latest().levels();
    assertTrue(next.current() >= before.current(), "the level falls");
    assertTrue(!next.held() || next.current() == before.current(), "a held level rises");
    SortedMap<PeerId, PeerEntry> registry = new TreeMap<>();
    peers.keySet().forEach(id -> registry.put(id, new PeerEntry("", "", PeerStatus.ACTIVE)));
    if (!next.equals(before) || !registry.equals(latest().peers())) {
      Directory directory = new Directory(committed.size(), 1, registry, new TreeMap<>(), next);
      assertEquals(directory, Directory.fromBytes(directory.toBytes()));
      committed.add(directory);
    }
  }

  private void checkInvariants() {
    peers.forEach((id, peer) ->
        peer.running.ifPresent(
            it -> assertTrue(it.build().supports(level()), it + " runs at level " + level())));
  }

  private Directory latest() {
    return committed.get(committed.size() - 1);
  }
}
