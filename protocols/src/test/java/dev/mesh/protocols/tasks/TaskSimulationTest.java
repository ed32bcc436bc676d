package dev.mesh.protocols.tasks;

import dev.mesh.protocols.simulation.Seeds;
import org.junit.jupiter.api.Test;

class TaskSimulationTest {
  @Test
  void everyAcceptedTaskEndsOnceDespiteFaults() {
    Seeds.run(6, seed -> new TaskSimulation(seed).run());
  }
}
