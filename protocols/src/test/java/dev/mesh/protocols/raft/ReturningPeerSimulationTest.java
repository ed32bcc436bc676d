package dev.mesh.protocols.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.raft.log.Entry;
import dev.mesh.protocols.raft.log.EntryType;
import dev.mesh.protocols.raft.log.Membership;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.Network;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Lets a peer return over a slow, long link while the group goes on writing and compacting. The
 * times are those of a real mesh. The sizes are 4,096 times smaller, so a chunk stands for 256 KiB.
 */
@Tag("lane2")
class ReturningPeerSimulationTest {
  private static final int SEEDS = 25;
  private static final long ENOUGH_DISK = 1 << 20;

  @Test
  void oneSnapshotFillsTheLinkAndTheLogFollows() {
    Seeds.run(
        SEEDS,
        seed -> {
          Return run = new Return(seed, ENOUGH_DISK);
          long start = run.events.now();
          run.until(() -> run.oracle.count("snapshots") > 0);
          long plainCopyMillis = run.snapshotBytes * 1_000L / run.link.bytesPerSecond();

          assertTrue(
              run.events.now() - start <= plainCopyMillis / 0.8 + 2_000,
              () ->
                  "%d ms, a plain copy %d ms".formatted(run.events.now() - start, plainCopyMillis));
          assertTrue(
              run.longestQueueMillis
                  <= 600 + 3_000L * SimulatedPeer.CHUNK / run.link.bytesPerSecond(),
              () -> "other messages wait " + run.longestQueueMillis + " ms");
          return run.finishWithOneSnapshot();
        });
  }

  @Test
  void aTransferOutlastsPausesAndLosses() {
    Seeds.run(
        SEEDS,
        seed -> {
          Return run = new Return(seed, ENOUGH_DISK);
          for (int pause = 0; pause < 3; pause++) {
            run.pass(run.draws.between(1_000, 3_000));
            run.network.cut(run.leader.id(), run.late.id());
            run.pass(run.draws.between(1, 15_000));
            run.network.heal(run.leader.id(), run.late.id());
          }
          run.shape(new Network.Shape(run.link.delayMillis(), run.link.bytesPerSecond(), 1));
          run.until(() -> run.oracle.count("snapshots") > 0);
          run.shape(run.link);
          return run.finishWithOneSnapshot();
        });
  }

  @Test
  void theKeptLogStaysWithinItsBoundAndTheStatusSaysThatItDoesNotReach() {
    Seeds.run(
        SEEDS,
        seed -> {
          Return run = new Return(seed, 200);
          run.pass(1_000);
          run.until(() -> !run.status().lag().orElseThrow().isInReach());
          assertEquals(0, run.oracle.count("snapshots"));

          run.maxKeptBytes = ENOUGH_DISK;
          run.until(() -> run.status().canTakeOver(run.leader.raft().lastIndex()));
          assertEquals(2, run.oracle.count("snapshots"));
          return run.oracle.trace();
        });
  }

  @Test
  void aPeerThatStaysAwayCostsNoDisk() {
    Return run = new Return(1, ENOUGH_DISK);
    run.until(() -> run.leader.keptBytes() > 0);
    run.late.crash();
    run.pass(55_000);
    assertTrue(run.leader.keptBytes() > 0);
    run.pass(10_000);
    assertEquals(0, run.leader.keptBytes());
    assertFalse(run.status().canTakeOver(run.leader.raft().lastIndex()));
  }

  /** A group of three, just after the start of a follower that the log no longer reaches. */
  private static final class Return {
    private static final List<PeerId> IDS =
        List.of(new PeerId("a"), new PeerId("b"), new PeerId("c"));
    private static final RaftSettings SETTINGS =
        new RaftSettings(
            new RaftSettings.Timing(600, 1_200, 150),
            new RaftSettings.Inflight(96, 64, 8_192, 1_024),
            new RaftSettings.LogLimits(240, 4_096, Scenario.MAX_LOG_BYTES, 256),
            new RaftSettings.Reads(8, false, 100));

    final EventQueue events = new EventQueue();
    final Oracle oracle = new Oracle(Membership.of(IDS));
    final Map<PeerId, SimulatedPeer> peers = new TreeMap<>();

    /** When each entry was last the newest one of the leader. */
    final NavigableMap<Long, Long> newestAt = new TreeMap<>();

    final SeededRandom draws;
    final Network<SimulatedPeer.Sent> network;
    final Network.Shape link;
    final int snapshotBytes;
    final SimulatedPeer leader;
    final SimulatedPeer late;
    long maxKeptBytes;
    long longestQueueMillis;

    Return(long seed, long maxKeptBytes) {
      this.maxKeptBytes = maxKeptBytes;
      draws = new SeededRandom(seed);
      // 4 to 100 Mbit/s
      link =
          new Network.Shape(
              draws.pick(List.of(0, 5, 35, 100)), draws.pick(List.of(120, 600, 3_000)), 0);
      snapshotBytes = (int) (link.bytesPerSecond() * draws.between(20, 40));
      network =
          new Network<>(
              events,
              draws.fork(),
              (from, to, sent) ->
                  peers.get(to).step(new Input.Receive(from, sent.incarnation(), sent.message())));
      network.setFaults(0, 0, 0);
      Scenario scenario =
          new Scenario(
              Scenario.Theme.ANYTHING,
              IDS,
              Membership.of(IDS),
              SETTINGS,
              0,
              0,
              new Scenario.Pauses(1, 1, 1, 1),
              0,
              snapshotBytes);
      IDS.forEach(id ->
          peers.put(
              id,
              new SimulatedPeer(
                  id, scenario, events, network, oracle, (request, answer) -> {}, draws.fork())));
      peers.values().forEach(SimulatedPeer::start);
      pass(5_000);
      leader = peers.values().stream().filter(SimulatedPeer::leads).findFirst().orElseThrow();
      late = peers.values().stream().filter(it -> !it.leads()).findFirst().orElseThrow();
      leader.step(new Input.PipelineSnapshots());
      late.crash();
      write(draws.between(15, 30));
      compact();
      pass(20_000);
      shape(link);
      late.start();
      watch();
    }

    void shape(Network.Shape shape) {
      network.setShape(leader.id(), late.id(), shape);
      network.setShape(late.id(), leader.id(), shape);
    }

    /** Writes at this share of the link's rate. */
    private void write(long percent) {
      Bytes command = SimulatedCommand.open().toBytes();
      leader.step(new Input.Propose(0, command));
      long bytes = new Entry(1, 1, EntryType.COMMANDS, command).size();
      events.after(bytes * 100_000 / (percent * link.bytesPerSecond()), () -> write(percent));
    }

    private void compact() {
      peers.values().forEach(peer -> peer.compact(peer.raft().appliedIndex(), maxKeptBytes));
      events.after(draws.between(500, 2_000), this::compact);
    }

    /** Checks the leader's judgement against the follower's own log. */
    private void watch() {
      longestQueueMillis =
          Math.max(longestQueueMillis, network.queuedMillis(leader.id(), late.id()));
      newestAt.put(leader.raft().lastIndex(), events.now());
      if (status().canTakeOver(leader.raft().lastIndex())) {
        Map.Entry<Long, Long> held = newestAt.floorEntry(late.raft().lastIndex());
        assertTrue(
            held != null && events.now() - held.getValue() <= 6_500,
            () -> "the follower counts, with " + held + " at " + events.now());
      }
      events.after(20, this::watch);
    }

    FollowerStatus status() {
      return leader.raft().followers().get(late.id());
    }

    void pass(long millis) {
      events.run(events.now() + millis, () -> false);
    }

    void until(BooleanSupplier condition) {
      events.run(events.now() + 300_000, condition);
      assertTrue(condition.getAsBoolean(), () -> "not reached over " + link + ": " + status());
    }

    long finishWithOneSnapshot() {
      until(() -> status().canTakeOver(leader.raft().lastIndex()));
      until(() -> leader.keptBytes() == 0);
      assertEquals(1, oracle.count("snapshots"));
      return oracle.trace();
    }
  }
}
