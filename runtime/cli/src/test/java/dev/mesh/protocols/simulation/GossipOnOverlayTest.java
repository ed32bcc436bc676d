package dev.mesh.protocols.simulation;

import static dev.mesh.protocols.simulation.GossipSimulation.ZONES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.gossip.GossipSettings;
import dev.mesh.protocols.overlay.OverlaySettings;
import dev.mesh.protocols.simulation.GossipSimulation.Spread;
import java.util.List;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests gossip along the neighbours of an overlay at rest, under loss, crashes and partitions. */
@Tag("simulation")
@Tag("lane2")
class GossipOnOverlayTest {
  private static final int REPAIR_ROUNDS = 100;

  @Test
  void updatesReachTheSurvivorsBeforeAndAfterTheOverlayIsRepaired() {
    Seeds.run(3, seed -> new Mesh(seed).crash());
  }

  @Test
  void aPartitionHealsWithoutAnyNeighbourAcrossIt() {
    Seeds.run(3, seed -> new Mesh(seed).partition(seed % 3 != 0));
  }

  /** Gossip is never told of a failure here, so it also wastes messages on unreachable peers. */
  private static final class Mesh {
    private final SeededRandom random;
    private final int count;
    private final OverlaySimulation overlay;
    private final GossipSimulation gossip;
    private final int bound;

    Mesh(long seed) {
      random = new SeededRandom(seed);
      count = (int) random.between(24, 120);
      int loss = random.pick(List.of(0, 5, 20));
      overlay =
          new OverlayFigures.Setup(count, ZONES, loss, OverlaySettings.DEFAULT)
              .settle(random.fork(), message -> 1);
      gossip =
          new GossipSimulation(count, loss / 100.0, GossipSettings.DEFAULT, random, message -> 1);
      bound = (int) (1.5 * (1.5 * Math.log(count) / Math.log(2) + 3));
    }

    long crash() {
      overlay.kill(1 + random.below(count / 3));
      long trace = spreadFrom(0);
      assertRepairs();
      return 31 * trace + spreadFrom(0);
    }

    long partition(boolean isAlongZones) {
      IntPredicate side = isAlongZones ? it -> it % ZONES == 1 : it -> it % 2 == 1;
      overlay.cut(side);
      overlay.rounds(2 * OverlaySettings.DEFAULT.maxAge());
      for (int i = 0; i < count; i++) {
        for (int neighbour : overlay.neighboursOf(i)) {
          assertEquals(side.test(i), side.test(neighbour), "a neighbour across the cut");
        }
      }
      long trace = 31L * spreadFrom(0) + spreadFrom(1);
      gossip.measureIdle(random.pick(List.of(10, 70))); // no rumour is left; after 60 all are quiet
      assertTrue(gossip.roundsUntilAgreed(0).isEmpty(), "an update has crossed the cut");
      overlay.heal();
      assertTrue(gossip.roundsUntilAgreed(2 * bound).isPresent(), "the sides still differ");
      assertRepairs();
      return 31 * trace + spreadFrom(0);
    }

    private int spreadFrom(int origin) {
      gossip.follow(overlay);
      Spread spread = gossip.measureSpreadFrom(origin, bound);
      assertTrue(spread.rounds().isPresent(), spread::toString);
      return spread.hashCode();
    }

    private void assertRepairs() {
      assertTrue(
          overlay.roundsUntilRepaired(REPAIR_ROUNDS) < REPAIR_ROUNDS,
          () -> "never repaired: " + overlay.measure());
    }
  }
}
