package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.pbft.EpochSimulation.Situation;
import dev.mesh.protocols.simulation.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lane2")
class EpochSimulationTest {
  private static final int SEEDS = 40;

  @Test
  void eachEpochHasOneSuccessorAndEachRequestRunsOnce() {
    Set<Enum<?>> drawn = new HashSet<>();
    Set<Long> seeds = new HashSet<>();
    Seeds.run(
        SEEDS,
        seed -> {
          seeds.add(seed);
          return new EpochSimulation(seed, drawn).run();
        });
    if (LongStream.rangeClosed(1, SEEDS).allMatch(seeds::contains)) {
      List<Enum<?>> missing = new ArrayList<>(List.of(Situation.values()));
      missing.addAll(List.of(EpochOperators.Edit.values()));
      missing.addAll(List.of(EpochPeer.Step.values()));
      missing.removeAll(drawn);
      assertEquals(List.of(), missing, "what no seed has drawn");
    }
  }
}
