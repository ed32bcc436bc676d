package dev.mesh.protocols.pbft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.pbft.EpochSimulation.Faults;
import dev.mesh.protocols.pbft.EpochSimulation.Plot;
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
  @Test
  void eachEpochHasOneSuccessorAndEachRequestRunsOnce() {
    List<Enum<?>> wanted = new ArrayList<>(List.of(Situation.values()));
    wanted.addAll(List.of(EpochOperators.Edit.values()));
    wanted.addAll(List.of(EpochPeer.Step.values()));
    run(40, Faults.ONE, wanted);
  }

  @Test
  void replicasChangeDespiteTwoLiarsAmongSeven() {
    run(12, Faults.ALL_LIARS, List.of(Plot.values()));
  }

  private static void run(int usualSeeds, Faults faults, List<Enum<?>> wanted) {
    Set<Enum<?>> drawn = new HashSet<>();
    Set<Long> seeds = new HashSet<>();
    Seeds.run(
        usualSeeds,
        seed -> {
          seeds.add(seed);
          return new EpochSimulation(seed, faults, drawn).run();
        });
    if (LongStream.rangeClosed(1, usualSeeds).allMatch(seeds::contains)) {
      List<Enum<?>> missing = wanted.stream().filter(it -> !drawn.contains(it)).toList();
      assertEquals(List.of(), missing, "what no seed has drawn");
    }
  }
}
