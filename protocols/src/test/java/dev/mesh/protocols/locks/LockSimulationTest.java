package dev.mesh.protocols.locks;

import dev.mesh.protocols.simulation.Seeds;
import org.junit.jupiter.api.Test;

class LockSimulationTest {
  @Test
  void noTwoClientsBelieveInOneLockDespiteFaultsAndDriftingClocks() {
    Seeds.run(20, seed -> new LockSimulation(seed).run());
  }
}
