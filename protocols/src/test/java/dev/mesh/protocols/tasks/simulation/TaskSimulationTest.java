package dev.mesh.protocols.tasks.simulation;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import dev.mesh.protocols.tasks.desk.EndingSimulation;
import dev.mesh.protocols.tasks.desk.SignalSimulation;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class TaskSimulationTest {
  private static final int USUAL_SEEDS = 12;
  private static final int MORE_SEEDS = 150;
  private static final int MANY_SEEDS = 1_000;

  @Test
  void keepsItsPromises() {
    Seeds.run(USUAL_SEEDS, seed -> run(seed, new Coverage()));
  }

  @Test
  void exactTasksEndAfterTheirChildren() {
    Seeds.run(USUAL_SEEDS, seed -> new EndingSimulation(seed, drawn -> {}).run());
  }

  @Test
  void eachSignalIsTakenOncePassedOnOrUnread() {
    Seeds.run(USUAL_SEEDS / 3, seed -> new SignalSimulation(seed, drawn -> {}).run());
  }

  /** A caller waits for a task that is run again, and that is not kept after its end. */
  @Test
  @Tag("lane2")
  void aRareSeedPasses() {
    assertEquals(runRare(565), runRare(565));
  }

  /** A task with a key fails behind its predecessor, and gets the key by a rerun. */
  @Test
  @Tag("lane2")
  void aRerunSeesTheStateOfItsKey() {
    assertDoesNotThrow(() -> runRare(516));
  }

  /** The clock is set back while a due task waits behind a delayed one of its key. */
  @Test
  @Tag("lane2")
  void aKeyKeepsItsOrderWhenTheClockGoesBack() {
    assertDoesNotThrow(() -> runRare(894));
  }

  /** The report of a first step comes after the end of its run (834), or before a retry (841). */
  @Test
  @Tag("lane2")
  void aLateReportOfAFirstStepLeadsToACleanup() {
    assertDoesNotThrow(() -> runRare(834));
    assertDoesNotThrow(() -> runRare(841));
  }

  @Test
  @Tag("lane2")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void drawsEveryCallAndCommand() {
    assertEquals(Set.of(), coverageOf(MORE_SEEDS).missingCalls(), "what no seed has drawn");
  }

  @Test
  @Tag("long")
  void meetsEveryAnswerAndBound() {
    assertEquals(Set.of(), coverageOf(MANY_SEEDS).missing(), "what no seed has met");
  }

  private static Coverage coverageOf(int seeds) {
    Coverage coverage = new Coverage();
    LongStream.rangeClosed(1, seeds)
        .parallel()
        .forEach(seed -> assertDoesNotThrow(() -> run(seed, coverage), "seed " + seed));
    LongStream.rangeClosed(1, seeds / 10)
        .forEach(seed ->
            assertDoesNotThrow(
                () -> new EndingSimulation(seed, coverage::add).run(), "ending " + seed));
    LongStream.rangeClosed(1, seeds / 50)
        .forEach(seed ->
            assertDoesNotThrow(
                () -> new SignalSimulation(seed, coverage::add).run(), "signals " + seed));
    return coverage;
  }

  private static long run(long seed, Coverage coverage) {
    return run(simulationOf(seed, coverage));
  }

  /** Returns a hash of all entries and verdicts. */
  private static long run(TaskSimulation simulation) {
    return simulation.run().stream().map(LedgerLog::entries).toList().hashCode();
  }

  /** These seeds meet their cases only if no answer waits. */
  private static long runRare(long seed) {
    return run(simulationOf(seed, new Coverage()).answeringAtOnce());
  }

  private static TaskSimulation simulationOf(long seed, Coverage coverage) {
    SeededRandom draws = new SeededRandom(seed);
    return new TaskSimulation(Scenario.draw(draws), draws, coverage);
  }
}
