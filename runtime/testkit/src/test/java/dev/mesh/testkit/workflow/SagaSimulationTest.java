package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that the books of an exact saga balance however it ends, see {@link SagaPlay}. It has the
 * properties of {@link WorkflowSimulationTest}.
 */
@Timeout(1_800)
class SagaSimulationTest {
  private static final int USUAL_SEEDS = 200;

  /** The profile {@code long} multiplies this by five. */
  private static final int MANY_SEEDS = 4_000;

  /** The words of the bank's journal that the usual seeds must draw. */
  private static final List<String> EVENTS =
      List.of(
          "RELEASE",
          "REFUND",
          "STUCK",
          "SUPPLY book",
          "SUPPLY child",
          "CONTINUED",
          "WRONG_VERSION",
          "ENDS COMPLETED",
          "ENDS FAILED",
          "ENDS CANCELLED",
          "ENDS EXPIRED");

  @Test
  void booksBalance() {
    List<String> missing = new ArrayList<>(EVENTS);
    WorkflowSimulationTest.seeds(USUAL_SEEDS)
        .forEach(seed -> missing.removeIf(play(seed)::contains));
    if (WorkflowSimulationTest.seeds(USUAL_SEEDS).count() >= USUAL_SEEDS) {
      assertEquals(List.of(), missing, "no seed has drawn these events");
    }
  }

  @Test
  void booksBalanceInRareRaces() {
    play(208);
    play(806); // a retry of a failure whose settling has waited for a lost try
    play(6618); // a cancel overtakes the first report of an uncancellable handler
  }

  @Test
  @Tag("long")
  void booksBalanceForManySeeds() {
    WorkflowSimulationTest.seeds(MANY_SEEDS).forEach(SagaSimulationTest::play);
  }

  /** Returns the bank's journal. */
  static String play(long seed) {
    SagaPlay play = new SagaPlay(seed);
    try {
      play.play();
      return play.bank.toString();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed %d fails (replay it with -Dmesh.sim.seed=%d): %s%n%s"
              .formatted(seed, seed, e, play.operator.describe()),
          e);
    }
  }
}
