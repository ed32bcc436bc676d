package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.STEP;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.child;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When clean-ups begin, who can wait for them, and what stopped and failed runs leave. */
class CleanupsTest {
  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  private void assertWaits(String id, String what) {
    assertEquals(Optional.empty(), program.tryClaim(id));
    String why = desk.view(id).why().orElseThrow();
    assertTrue(why.startsWith("it waits for " + what + ", until "), why);
  }

  @Test
  void runFromTheLeavesToTheRootAlsoAfterAFreshStart() {
    program.continueAsNew(program.start("p"), List.of(), child("c"));
    program.await(program.claim("p:c"), "child:g", child("g"));
    AwardedTask leaf = program.claim("p:c:g");

    program.cancel("p");
    desk.restart();
    assertWaits("p:c:cleanup", "1 run to stop");
    program.report(leaf, Outcome.SUCCESS);
    AwardedTask middle = program.claim("p:c:cleanup");
    assertWaits("p:cleanup", "1 child to clean up");
    program.report(middle, Outcome.SUCCESS);
    program.claim("p:cleanup");
  }

  @Test
  void beginAtOnceIfNoAttachedChildWorks() {
    TaskContent content = TaskContent.of(spec().build(), Bytes.EMPTY);
    StepCommand detached =
        new StepCommand.StartChild("child:d", "any", true, content, Optional.empty());
    program.await(program.start("p"), "child:c", child("c"), detached);
    program.claim("p:d");
    program.cancel("p:d");

    program.cancel("p");
    program.claim("p:cleanup");
  }

  @Test
  void waitForAChildThatWasStoppedEarlierInItsFirstStep() {
    program.await(program.start("p"), "signal:go", child("c"));
    AwardedTask first = program.claim("p:c");
    program.cancel("p:c");
    program.cancel("p");

    program.report(first, Outcome.STEP, StepCommand.Store.BEGUN, StepCommand.Store.WORKING);
    assertWaits("p:c:cleanup", "1 run to stop");
    program.giveBack(first);
    assertWaits("p:cleanup", "1 child to clean up");
    program.report(program.claim("p:c:cleanup"), Outcome.PERMANENT_FAILURE);
    program.claim("p:cleanup");
  }

  @Test
  void waitsNoLongerThanItsBounds() {
    program.await(program.start("p"), "child:c", child("c"));
    program.report(program.claim("p:c"), Outcome.STEP, STEP);
    program.cancel("p");

    desk.pass(29_999);
    assertWaits("p:c:cleanup", "1 run to stop");
    desk.pass(1);
    program.await(program.claim("p:c:cleanup"), "signal:never");
    desk.pass(569_999);
    assertWaits("p:cleanup", "1 child to clean up");
    desk.pass(1);
    program.claim("p:cleanup");
  }

  @Test
  void waitForTheLastOfManyLots() {
    StepCommand[] children =
        IntStream.range(1_000, 1_700).mapToObj(it -> child("c" + it)).toArray(StepCommand[]::new);
    program.await(program.start("p"), "signal:go", children);
    AwardedTask last = program.claim("p:c1699");

    program.cancel("p");
    assertWaits("p:cleanup", "1 run to stop");
    program.giveBack(last);
    program.claim("p:cleanup");
  }

  // ---- callers

  private List<Phase> phasesAfterTick() {
    desk.pass(100);
    return desk.answers.stream().map(it -> ((Answer.Found) it).task().phase()).toList();
  }

  @Test
  void aCallerWaitsForTheCleanupOfAFirstStep() {
    AwardedTask run = program.start("t");
    program.cancel("t");
    long call = desk.nextCall();
    desk.call(new Call.Get(call, "t:cleanup", 60_000));
    assertEquals(List.of(), phasesAfterTick());

    program.report(run, Outcome.STEP, StepCommand.Store.BEGUN);
    assertEquals(List.of(), phasesAfterTick());
    program.report(program.claim("t:cleanup"), Outcome.SUCCESS);
    assertTrue(desk.answers.stream().anyMatch(it -> it.call() == call));
  }

  @Test
  void aCallerLearnsThatNoCleanupIsNeeded() {
    AwardedTask run = program.start("t");
    program.cancel("t");
    desk.call(new Call.Get(desk.nextCall(), "t:cleanup", 100));
    assertEquals(List.of(Phase.QUEUED), phasesAfterTick());

    desk.call(new Call.Get(desk.nextCall(), "t:cleanup", 60_000));
    program.giveBack(run);
    assertEquals(List.of(Phase.COMPLETED), phasesAfterTick());
    desk.call(new Call.Get(desk.nextCall(), "t:cleanup", 0));
    assertEquals(Answer.Reason.NOT_FOUND, ((Answer.Refused) desk.answers.get(0)).reason());
  }

  @Test
  void aSignalReachesTheCleanupOnce() {
    program.await(program.start("t"), "signal:shipped");
    program.cancel("t");
    program.await(program.claim("t:cleanup"), "signal:refunded");

    program.signal("t", "refunded", "s1");
    program.report(program.claim("t:cleanup"), Outcome.SUCCESS);
    Answer.Found repeated = (Answer.Found) program.signal("t", "refunded", "s1");
    assertTrue(repeated.task().record().history().has("sent:refunded:s1"));
    assertEquals(List.of("signal:refunded=s1"), program.entries("t:cleanup", "signal:"));
  }

  // ---- failed workflows

  @Test
  void aCancelUndoesAFailedWorkflow() {
    desk.submitToGroup("p", "g");
    program.report(program.claim("p"), Outcome.FAILURE, Bytes.utf8("broken"), STEP, child("c"));

    assertEquals(Phase.CANCELLED, program.cancel("p"));
    assertEquals(Phase.CANCELLED, desk.view("p:c").phase());
    assertTrue(History.of(program.claim("p:cleanup").entries()).has("charge"));
    assertEquals("broken", desk.view("p").record().tries().notes().get(0).text());
    assertEquals(0, desk.state.group("g").orElseThrow().failed());
    assertEquals(1, desk.state.group("g").orElseThrow().cancelled());
    desk.retry("p");
    assertEquals(Phase.CANCELLED, desk.view("p").phase());
  }

  @Test
  void aCancelOfOpenTasksLeavesAFailedWorkflowForARetry() {
    program.report(program.start("t"), Outcome.FAILURE, STEP);
    program.call(new Call.CancelIfOpen(desk.nextCall(), "t"));
    assertEquals(Phase.FAILED, desk.view("t").phase());

    desk.retry("t");
    program.call(new Call.CancelIfOpen(desk.nextCall(), "t"));
    assertEquals(Phase.CANCELLED, desk.view("t").phase());
    assertTrue(History.of(program.claim("t:cleanup").entries()).has("charge"));
  }

  @Test
  void aFailedTaskWithoutStepsStaysUntilItsRunReportsOne() {
    AwardedTask run = program.start("t");
    program.report(run, Outcome.FAILURE);
    assertEquals(Phase.FAILED, program.cancel("t"));

    program.report(run, Outcome.STEP, StepCommand.Store.BEGUN);
    assertEquals(Phase.CANCELLED, program.cancel("t"));
  }

  @Test
  void level1LeavesAFailedWorkflowAlone() {
    desk.level = 1;
    program.report(program.start("t"), Outcome.FAILURE, STEP);
    assertEquals(Phase.FAILED, program.cancel("t"));
  }

  // ---- stops of workers

  @Test
  void aTaskThatStopsEveryWorkerStillEnds() {
    desk.submit("t");
    for (int attempt = 1; attempt <= 210; attempt++) {
      assertEquals(Math.max(0, attempt - 201), desk.view("t").record().tries().losses());
      program.giveBack(program.claim("t"));
      desk.pass(100);
    }
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void onlyANewStepResetsTheLostWorkers() {
    desk.submit("t");
    for (int run = 0; run < 21; run++) {
      program.report(
          program.claim("t"), Outcome.STEP, store("s" + Math.min(run, 11)), store("state:"));
      desk.endSession(
          desk.view("t").record().award().orElseThrow().worker().session().orElseThrow());
      desk.pass(100);
    }
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }
}
