package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that each acknowledged signal has its effect once, in order and as its sender, or is
 * unread; see {@link MailPlay}. It has the properties of {@link WorkflowSimulationTest}.
 */
@Timeout(1_800)
class MailboxSimulationTest {
  private static final int USUAL_SEEDS = 100;

  /** The profile {@code long} multiplies this by five. */
  private static final int MANY_SEEDS = 1_000;

  /** The words of the journal that the usual seeds must draw. */
  private static final List<String> EVENTS =
      List.of(
          "heard:",
          "taken:",
          "mesh.until",
          "stop:book",
          "undone:",
          "recall",
          "deliver",
          "AGAIN",
          "BOUNCED",
          "CONTINUED",
          "UNREAD parked:",
          ":earlier.",
          "ANSWER reply",
          "ANSWER rejected",
          "ANSWER aside",
          "ANSWER none",
          "ENDS COMPLETED",
          "ENDS FAILED",
          "ENDS CANCELLED");

  @Test
  void noSignalIsLost() {
    List<String> missing = new ArrayList<>(EVENTS);
    WorkflowSimulationTest.seeds(USUAL_SEEDS)
        .forEach(seed -> missing.removeIf(play(seed)::contains));
    if (WorkflowSimulationTest.seeds(USUAL_SEEDS).count() >= USUAL_SEEDS) {
      assertEquals(List.of(), missing, "no seed has drawn these events");
    }
  }

  @Test
  @Tag("long")
  void noSignalIsLostForManySeeds() {
    WorkflowSimulationTest.seeds(MANY_SEEDS).forEach(MailboxSimulationTest::play);
  }

  @ParameterizedTest
  @ValueSource(
      longs = {
        815, // an ending awaits a lost try of a step whose failure the handler has caught
        5_270, // a clean-up replies, and later tasks take the id
        7_849 // a cancel overtakes the first report of the kind
      })
  void rareSeedsPass(long seed) {
    play(seed);
  }

  /** Returns the journal. */
  static String play(long seed) {
    MailPlay play = new MailPlay(seed);
    try {
      play.play();
      return play.register.toString();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          "seed %d fails (replay it with -Dmesh.sim.seed=%d): %s%n%s"
              .formatted(seed, seed, e, play.senders.describe()),
          e);
    }
  }
}
