package dev.mesh.protocols.tasks.turns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TurnsSimulationTest {

  private static final int USUAL_SEEDS = 80;

  @Test
  void keysAndLimitsKeepTheirPromises() {
    Set<String> met = new TreeSet<>();
    Seeds.run(USUAL_SEEDS, seed -> new TurnsSimulation(new SeededRandom(seed), met).run());
    if (Long.getLong("mesh.sim.seed") == null) {
      Set<String> missing =
          new TreeSet<>(
              List.of(
                  "DEBOUNCE",
                  "SINGLETON",
                  "KEY_FULL",
                  "OVERTAKEN",
                  "restore",
                  "own key",
                  "completed child of a cancelled parent",
                  "largest state",
                  "expired state",
                  "continued head",
                  "permanent failure",
                  "failed child",
                  "skipped head",
                  "silent run",
                  "stopped head",
                  "clean-up behind a keyed child",
                  "may be a deadlock",
                  "tasks wait for the key"));
      missing.removeAll(met);
      assertEquals(Set.of(), missing, "what no seed has met");
    }
  }
}
