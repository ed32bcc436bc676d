package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Posted.Fate;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SignalBacklogTest {
  private static final int SIGNALS = 200;
  private static final StepCommand TAKEN = store("taken:signal:a", "");
  private static final StepCommand PARALLEL = store("note:", "start:x start:y y");
  private static final StepCommand AWAITS_ALL = store("note:working", "all");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  /** Returns the run after the one that has taken the first of many signals. */
  private Run secondRun(boolean isNextTask) {
    IntStream.range(0, SIGNALS).forEach(it -> task.post("a", "i" + it, "" + it, true));
    takeOne(task.run(), isNextTask);
    return task.run();
  }

  private void takeOne(Run run, boolean completes) {
    if (completes) {
      task.report(run, Outcome.SUCCESS, TAKEN);
    } else {
      task.continueAsNew(run, List.of("signal:a"), TAKEN);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachRunGetsAShortHistoryWithTheNextSignal(boolean isNextTask) {
    Run run = secondRun(isNextTask);
    task.post("a", "last", "" + SIGNALS, true);
    for (int next = 1; next < SIGNALS; next++) {
      assertEquals("" + next, run.values().get(0));
      assertTrue(
          run.history().entries().size() < 110, "entries: " + run.history().entries().size());
      takeOne(run, isNextTask);
      run = task.run();
    }
    assertEquals(List.of("" + SIGNALS), run.values());
  }

  @Test
  void aSignalOutsideTheHistoryIsKnownAndCounted() {
    secondRun(false);
    assertEquals(Fate.REPEAT, ((Answer.Posted) task.post("a", "i150", "150", false)).fate());
    assertInstanceOf(Answer.Refused.class, task.post("a", "i150", "other", false));
    assertInstanceOf(Answer.Found.class, task.reply("a", "i150"));
    assertEquals(SIGNALS - 1, task.unread("t").count());
  }

  @Test
  void aWorkerThatStoresNoMarksGetsTheSignalThatItWaitsFor() {
    task.suspend(secondRun(false), "signal:a:150");
    assertEquals("150", task.run().values().get(149));
  }

  @Test
  void aWideWaitGetsTheWholeQueue() {
    Run run = secondRun(false);
    task.suspend(run, "signal:b more:" + run.history().entries().size());

    assertEquals(SIGNALS - 1, task.run().values().size());
  }

  @Test
  void anotherNameWakesTheTaskAndOvertakesNothing() {
    task.suspend(secondRun(false), "signal:close");
    task.post("close", "c", "end", false);
    task.post("a", "late", "late", false);
    Run run = task.run();
    assertTrue(run.history().has("signal:close"));
    task.suspend(run, "signal:a:" + SIGNALS);
    assertEquals(SIGNALS - 1, task.run().values().indexOf("end"));
  }

  @ParameterizedTest
  @ValueSource(ints = {Build.LEVEL_4, Build.LEVEL_5})
  void aTimerStaysBetweenTheSignalsBeforeAndAfterIt(int firstLevel) {
    desk.level = firstLevel;
    task.suspend(secondRun(false), "timer:end", new StepCommand.StartTimer("timer:end", 5, ""));
    desk.pass(5);
    Run run = task.run();
    desk.level = Build.LEVEL_5;
    task.post("a", "late", "late", false);
    task.suspend(run, "signal:a:200");
    History history = task.run().history();
    assertTrue(history.positionOf("signal:a:199") < history.positionOf("timer:end"));
    assertTrue(history.positionOf("timer:end") < history.positionOf("signal:a:200"));
  }

  @Test
  void aRunAtTheEndOfItsWindowKeepsOnlyItsFinishedWork() {
    Run run = secondRun(false);
    assertTrue(goesOn(run, store("note:", "start:close close")));
    assertFalse(
        goesOn(
            run,
            store("close", "1"),
            store("taken:signal:a:" + run.values().size(), ""),
            store("first:next", "close"),
            store("note:", "start:bill bill"),
            store("unseen:bill:1", "unknown")));
    History history = task.run().history();
    assertTrue(history.positionOf("close") > history.positionOf("signal:a:60"));
    assertTrue(history.has("signal:a:60"));
    assertFalse(history.has("first:next") || history.has("unseen:bill:1"));
    assertEquals("close", history.find("note:").orElseThrow().result().asUtf8());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWorkingStepIsNeverStoppedWhateverEarlierRunsHaveDone(boolean isNextTask) {
    Run run = withParallelSteps(secondRun(isNextTask));
    assertTrue(goesOn(run, store("x", "1"), store("y", "1")));
    takeOne(run, isNextTask);
    run = withParallelSteps(task.run());
    assertTrue(goesOn(run, store("y", "1"), store("taken:signal:a:" + run.values().size(), "")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWaitForAllStepsKeepsTheWindowEvenIfTheyStartAtMostOnce(boolean isNextTask) {
    Run run = secondRun(isNextTask);
    for (int round = 0; round < 3; round++) {
      assertTrue(goesOn(run, TAKEN, AWAITS_ALL, PARALLEL, store("unseen:x:1", "unknown")));
      assertTrue(goesOn(run, store("x", "1"), store("y", "1")));
      takeOne(run, isNextTask);
      run = task.run();
      assertTrue(run.values().size() < 40);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theWindowComesBackAfterAHandlerHasTakenSignalsBesideSteps(boolean isNextTask) {
    Run run = withParallelSteps(secondRun(isNextTask));
    for (int taken = 1; taken <= 17; taken++) {
      assertEquals(SIGNALS - taken, run.values().size());
      takeOne(run, isNextTask);
      run = task.run();
    }
    assertTrue(run.values().size() < 40);
  }

  @Test
  void aStepThatHasEndedWithoutAnOutcomeDoesNotCountAsWorking() {
    Run run = secondRun(false);
    assertTrue(goesOn(run, store("note:", "start:interrupted interrupted")));
    assertFalse(goesOn(run, PARALLEL));
    assertEquals("interrupted", task.run().history().find("note:").orElseThrow().result().asUtf8());
  }

  /** Starts two steps, in the next run if the ledger stops this one. */
  private Run withParallelSteps(Run run) {
    if (goesOn(run, PARALLEL)) {
      return run;
    }
    Run next = task.run();
    assertTrue(goesOn(next, PARALLEL));
    return next;
  }

  private boolean goesOn(Run run, StepCommand... commands) {
    return task.report(run, Outcome.STEP, commands) instanceof Answer.Taken;
  }

  @Test
  void aRepeatLetsASignalOutsideStartATaskAndLeavesTheRunAlone() {
    Run run = secondRun(false);
    task.post("a", "plain", "last", false);
    task.post("a", "plain", "last", true);
    assertEquals(run.values(), task.read(run.award()).values());
    takeOne(run, true);
    assertEquals(SIGNALS - 1, task.unread("t").count());
  }

  @Test
  void aSleepLeavesTheBacklogOutside() {
    Run run = secondRun(false);
    task.suspend(run, "sleep:1", TAKEN, new StepCommand.StartTimer("sleep:1", 5, ""));
    desk.pass(5);
    assertEquals(run.values(), task.run().values());
  }

  @Test
  void aNextTaskThatWaitsForSuccessorsGetsTheBacklog() {
    Run run = secondRun(true);
    IntStream.range(0, 1_200)
        .forEach(it ->
            desk.receive(
                new Call.Submit(
                    desk.nextCall(),
                    "s" + it,
                    TaskContent.of(DeskFixture.spec().after("t").build(), Bytes.EMPTY),
                    false)));
    desk.turn();
    desk.entriesPerTurn = 1;
    takeOne(run, true);
    assertTrue(desk.state.nextTasks().isDue("t"));
    desk.restart();
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(1);
    assertEquals(SIGNALS - 2, task.unread("t").count());
  }
}
