package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.ProgramFixture.child;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.EXACT;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.SETTLED_CANCEL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Seed;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A child is stopped while it runs, and before it has stored anything. */
@ParameterizedClass
@ValueSource(strings = {"plain", "keyed", "own id"})
class EarlyStopsTest {
  private static final StepCommand UNDO =
      new StepCommand.Store("announced:child:a", Bytes.utf8("- undo"));
  private static final StepCommand UNDO_OF_JOB =
      new StepCommand.Store("announced:child:a", Bytes.utf8("- undo job"));

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;
  private final SpecBuilder child = DeskFixture.spec().kind("fly").retries(3);

  EarlyStopsTest(String form) {
    desk.level = Build.LEVEL_5;
    if (form.equals("keyed")) {
      child.key("plane");
    } else if (form.equals("own id")) {
      child.ownId("flight-7");
    }
  }

  /** Returns the run of the child. Its parent has stored one more entry in a later report. */
  private AwardedTask start(StepCommand next) {
    desk.call(new OperatorCall.DeclareExact(desk.nextCall(), "fly"));
    AwardedTask parent = program.start("t");
    program.report(parent, Outcome.STEP, EXACT, DeskFixture.child("a", child, 0));
    program.await(parent, "signal:go", next);
    return program.claim(ChildProxies.childOf(desk.view("t:a").record()).orElse("t:a"));
  }

  private AwardedTask cancelled(StepCommand next) {
    AwardedTask run = start(next);
    program.cancel("t");
    return run;
  }

  private Phase phaseOf(AwardedTask run) {
    desk.pass(100);
    desk.restart();
    return desk.view(run.id()).phase();
  }

  private void assertResultCounts(AwardedTask run) {
    assertEquals(Phase.RUNNING, phaseOf(run));
    assertTrue(desk.view(run.id()).record().isStopping());
    program.report(run, Outcome.SUCCESS, Bytes.utf8("4A"));
    assertEquals(Phase.COMPLETED, phaseOf(run));
    assertEquals(List.of("child:a=4A"), program.entries("t", "child:"));
  }

  @Test
  void theParentGetsTheResultDespiteTwoCancels() {
    AwardedTask run = cancelled(UNDO);
    assertEquals(Phase.RUNNING, program.cancel(run.id()));
    assertInstanceOf(Answer.Taken.class, program.report(run, Outcome.STEP, store("state:")));
    assertResultCounts(run);
  }

  @Test
  void aJobThatHasBegunGoesOnThroughItsRetries() {
    AwardedTask run = start(UNDO_OF_JOB);
    program.await(run, "timer:pause", EXACT, new StepCommand.StartTimer("timer:pause", 1_000, ""));
    program.cancel("t");
    desk.pass(2_000);
    desk.restart();

    AwardedTask retry = program.claim(run.id());
    assertFalse(desk.view(run.id()).record().isStopping());
    program.report(retry, Outcome.SUCCESS, Bytes.utf8("4A"));
    assertEquals(Phase.COMPLETED, phaseOf(run));
    assertEquals(List.of("child:a=4A"), program.entries("t", "child:"));
  }

  @Test
  void aJobGoesOnWhileItWaitsForAFix() {
    child.retries(0);
    AwardedTask run = cancelled(UNDO_OF_JOB);
    program.report(
        run, Outcome.FAILURE, EXACT, new StepCommand.Store("note:fix", Bytes.utf8("parent")));
    assertEquals(Phase.QUEUED, phaseOf(run));
    assertFalse(desk.view(run.id()).record().isStopping());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aJobGetsTheCancelThatNamesItsCall(boolean isSpared) {
    AwardedTask run = isSpared ? cancelled(UNDO_OF_JOB) : start(UNDO_OF_JOB);
    program.report(run, Outcome.STEP, EXACT);
    desk.pass(100);
    desk.call(new Call.Cancel(desk.nextCall(), "t:a"));
    desk.pass(100);
    assertTrue(desk.view(run.id()).record().isStopping());
  }

  @Test
  void aJobGetsTheCancelOnceItsUndoIsDropped() {
    AwardedTask run = cancelled(UNDO_OF_JOB);
    program.report(run, Outcome.STEP, EXACT);
    desk.pass(100);
    program.await(program.claim("t"), "child:a", store("stands:child:a"));
    desk.pass(100);
    assertTrue(desk.view(run.id()).record().isStopping());
  }

  @Test
  void aRerunWarnsOfAnOpenChildThatLosesItsUndo() {
    start(UNDO);
    Repair rerun = new Repair(Repair.Action.RERUN, "", "", "ada", 0);
    Answer answer = program.call(new OperatorCall.PlanRepair(desk.nextCall(), "t", rerun));
    String warnings = ((Answer.Planned) answer).plan().warnings().toString();
    assertTrue(warnings.contains("the undo of 'child:a' never runs"), warnings);
  }

  @Test
  void aJobIsSparedAgainIfARerunRestoresItsUndo() {
    AwardedTask run = start(UNDO_OF_JOB);
    program.report(run, Outcome.STEP, EXACT);
    program.signal("t", "go", "1");
    program.await(program.claim("t"), "child:a", store("check"), store("stands:child:a"));
    Repair rerun = new Repair(Repair.Action.RERUN, "check", "", "ada", 0);
    program.call(new OperatorCall.RepairTask(desk.nextCall(), "t", rerun));
    program.cancel("t");

    assertEquals(Phase.RUNNING, phaseOf(run));
    assertFalse(desk.view(run.id()).record().isStopping());
  }

  @Test
  void aJobThatHasNotBegunIsCancelled() {
    program.await(
        program.start("t"), "signal:go", EXACT, DeskFixture.child("a", child, 0), UNDO_OF_JOB);
    program.cancel("t");
    desk.pass(1_000);
    assertEquals(1, program.entries("t", "ended:child:a").size());
  }

  @Test
  void theSeedOfAChildDependsOnlyOnItsParentAndItsCall() {
    AwardedTask run = start(UNDO);
    Seed parent = desk.view("t").record().seed();
    assertEquals(Optional.of(parent.ofChild("child:a")), run.seed());
  }

  @Test
  void aLoserSettles() {
    AwardedTask run = start(UNDO);
    program.signal("t", "go", "1");
    program.await(program.claim("t"), "child:a", store("unwind:"));
    assertResultCounts(run);
  }

  @Test
  void aResultBeatsTheDeadline() {
    child.deadline(desk.now + 1_000);
    AwardedTask run = start(UNDO);
    desk.pass(1_000);
    assertResultCounts(run);
  }

  @Test
  void aRunThatIsLostBeforeOrAfterTheCancelIsRepeated() {
    AwardedTask run = start(UNDO);
    program.giveBack(run);
    program.cancel("t");
    desk.pass(1_000);
    program.giveBack(program.claim(run.id()));
    desk.pass(1_000);
    assertResultCounts(program.claim(run.id()));
  }

  @Test
  void theFirstEntryBringsTheCancel() {
    AwardedTask run = cancelled(UNDO);
    desk.pass(100);
    assertInstanceOf(Answer.Stopping.class, program.report(run, Outcome.STEP, EXACT));
    program.report(run, Outcome.SUCCESS, SETTLED_CANCEL);
    assertEquals(Phase.CANCELLED, phaseOf(run));
    assertFalse(desk.state.isKnown(run.id() + ":cleanup"));
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILURE", "PERMANENT_FAILURE", "WRONG_VERSION"})
  void aFailureIsNotRetriedAfterTheCancel(Outcome failure) {
    AwardedTask run = cancelled(UNDO);
    desk.pass(100);
    program.report(run, failure);
    assertEquals(Phase.CANCELLED, phaseOf(run));
    assertEquals(1, program.entries("t", "ended:child:a").size());
  }

  @Test
  void aFailureIsNotRetriedAfterTheDeadline() {
    child.deadline(desk.now + 1_000);
    AwardedTask run = start(UNDO);
    desk.pass(1_100);
    program.report(run, Outcome.FAILURE);
    assertEquals(Phase.EXPIRED, phaseOf(run));
  }

  @Test
  void aRunThatIsNotExactAfterAllGetsItsCleanup() {
    AwardedTask run = cancelled(UNDO);
    desk.pass(100);
    program.await(run, "signal:go");
    assertEquals(Phase.CANCELLED, phaseOf(run));
    assertTrue(desk.state.isKnown(run.id() + ":cleanup"));
  }

  @Test
  void aTerminationDoesNotWait() {
    AwardedTask run = cancelled(UNDO);
    desk.pass(100);
    desk.call(
        new OperatorCall.RepairTask(
            desk.nextCall(), "t", new Repair(Repair.Action.TERMINATE, "", "", "ada", 0)));
    assertEquals(Phase.CANCELLED, phaseOf(run));
  }

  @Test
  void aChildWithoutAnUndoEndsAtOnce() {
    assertEquals(Phase.CANCELLED, phaseOf(cancelled(store("mail"))));
  }

  @Test
  void aChildOfAnotherKindEndsAtOnce() {
    child.kind("old");
    assertEquals(Phase.CANCELLED, phaseOf(cancelled(UNDO)));
  }

  @Test
  void aChildEndsAtOnceAtLevel4() {
    desk.level = Build.LEVEL_4;
    assertEquals(Phase.CANCELLED, phaseOf(cancelled(UNDO)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailureWithoutStepsBehindACancelGetsNoCleanup(boolean isCommitted) {
    AwardedTask run = start(store("mail"));
    desk.receive(new Call.Cancel(desk.nextCall(), run.id()));
    if (isCommitted) {
      desk.pass(100);
    }
    program.report(
        run, Outcome.FAILURE, store("note:types"), store("note:stack"), store("note:failure"));
    assertEquals(Phase.CANCELLED, phaseOf(run));
    assertFalse(desk.state.isKnown(run.id() + ":cleanup"));
    assertEquals(1, program.entries("t", "ended:child:a").size());
  }
}
