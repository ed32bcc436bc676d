package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which worker gets the retries of a task or a step, and above all the last one. */
class LastTriesTest extends MarketFixture {
  /** Lets a task with two retries fail twice at a suspect worker, beside one that is busy. */
  private void failTwice() {
    start("busy", "long", spec());
    programs.report(start("broken", "earlier", spec()), Outcome.FAILURE);
    programs.report(start("broken", "t", spec().retries(2)), Outcome.FAILURE);
    desk.pass(1_000);
    claim("broken", 9_000);
    desk.pass(2_000);
    programs.report(desk.claimed().get(0), Outcome.FAILURE);
    desk.pass(1_000);
    assertEquals(List.of(), claim("broken", 0));
    desk.pass(60_000);
    assertEquals(List.of(), claim("broken", 0));
  }

  @Test
  void aLastTryWaitsForABusyWorkerUntilThatWorkerHangs() {
    failTwice();
    desk.pass(3_540_000);
    assertEquals("t", claim("broken", 0).get(0).id());
  }

  @Test
  void aLastTryReturnsToAWorkerThatHasMadeUpForItsFailure() {
    failTwice();
    for (int i = 0; i < 4; i++) {
      programs.report(start("broken", "other" + i, spec()), Outcome.SUCCESS);
    }
    assertEquals("t", claim("broken", 0).get(0).id());
  }

  @Test
  void aLastTryAvoidsAFurtherWorkerThatHasLatelyFailed() {
    AwardedTask other = start("second", "other", spec());
    failTwice();
    programs.report(other, Outcome.FAILURE);
    assertEquals(List.of(), claim("second", 0));
    programs.report(start("second", "next", spec()), Outcome.SUCCESS);
    assertEquals(List.of(), claim("second", 0));
    assertEquals("t", claim("third", 0).get(0).id());
  }

  @Test
  void aLastTryLeavesAWorkerThatHasFailedItsTasksWhileItWasAlone() {
    failFive("broken", Outcome.FAILURE);
    programs.report(start("broken", "t", spec().retries(2)), Outcome.FAILURE);
    programs.report(next("broken"), Outcome.FAILURE);
    desk.submit("long");
    assertEquals("long", claim("busy", 0).get(0).id());
    for (int i = 0; i < 20; i++) {
      assertThrows(IndexOutOfBoundsException.class, () -> next("broken"));
    }
    assertEquals("t", claim("third", 0).get(0).id());
  }

  /** Lets a step fail, and waits for its retry or for other entries. */
  private void failStep(AwardedTask run, int number, boolean isNextTryLast, String... others) {
    String retry = "retry:poll:" + number;
    programs.report(
        run,
        Outcome.SUSPENDED,
        Wait.forAny(Stream.concat(Stream.of(retry), Stream.of(others)).toList()).toBytes(),
        new StepCommand.StartTimer(retry, 100, "not yet"),
        TryNote.failed("not yet", isNextTryLast).toCommand());
  }

  /** Returns the first task that a worker gets within 3 s. */
  private AwardedTask next(String name) {
    desk.pass(100);
    List<AwardedTask> got = claim(name, 0);
    desk.pass(2_900);
    return (got.isEmpty() ? claim(name, 0) : got).get(0);
  }

  @Test
  void aSingleFlakyTaskSavesNoTry() {
    desk.level = Build.LATEST_LEVEL;
    start("busy", "long", spec());
    failStep(start("sound", "t", spec()), 1, false);
    failStep(next("sound"), 2, true);
    assertEquals("t", next("sound").id());
  }

  @Test
  void aTaskThatAwaitsMoreThanItsRetrySavesNoTry() {
    desk.level = Build.LATEST_LEVEL;
    start("busy", "long", spec());
    programs.report(start("suspect", "earlier", spec()), Outcome.FAILURE);
    failStep(start("suspect", "only", spec()), 1, false);
    failStep(next("suspect"), 2, true);
    failStep(start("suspect", "t", spec()), 1, false, "signal:stop");
    failStep(next("suspect"), 2, true, "signal:stop");
    assertEquals("t", next("suspect").id());
    assertThrows(IndexOutOfBoundsException.class, () -> next("suspect"));
  }

  @Test
  void aSignalGivesNoLastTryToARestingWorker() {
    desk.level = Build.LATEST_LEVEL;
    start("busy", "long", spec());
    AwardedTask run = start("broken", "t", spec());
    failFive("broken", Outcome.FAILURE);
    failStep(run, 1, true, "signal:note");
    programs.signal("t", "note", "1");
    for (int i = 0; i < 20; i++) {
      assertThrows(IndexOutOfBoundsException.class, () -> next("broken"));
    }
  }

  @Test
  void workflowsGoOnPollingAtARestingWorkerWhileTheOtherIsBusy() {
    desk.level = Build.LATEST_LEVEL;
    start("busy", "long", spec());
    IntStream.range(0, 5).forEach(it -> failStep(start("polls", "t" + it, spec()), 1, false));
    for (int poll = 2; poll < 20; poll++) {
      failStep(next("polls"), poll, false);
    }
    assertTrue(workers().toString().contains("RESTING"));
    programs.report(next("polls"), Outcome.SUCCESS);
    assertFalse(workers().toString().contains("RESTING"));
  }
}
