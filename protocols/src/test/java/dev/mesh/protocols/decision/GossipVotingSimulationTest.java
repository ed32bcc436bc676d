package dev.mesh.protocols.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.decision.Decision.Status;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Lets voters send contradictory votes to all peers, while the network loses, repeats and delays
 * tallies, and peers crash before or after their writes to disk.
 */
@Tag("lane2")
class GossipVotingSimulationTest {
  private static final long DEADLINE = 40_000;
  private static final long SPREADING = 5_000;
  private static final List<PeerId> PEERS =
      IntStream.range(0, 4).mapToObj(i -> new PeerId("p" + i)).toList();
  private static final List<String> VOTERS = List.of("p0", "p1", "ada", "bob", "eve");

  @Test
  void allPeersFindTheSameOutcomeIfTheFaultsEndBeforeTheDeadline() {
    Seeds.run(
        100,
        seed -> {
          Simulation run = new Simulation(seed, DEADLINE / 2).run();
          assertEquals(1, Set.copyOf(run.outcomes.values()).size());
          assertEquals(VOTERS.size(), run.firstVotes.size());
          assertFalse(run.outcomes.containsValue(Status.EXPIRED));
          return run.trace;
        });
  }

  @Test
  void noPeersFindOppositeOutcomesIfTheFaultsOutlastTheCount() {
    Seeds.run(100, seed -> new Simulation(seed, DEADLINE + 2 * SPREADING).run().trace);
  }

  @Test
  void clocksThatJumpBothWaysCauseNoOppositeOutcomesAndKeepNoDecisionOpen() {
    Seeds.run(50, seed -> new Simulation(seed, DEADLINE / 2).withJumps().run().trace);
  }

  @Test
  void aVoteFromBeforeTheDeadlineMayReachItsTellerAfterIt() {
    Motion motion = new Motion("d", Optional.empty(), "", List.of("p1"), 1, 0, DEADLINE);
    GossipVoting asked = new GossipVoting(PEERS.get(0), Optional.empty());
    GossipVoting teller = new GossipVoting(PEERS.get(1), Optional.empty());
    asked.propose(Tally.open(motion, Set.copyOf(PEERS), Ring.of(Map.of()), SPREADING), 2);

    assertEquals(Optional.empty(), asked.vote("d", "p1", true, DEADLINE - 1));
    teller.receive(asked.ownTallies(DEADLINE).get(0), DEADLINE + 1);

    assertEquals(Status.APPROVED, teller.all().get(0).status());
  }

  @Test
  void aDecisionFromAClockThatWasAheadIsCountedForItsDuration() {
    Motion motion = new Motion("d", Optional.empty(), "", List.of("p1"), 1, 9_000, DEADLINE);
    GossipVoting peer = new GossipVoting(PEERS.get(0), Optional.empty());
    peer.propose(Tally.open(motion, Set.copyOf(PEERS), Ring.of(Map.of()), SPREADING), 2);
    peer.tick(0, 0);
    peer.tick(35_999, 35_999);
    assertEquals(Status.OPEN, peer.all().get(0).status());
    peer.tick(36_000, 36_000);
    assertEquals(Status.EXPIRED, peer.all().get(0).status());
  }

  private static final class Simulation {
    final Map<PeerId, Status> outcomes = new HashMap<>();
    final Map<String, Boolean> firstVotes = new TreeMap<>();
    long trace;

    private final EventQueue events = new EventQueue();
    private final SeededRandom draws;
    private final Network<Bytes> network;
    private final long faultsUntil;
    private final Map<PeerId, GossipVoting> cores = new HashMap<>();
    private final Map<PeerId, Bytes> disks = new HashMap<>();
    private final Map<PeerId, Long> aheadMillis = new HashMap<>();

    Simulation(long seed, long faultsUntil) {
      this.draws = new SeededRandom(seed);
      this.faultsUntil = faultsUntil;
      this.network =
          new Network<>(
              events,
              draws,
              (from, to, tally) ->
                  step(to, core -> core.receive(Tally.fromBytes(tally), nowAt(to))));
      PEERS.forEach(this::restart);
    }

    /** Moves the clocks to and fro for a while, and leaves all of them an hour behind. */
    Simulation withJumps() {
      for (int jump = 0; jump < 8; jump++) {
        events.after(
            draws.below(10_000),
            () -> aheadMillis.put(draws.pick(PEERS), draws.below(200_000) - 150_000L));
      }
      events.after(10_000, () -> PEERS.forEach(peer -> aheadMillis.put(peer, -3_600_000L)));
      return this;
    }

    private long nowAt(PeerId peer) {
      return events.now() + aheadMillis.getOrDefault(peer, 0L);
    }

    Simulation run() {
      Motion motion = new Motion("d", Optional.empty(), "", VOTERS, 0.6, 0, DEADLINE);
      Ring ring = Ring.of(PEERS.stream().collect(Collectors.toMap(peer -> peer, peer -> "")));
      while (disks.isEmpty()) {
        step(
            PEERS.get(0),
            core ->
                core.propose(Tally.open(motion, Set.copyOf(PEERS), ring, SPREADING), PEERS.size()));
      }
      network.setFaults(draws.below(95), 10, 3_000);
      IntStream.range(0, draws.below(20))
          .forEach(i -> network.cut(draws.pick(PEERS), draws.pick(PEERS)));
      events.after(faultsUntil, network::heal);
      events.after(faultsUntil, () -> network.setFaults(0, 0, 50));
      PEERS.forEach(this::round);
      events.run(2 * DEADLINE, () -> false);

      assertEquals(Set.copyOf(PEERS), outcomes.keySet());
      for (GossipVoting core : cores.values()) {
        core.tick(DEADLINE + SPREADING + Tally.RETENTION_MILLIS, events.now());
        assertEquals(List.of(), core.all());
      }
      return this;
    }

    private void round(PeerId peer) {
      step(peer, core -> core.vote("d", draws.pick(VOTERS), draws.chance(50), nowAt(peer)));
      step(peer, core -> core.tick(nowAt(peer), events.now()));
      cores
          .get(peer)
          .ownTallies(nowAt(peer))
          .forEach(tally -> network.send(peer, draws.pick(PEERS), tally.toBytes()));
      events.after(draws.between(300, 700), () -> round(peer));
    }

    private void step(PeerId peer, Consumer<GossipVoting> input) {
      input.accept(cores.get(peer));
      if (events.now() < faultsUntil && draws.chance(10)) {
        restart(peer);
      }
      cores.get(peer).takeUnsaved().ifPresent(state -> disks.put(peer, state));
      cores.get(peer).all().forEach(decision -> check(peer, decision));
    }

    private void restart(PeerId peer) {
      cores.put(peer, new GossipVoting(peer, Optional.ofNullable(disks.get(peer))));
    }

    private void check(PeerId peer, Decision decision) {
      trace = 31 * trace + decision.votes().hashCode() + events.now();
      decision
          .votes()
          .forEach((voter, approves) ->
              assertEquals(
                  firstVotes.computeIfAbsent(voter, any -> approves),
                  approves,
                  "a voter has two votes"));
      if (!decision.isOpen()) {
        outcomes.putIfAbsent(peer, decision.status());
      }
      assertEquals(
          outcomes.getOrDefault(peer, Status.OPEN), decision.status(), "an outcome has changed");
      assertFalse(
          outcomes.values().containsAll(List.of(Status.APPROVED, Status.REJECTED)),
          "opposite outcomes");
    }
  }
}
