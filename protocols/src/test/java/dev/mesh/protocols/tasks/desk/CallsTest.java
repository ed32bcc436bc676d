package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each call gets its answer, in time and with the right figures. */
class CallsTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(100 << 20));

  private Phase answeredPhase() {
    assertEquals(1, desk.answers.size());
    return ((Answer.Found) desk.answers.get(0)).task().phase();
  }

  private WorkerCall.Claim claim(long number, int max, long waitMillis, boolean isRepeated) {
    WorkerId worker = new WorkerId(new PeerId("script"), number, Optional.of("s" + number));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), max);
    return new WorkerCall.Claim(number, worker, wanted, waitMillis, false, isRepeated);
  }

  @Test
  void aReadWaitsForItsTimeAndIsAnsweredOnce() {
    desk.submit("t");
    desk.call(new Call.Get(100, "t", 500));
    desk.call(new Call.Get(100, "t", 500));
    desk.call(new Call.Get(101, "t", 900));

    desk.pass(499);
    assertEquals(List.of(), desk.answers);
    desk.pass(1);
    assertEquals(Phase.QUEUED, answeredPhase());
    desk.offer(A, 1);
    desk.complete(A, desk.award(A));
    assertEquals(Phase.COMPLETED, answeredPhase());
    assertEquals(101, desk.answers.get(0).call());
  }

  @Test
  void aFailedTaskIsReadCancelledAndRetriedAtOnce() {
    desk.offer(A, 1);
    desk.end(A, desk.start("t"), Outcome.PERMANENT_FAILURE, "no");
    desk.offer(A, 0);

    desk.call(new Call.Get(desk.nextCall(), "t", 500));
    assertEquals(Phase.FAILED, answeredPhase());
    desk.call(new Call.Cancel(desk.nextCall(), "t"));
    assertEquals(Phase.FAILED, answeredPhase());
    desk.retry("t");
    assertEquals(Phase.QUEUED, answeredPhase());
  }

  @Test
  void aCallerThatWaitsForTheEndSeesTheStepsOfTheTask() {
    desk.offer(A, 1);
    AwardedTask run = desk.start("t");
    desk.call(new Call.Get(desk.nextCall(), "t", Call.Get.UNTIL_END));

    desk.end(A, run, Outcome.SUCCESS, Bytes.EMPTY, new StepCommand.Store("last", Bytes.EMPTY));

    assertTrue(((Answer.Found) desk.answers.get(0)).task().record().history().has("last"));
  }

  @Test
  void aRepeatedClaimWaitsOnceAndLeavesOtherClaimsAlone() {
    desk.call(claim(1, 1, 1_000, false));
    desk.call(claim(2, 1, 1_000, false));
    desk.call(claim(2, 1, 1_000, true));
    desk.call(claim(3, 1, 1_000, false));
    desk.call(new WorkerCall.Withdraw(4, claim(3, 1, 0, false).worker(), List.of()));

    desk.entriesPerTurn = 0;
    desk.pass(1_000);

    assertEquals(List.of(1L, 2L), desk.answers.stream().map(Answer::call).toList());
  }

  @Test
  void aRepeatedClaimGetsNoTaskOfAnotherProgramAndKeepsItsOwnSession() {
    List.of("first", "second").forEach(desk::submit);
    desk.call(claim(1, 1, 0, false));

    desk.call(claim(2, 1, 0, true));

    assertEquals(List.of("second"), desk.claimed().stream().map(AwardedTask::id).toList());
    desk.call(new Call.Cancel(desk.nextCall(), "second"));
    desk.pass(1_000);
    assertEquals(new Desk.Sessions(Set.of("s1"), Set.of()), desk.sessions);
  }

  @Test
  void aClaimThatLosesTheLastPermitWaitsOn() {
    Limit one = new Limit("one", 1, 0);
    desk.call(claim(1, 1, 1_000, false));
    desk.call(claim(2, 1, 1_000, false));
    desk.submit("first", "work", one);
    desk.submit("second", "work", one);

    desk.call(new Call.Cancel(desk.nextCall(), "first"));

    assertEquals(List.of("second"), desk.claimed().stream().map(AwardedTask::id).toList());
  }

  @Test
  void readyTasksComeByPriorityOrInTheOrderOfClaims() {
    desk.submit("old");
    desk.pass(20_000);
    desk.submit("high", spec().priority(1).build(), "");

    assertEquals(List.of("high", "old"), ready(Optional.empty()));
    assertEquals(List.of("old", "high"), ready(Optional.of(Set.of())));
  }

  private List<String> ready(Optional<Set<String>> capabilities) {
    desk.call(
        new WorkerCall.ListReady(desk.nextCall(), Set.of(), capabilities, Optional.empty(), 10));
    return ((Answer.Ready) desk.answers.get(0)).ready().stream().map(Answer.Preview::id).toList();
  }

  @Test
  void countsSayHowLongTheOldestTaskHasWaited() {
    desk.submit("t");
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "mail", true));
    desk.pass(700);

    assertEquals(700, desk.counts("work").oldestWaitMillis());
    assertFalse(((Answer.Counted) desk.answers.get(0)).isCut());
    desk.call(new OperatorCall.GetPaused(7));
    assertEquals(List.of(new Answer.Paused(7, List.of("mail"))), desk.answers);
  }

  @Test
  void eachAttemptHasItsOwnTimeOut() {
    desk.offer(A, 1);
    desk.submit("t", spec().timeout(1_000).retries(1).build(), "");
    AwardedTask first = desk.award(A);
    desk.runs(A, first, true);
    desk.end(A, first, Outcome.FAILURE, "again");
    desk.pass(600);
    AwardedTask second = desk.award(A);
    desk.runs(A, second, true);

    desk.pass(999);
    desk.runs(A, second, true); // a repeated report does not move the end
    assertEquals(Phase.RUNNING, desk.view("t").phase());
    desk.pass(1);
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void anEndedTaskIsDroppedAfterItsRetentionAlsoWhileOthersEnd() {
    desk.offer(A, 1);
    for (int second = 0; second < 70; second += 2) {
      desk.complete(A, desk.start("t" + second));
      assertTrue(second > 60 || desk.state.ended().find("t0").isPresent());
      desk.pass(2_000);
    }

    assertEquals(Optional.empty(), desk.state.ended().find("t0"));
  }

  @Test
  void aSubmitterThatWaitsLearnsWhetherTheTaskWasNew() {
    TaskContent content = TaskContent.of(spec().build(), Bytes.utf8("payload"));
    desk.call(new Call.Submit(100, "t", content, true));
    desk.call(new Call.Submit(101, "t", content, true));
    desk.call(new Call.Submit(102, "t", content, false));

    desk.call(new Call.Cancel(103, "t"));

    List<Answer.Found> ends = desk.answers.stream().map(Answer.Found.class::cast).toList();
    assertEquals(
        List.of("100 false", "101 true", "103 true"),
        ends.stream().map(it -> it.call() + " " + it.existing()).toList());
    assertEquals(Bytes.EMPTY, ends.get(0).task().record().content().payload());
  }

  @Test
  void eachCallerThatWaitsForAGroupIsAnsweredOnce() {
    desk.submitToGroup("t", "g");
    List.of(100, 100, 101).forEach(it -> desk.call(new Call.GetGroup(it, "g", 500)));

    desk.pass(500);

    assertEquals(List.of(100L, 101L), desk.answers.stream().map(Answer::call).toList());
  }

  @Test
  void aClaimByIdRespectsPausesLimitsAndStartTimes() {
    Limit one = new Limit("one", 1, 0);
    desk.submit("holder", "work", one);
    desk.submit("limited", "work", one);
    desk.submit("later", spec().notBefore(desk.now + 1).build(), "");
    desk.submit("paused", spec().kind("mail").build(), "");
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "mail", true));

    for (String id : List.of("holder", "limited", "later", "paused")) {
      WorkerId worker = new WorkerId(new PeerId("script"), desk.nextCall(), Optional.of(id));
      WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(), Set.of(), Optional.of(id), 1);
      desk.call(new WorkerCall.Claim(worker.incarnation(), worker, wanted, 0, false, false));
      assertEquals(id.equals("holder") ? 1 : 0, desk.claimed().size(), id);
    }
  }

  @Test
  void awardsThatAreNotCommittedCountTowardsTheHeap() {
    for (int i = 0; i < 6; i++) {
      desk.submit("t" + i, spec().build(), "p".repeat(300_000));
    }

    desk.offer(A, 10);

    assertEquals(4, desk.state.heldTasks().size());
  }

  @ParameterizedTest
  @EnumSource(names = {"SUSPENDED", "CONTINUED", "WRONG_VERSION"})
  void eachEndOfARunIsConfirmedToItsWorker(Outcome outcome) {
    desk.offer(A, 1);
    AwardedTask run = desk.start("t");
    Bytes wait = Wait.forSignal("go").toBytes();
    Bytes next = new Continuation(Bytes.EMPTY, List.of()).toBytes();

    desk.end(A, run, outcome, outcome == Outcome.SUSPENDED ? wait : next);

    assertEquals(List.of(new AwardId("t", run.token())), desk.orders.get(A.peer()).confirmed());
  }

  @Test
  void listsAnswerFromTheHeapAndFromTheDisk() {
    desk.offer(A, 1);
    desk.complete(A, desk.start("ended"));
    desk.submit("open");
    desk.restart();

    ListCall.Filter all =
        new ListCall.Filter(Optional.empty(), 10, Optional.empty(), Optional.empty());
    desk.call(new ListCall.ListTasks(desk.nextCall(), all));

    List<Answer.TaskView> tasks = ((Answer.Listed) desk.answers.get(0)).tasks();
    assertEquals(List.of("ended", "open"), tasks.stream().map(it -> it.record().id()).toList());
  }
}
