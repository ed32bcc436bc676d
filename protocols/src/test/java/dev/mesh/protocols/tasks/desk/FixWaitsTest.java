package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.MailDesk.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.desk.MailDesk.Run;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Defect;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FixWaitsTest {
  private static final StepCommand EXACT = StepCommand.Store.EXACT;
  private static final StepCommand MARK = store("note:fix", "kind");
  private static final StepCommand UNWIND = store("unwind:", "failure typo");

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1 << 30));
  private final MailDesk task = MailDesk.at(desk, "t");

  private Run begin(MailDesk one) {
    one.submit();
    Run run = one.run();
    one.report(
        run, Outcome.STEP, EXACT, MARK, store("announced:pay", "key undo"), store("pay", "1"));
    return run;
  }

  private MailDesk parked(String id) {
    MailDesk one = MailDesk.at(desk, id);
    one.report(begin(one), Outcome.FAILURE, Bytes.utf8("typo"), List.of());
    return one;
  }

  private Run nextTry() {
    desk.pass(30_000);
    return task.run();
  }

  private List<Defect> defects() {
    return ((Answer.AtRisk) task.call(ListCall.GetRisks::new)).defects();
  }

  @Test
  void anOlderWorkerNeitherUndoesNorFailsTheTask() {
    assertInstanceOf(
        Answer.Refused.class, task.report(begin(task), Outcome.STEP, store("mail", "1"), UNWIND));
    Run second = nextTry();
    assertTrue(second.history().has("mail"));
    assertFalse(second.history().has("unwind:"));

    task.report(second, Outcome.PERMANENT_FAILURE, StepCommand.Store.SETTLED);
    assertTrue(defects().get(0).error().contains("only a worker of release 0.7"));

    Run third = nextTry();
    assertEquals(0, third.award().failures());
    task.report(
        third,
        Outcome.PERMANENT_FAILURE,
        store("note:decided", ""),
        UNWIND,
        StepCommand.Store.SETTLED);
    assertTrue(task.view("t").hasFailed());
    assertEquals(List.of(), defects());
  }

  @Test
  void triesOneTaskAtATimeUntilOneGetsFurther() {
    List<MailDesk> all = IntStream.range(0, 40).mapToObj(it -> parked("t" + it)).toList();
    desk.restart();
    assertEquals(List.of(new Defect("work", 40, "t0", "typo")), defects());

    List<Integer> tries = new ArrayList<>();
    for (int tick = 0; tick < 8; tick++) {
      desk.pass(1_000);
      Outcome outcome = tick < 2 ? Outcome.FAILURE : Outcome.SUCCESS;
      tries.add(
          all.stream()
              .flatMap(it -> it.claim().map(run -> it.report(run, outcome)).stream())
              .toList()
              .size());
    }

    assertEquals(List.of(1, 1, 1, 2, 4, 8, 16, 9), tries);
  }

  @Test
  void aSlowTryKeepsTheOtherTriesFromTheSlotsForFiveMinutes() {
    parked("t");
    MailDesk other = parked("u");
    nextTry();

    desk.pass(299_999);
    assertTrue(other.claim().isEmpty());
    desk.pass(1);
    assertTrue(other.claim().isPresent());
  }

  @Test
  void aTryWithoutAWorkerDoesNotHoldUpTheOthers() {
    parked("t");
    MailDesk other = parked("u");
    desk.pass(30_000);

    desk.pass(9_999);
    assertTrue(other.claim().isEmpty());
    desk.pass(1);
    assertTrue(other.claim().isPresent());
  }

  @Test
  void keepsTheTimersOfTheFirstAndTheLastLostTry() {
    Run run = begin(task);
    for (int number : List.of(1, 2, 3, 3)) {
      assertFalse(run.history().has("start:lost:ship:" + number));
      task.report(
          run, Outcome.FAILURE, new StepCommand.StartTimer("lost:ship:" + number, 45_000, ""));
      run = nextTry();
    }

    assertTrue(run.history().has("lost:ship:1"));
    assertFalse(run.history().has("lost:ship:2"));
    task.suspend(run, "lost:ship:2");
    assertTrue(nextTry().history().has("lost:ship:2"));
  }

  @Test
  void aTaskThatKillsItsWorkersWaitsLonger() {
    begin(task);
    for (int lost = 0; lost < 10; lost++) {
      desk.pass(30_000);
      task.claim();
      desk.endSession(task.view("t").award().orElseThrow().worker().session().orElseThrow());
    }

    desk.pass(290_000);
    assertTrue(task.claim().isEmpty());
    assertEquals(0, nextTry().award().failures());
  }

  /** Lets a cancel overtake the first report, and returns the clean-up after one failed run. */
  private MailDesk failedCleanup(StepCommand firstMark) {
    task.submit();
    Run overtaken = task.run();
    task.call(it -> new Call.Cancel(it, "t"));
    task.report(overtaken, Outcome.FAILURE, firstMark, MARK);
    MailDesk cleanup = MailDesk.at(desk, "t:cleanup");
    cleanup.report(cleanup.run(), Outcome.FAILURE, Bytes.utf8("typo"), List.of(MARK));
    desk.restart();
    return cleanup;
  }

  @Test
  void theCleanupOfAnExactTaskWaitsForAFix() {
    MailDesk cleanup = failedCleanup(EXACT);
    assertEquals(List.of(new Defect("work", 1, "t:cleanup", "typo")), defects());

    desk.pass(30_000);
    Run fixed = cleanup.run();
    assertEquals(0, fixed.award().failures());
    cleanup.report(fixed, Outcome.SUCCESS);
    assertFalse(task.view("t:cleanup").isOpen());
    assertEquals(List.of(), defects());
  }

  @Test
  void theCleanupOfAnyOtherTaskFails() {
    failedCleanup(StepCommand.Store.BEGUN);

    assertTrue(task.view("t:cleanup").hasFailed());
    assertEquals(List.of(), defects());
  }

  @Test
  void aParkedTaskCanBeTerminatedOrRunAgain() {
    parked("t").repair("t", Repair.Action.TERMINATE, "");
    MailDesk other = parked("u");
    other.repair("u", Repair.Action.RERUN, "pay");

    assertFalse(task.view("t").isOpen());
    assertEquals(List.of(), defects());
    desk.pass(30_000);
    assertTrue(other.run().history().has("note:fix"));
  }
}
