package dev.mesh.protocols.pbft;

import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import org.junit.jupiter.api.Test;

class PbftSimulationTest {
  private static final List<Integer> SIZES = List.of(4, 4, 7, 4, 7, 4, 10);

  @Test
  void agreesAndMakesProgressDespiteByzantineReplicas() {
    Seeds.run(
        400, seed -> new PbftSimulation(SIZES.get(Math.floorMod(seed, SIZES.size())), seed).run());
  }
}
