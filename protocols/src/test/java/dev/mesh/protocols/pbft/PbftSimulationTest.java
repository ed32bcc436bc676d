package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.pbft.PbftSimulation.Fault;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PbftSimulationTest {
  private static final List<Integer> SIZES = List.of(4, 4, 7, 4, 7, 4, 10);

  private static PbftSimulation simulation(long seed) {
    return new PbftSimulation(SIZES.get(Math.floorMod(seed, SIZES.size())), seed);
  }

  @Test
  void agreesAndMakesProgressDespiteByzantineReplicas() {
    Seeds.run(50, seed -> simulation(seed).run());
  }

  @Test
  void twoColludingPrimariesCannotSplitSevenReplicas() {
    Seeds.run(4, seed -> new PbftSimulation(7, seed).run(Fault.ACCOMPLICE, Fault.ACCOMPLICE));
  }

  /** The first 12 seeds give both primaries each fault, and the first 144 draw each pair. */
  @Test
  @Tag("lane2")
  void sevenReplicasOutlastTwoFaultyPrimariesInARow() {
    Fault[] faults = Fault.values();
    Seeds.run(
        faults.length,
        seed -> {
          Fault first = faults[Math.floorMod(seed, faults.length)];
          Fault next = faults[Math.floorMod(seed + 1 + (seed - 1) / faults.length, faults.length)];
          return new PbftSimulation(7, seed).run(first, next);
        });
  }

  @Test
  void aPrimaryCannotStarveAClientThatGivesCallsUp() {
    Seeds.run(8, seed -> simulation(seed).runUnder(new Attacker.Starver(), 6));
  }

  @Test
  void aPrimaryThatOneBackupCatchesEquivocatingIsReplaced() {
    Seeds.run(
        8,
        seed -> {
          long view = simulation(seed).runUnder(new Attacker.Concealer(), 1);
          assertEquals(1, view);
          return view;
        });
  }
}
