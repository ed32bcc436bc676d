package dev.mesh.protocols.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.gossip.GossipMessage;
import dev.mesh.protocols.gossip.GossipSettings;
import dev.mesh.protocols.gossip.PeerFacts;
import dev.mesh.protocols.gossip.aggregation.AggregationMessage;
import dev.mesh.protocols.simulation.GossipSimulation.Aggregated;
import dev.mesh.protocols.simulation.GossipSimulation.Spread;
import dev.mesh.protocols.simulation.GossipSimulation.Traffic;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the guarantees of gossip in whole meshes. */
@Tag("simulation")
class GossipSimulationTest {
  private static final int LIMIT = 100;
  private static final GossipSettings DEFAULT = GossipSettings.DEFAULT;

  @Test
  void anUpdateReachesAllPeersWithinTheBound() {
    Seeds.run(
        3,
        seed -> {
          Spread spread = mesh(seed, 500, 0).measureSpread(LIMIT);
          assertTrue(spread.rounds().orElseThrow() <= bound(500), spread.toString());
          return spread.hashCode();
        });
  }

  @Test
  void anUpdateReachesTenThousandPeersWithinTheBound() {
    Spread spread = mesh(1, 10_000, 0).measureSpread(LIMIT);
    assertTrue(spread.rounds().orElseThrow() <= bound(10_000), spread.toString());
  }

  @Test
  void lossOnlyDelaysTheSpread() {
    Seeds.run(
        3,
        seed -> {
          Spread spread = mesh(seed, 500, 0.2).measureSpread(LIMIT);
          assertTrue(spread.rounds().orElseThrow() <= 1.5 * bound(500), spread.toString());
          return spread.hashCode();
        });
  }

  @Test
  void theTrafficOfAPeerDoesNotGrowWithTheMesh() {
    GossipSimulation small = mesh(1, 100, 0);
    GossipSimulation large = mesh(1, 4000, 0);
    Traffic smallIdle = small.measureIdle(3);
    Traffic largeIdle = large.measureIdle(3);
    assertEquals(smallIdle.messages(), largeIdle.messages());
    assertEquals(smallIdle.bytes(), largeIdle.bytes());
    double smallBytes = 0;
    double largeBytes = 0;
    for (int i = 0; i < 5; i++) {
      smallBytes += small.measureSpread(LIMIT).traffic().bytes();
      largeBytes += large.measureSpread(LIMIT).traffic().bytes();
    }
    assertTrue(largeBytes <= 1.2 * smallBytes, smallBytes + " and " + largeBytes);
  }

  @Test
  void anEpochFindsMeanCountAndExtremesDespiteLoss() {
    Seeds.run(
        3,
        seed -> {
          Aggregated told = mesh(seed, 300, 0.2).measureAggregation();
          int last = told.meanErrors().size() - 1;
          assertTrue(told.meanErrors().get(last) < 0.01, told.toString());
          assertTrue(told.countErrors().get(last) < 0.05, told.toString());
          assertTrue(told.extremesKnown().isPresent(), told.toString());
          return told.hashCode();
        });
  }

  @Test
  void aPeerThatAllDistrustStillGetsAndSpreadsUpdates() {
    Seeds.run(
        3,
        seed -> {
          GossipSimulation mesh = mesh(seed, 500, 0);
          mesh.distrust(7);
          Spread told = mesh.measureSpreadFrom(8, LIMIT);
          Spread heard = mesh.measureSpreadFrom(7, LIMIT);
          assertTrue(told.rounds().orElseThrow() <= bound(500), told.toString());
          assertTrue(heard.rounds().orElseThrow() <= bound(500), heard.toString());
          return 31L * told.hashCode() + heard.hashCode();
        });
  }

  private static double bound(int peers) {
    return 1.5 * Math.log(peers) / Math.log(2) + 3;
  }

  private static GossipSimulation mesh(long seed, int peers, double loss) {
    return new GossipSimulation(
        peers, loss, DEFAULT, new SplittableRandom(seed)::nextInt, GossipSimulationTest::size);
  }

  /** Returns an approximate size. The real serializer is in another module. */
  private static int size(Object message) {
    return switch (message) {
      case GossipMessage.Branches it -> it.branches().size() * GossipMessage.Branch.WEIGHT;
      case GossipMessage.Buckets it ->
          it.buckets().stream().mapToInt(GossipMessage.Bucket::weight).sum();
      case GossipMessage.Updates it -> it.facts().stream().mapToInt(PeerFacts::weight).sum();
      case AggregationMessage.Share _ -> 200;
      default -> 60;
    };
  }
}
