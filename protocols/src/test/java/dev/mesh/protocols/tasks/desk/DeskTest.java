package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.WaitCode;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Found;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Answer.Refused;
import dev.mesh.protocols.tasks.messages.Answer.Taken;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.IdHash;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DeskTest {
  private final DeskFixture desk = new DeskFixture();

  private Reason refusal() {
    return assertInstanceOf(Refused.class, desk.answers.get(0)).reason();
  }

  private Answer.TaskView found(String id) {
    desk.call(new Call.Get(desk.nextCall(), id, 0));
    return assertInstanceOf(Found.class, desk.answers.get(0)).task();
  }

  private Status ended(String id) {
    return desk.view(id).record().end().orElseThrow().status();
  }

  @Test
  void awardsATaskInTheEntryOfItsSubmission() {
    desk.offer(A, 1);
    desk.submit("t");
    assertInstanceOf(Taken.class, desk.answers.get(0));
    AwardedTask award = desk.award(A);
    desk.end(A, award, Outcome.SUCCESS, "done");
    assertEquals(List.of(new AwardId("t", award.token())), desk.orders.get(A.peer()).confirmed());
    assertEquals(Status.COMPLETED, ended("t"));
  }

  @Test
  void acceptsATaskOnceAndRefusesAnotherWithTheSameId() {
    desk.submit("t", spec(0, 0, Long.MAX_VALUE), "one");
    desk.submit("t", spec(0, 0, Long.MAX_VALUE), "one");
    assertTrue(assertInstanceOf(Found.class, desk.answers.get(0)).existing());
    desk.submit("t", spec(0, 0, Long.MAX_VALUE), "other");
    assertEquals(Reason.CONFLICT, refusal());
  }

  @Test
  void acceptsATaskOnceThatComesTwiceBeforeACommit() {
    TaskContent content = TaskContent.of(spec().build(), Bytes.EMPTY);
    desk.receive(new Call.Submit(desk.nextCall(), "t", content, false));

    desk.submit("t");

    assertInstanceOf(Taken.class, desk.answers.get(0));
    assertTrue(assertInstanceOf(Found.class, desk.answers.get(1)).existing());
  }

  @Test
  void acceptsTheSameTaskAgainWithALaterDeadline() {
    desk.submit("t", spec(0, 0, desk.now + 1_000), "one");
    desk.submit("t", spec(0, 0, desk.now + 2_000), "one");
    assertTrue(assertInstanceOf(Found.class, desk.answers.get(0)).existing());
  }

  @Test
  void returnsTheEndedTaskWhenItIsSubmittedAgain() {
    desk.offer(A, 1);
    desk.submit("t");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    desk.submit("t");
    assertEquals(
        Phase.COMPLETED, assertInstanceOf(Found.class, desk.answers.get(0)).task().phase());
    desk.submit("t", spec(0, 0, Long.MAX_VALUE), "other");
    assertEquals(Reason.CONFLICT, refusal());
  }

  @Test
  void explainsWhyATaskWaits() {
    desk.submit("t");
    assertEquals(
        Optional.of(
            "no peer has a handler for kind 'work', and no outside worker asks for it now; the peers have handlers for nothing"),
        found("t").why());
    assertEquals(WaitCode.NO_HANDLER, found("t").waitCode());
    desk.offer(A, 1);
    desk.submit("next");
    assertEquals(Optional.of("peer a, the only one that can run it, is busy"), found("next").why());
  }

  @Test
  void keepsTheTasksOfAPausedKindWaitingEvenAfterAChangeOfLeader() {
    desk.offer(A, 1);
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    desk.submit("t");
    desk.changeLeader();
    desk.offer(A, 1);
    assertEquals(Optional.of("kind 'work' is paused until it is resumed"), found("t").why());
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", false));
    assertEquals("t", desk.award(A).id());
  }

  @Test
  void refusesToPauseTooManyKinds() {
    for (int i = 0; i < LedgerBounds.DEFAULT.pausedKinds(); i++) {
      desk.call(new OperatorCall.SetPaused(desk.nextCall(), "kind-" + i, true));
    }
    desk.call(new OperatorCall.SetPaused(desk.nextCall(), "work", true));
    assertEquals(Reason.INVALID, refusal());
  }

  @Test
  void aTaskThatNoPeerCanRunDoesNotBlockOthers() {
    desk.offer(A, 1, "other");
    desk.submit("t");
    desk.offer(B, 1);
    assertEquals("t", desk.award(B).id());
  }

  @Test
  void startsHigherPrioritiesFirstWithoutStarvingOthers() {
    desk.submit("old", spec(-1, 0, Long.MAX_VALUE), "");
    desk.pass(21_000);
    desk.submit("urgent", spec(1, 0, Long.MAX_VALUE), "");
    desk.submit("usual");
    desk.offer(A, 1);
    assertEquals("old", desk.award(A).id());
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    assertEquals("urgent", desk.award(A).id());
  }

  @Test
  void retriesWithPausesUntilNoRetryIsLeft() {
    desk.offer(A, 1);
    desk.submit("t", spec(0, 1, Long.MAX_VALUE), "");
    desk.end(A, desk.award(A), Outcome.FAILURE, "first");
    assertEquals(Phase.QUEUED, found("t").phase());
    desk.pass(DeskFixture.SETTINGS.minBackoffMillis());
    AwardedTask second = desk.award(A);
    assertEquals(2, second.attempt());
    desk.end(A, second, Outcome.FAILURE, "second");
    assertEquals(Status.FAILED, ended("t"));
  }

  @Test
  void doesNotRetryAPermanentFailure() {
    desk.offer(A, 1);
    desk.submit("t", spec(0, 5, Long.MAX_VALUE), "");
    desk.end(A, desk.award(A), Outcome.PERMANENT_FAILURE, "no use");
    assertEquals(Status.FAILED, ended("t"));
    assertTrue(desk.view("t").record().brief().end().orElseThrow().isPermanent());
  }

  @Test
  void expiresATaskAndStopsItsHandlerAtTheDeadline() {
    desk.offer(A, 1);
    desk.submit("t", spec(0, 0, desk.now + 500), "");
    AwardId award = new AwardId("t", desk.award(A).token());
    desk.pass(500);
    assertEquals(List.of(award), desk.orders.get(A.peer()).revoked());
    assertEquals(Status.EXPIRED, ended("t"));
    desk.submit("late", spec(0, 0, desk.now), "");
    assertEquals(Reason.INVALID, refusal());
  }

  @Test
  void cancelStopsTheHandlerAndRefusesItsResult() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask award = desk.award(A);
    desk.call(new Call.Cancel(desk.nextCall(), "t"));
    assertEquals(
        Phase.CANCELLED, assertInstanceOf(Found.class, desk.answers.get(0)).task().phase());
    assertEquals("t", desk.orders.get(A.peer()).revoked().get(0).id());
    desk.end(A, award, Outcome.SUCCESS, "late");
    assertEquals(Status.CANCELLED, ended("t"));
  }

  @Test
  void awardsTheTasksOfALostPeerToAnotherWithAHigherToken() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask first = desk.award(A);
    desk.offer(B, 1);
    desk.die(A);
    desk.pass(1_000);
    desk.pass(2_000);
    desk.pass(100);
    AwardedTask second = desk.award(B);
    assertTrue(second.token() > first.token());
    desk.end(A, first, Outcome.SUCCESS, "stale");
    desk.end(B, second, Outcome.SUCCESS, "");
    assertEquals(Status.COMPLETED, ended("t"));
  }

  @Test
  void awardsTheTasksOfAStoppedPeerToOthersAtOnceWithoutCountingALoss() {
    desk.offer(A, 1);
    desk.submit("t");
    desk.runs(A, desk.award(A), true);
    desk.stop(A);
    desk.changeLeader();
    desk.offer(B, 1);
    desk.pass(100);
    desk.pass(200);
    desk.pass(100);
    assertEquals("t", desk.award(B).id());
    assertEquals(0, desk.state.openTask("t").orElseThrow().tries().losses());
  }

  @Test
  void awardsNoTaskToALostPeer() {
    desk.offer(A, 9);
    desk.die(A);
    desk.pass(1_000);
    desk.submit("t");
    assertTrue(desk.orders.isEmpty(), desk.orders.toString());
    desk.offer(B, 1);
    assertEquals("t", desk.award(B).id());
  }

  @Test
  void runsARetriedTaskUnderANewTokenAndRefusesItsOldResult() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask first = desk.award(A);
    desk.end(A, first, Outcome.FAILURE, "broken");
    desk.retry("t");
    AwardedTask second = desk.award(A);
    assertTrue(second.token() > first.token());
    desk.end(A, first, Outcome.SUCCESS, "late");
    assertTrue(desk.state.openTask("t").isPresent());
  }

  @Test
  void awardsTheTasksOfARestartedPeerAgain() {
    desk.offer(A, 1);
    desk.submit("t");
    WorkerId next = new WorkerId(A.peer(), 2);
    desk.offer(next, 1);
    desk.pass(100);
    assertEquals(2, desk.award(next).attempt());
  }

  @Test
  void repeatsAnAwardThatTheWorkerDoesNotReport() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask award = desk.award(A);
    desk.pass(1_000);
    assertEquals(award, desk.award(A));
    desk.runs(A, award, true);
    assertEquals(Phase.RUNNING, found("t").phase());
    assertEquals(Optional.of("half way"), found("t").progress());
  }

  @Test
  void recallsATaskFromABusyPeerWhenAnotherIsFree() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask award = desk.award(A);
    desk.offer(B, 1);
    desk.runs(A, award, false);
    assertEquals("t", desk.orders.get(A.peer()).recalled().get(0).id());
  }

  @Test
  void recallsATaskFromAnOverbookedPeerAlthoughNoPeerIsFree() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask award = desk.award(A);
    desk.runs(A, award, false, 2);
    assertTrue(desk.orders.isEmpty());
    desk.runs(A, award, false, 3);
    assertEquals("t", desk.orders.get(A.peer()).recalled().get(0).id());
  }

  @Test
  void aNewLeaderAwardsWaitingTasksAndAcceptsRunningOnes() {
    desk.offer(A, 1);
    desk.submit("runs");
    AwardedTask award = desk.award(A);
    desk.submit("waits");
    desk.changeLeader();
    desk.end(A, award, Outcome.SUCCESS, "");
    desk.offer(A, 1);
    desk.end(A, award, Outcome.SUCCESS, "");
    assertEquals(Status.COMPLETED, ended("runs"));
    assertEquals(Phase.AWARDED, found("waits").phase());
  }

  @Test
  void aFullLedgerRefusesTasksUntilOthersHaveEnded() {
    desk.offer(A, 1);
    desk.submit("large", spec(0, 0, Long.MAX_VALUE), "x".repeat(9_500));
    desk.submit("next", spec(0, 0, Long.MAX_VALUE), "x".repeat(500));
    assertEquals(Reason.FULL, refusal());
    desk.offer(A, 1);
    desk.call(new Call.Cancel(desk.nextCall(), "large"));
    desk.submit("next", spec(0, 0, Long.MAX_VALUE), "x".repeat(500));
    assertInstanceOf(Taken.class, desk.answers.get(0));
  }

  @Test
  void answersARetryOfAnOpenTaskWithItsState() {
    desk.submit("t");
    desk.call(new Call.Retry(desk.nextCall(), "t"));
    assertTrue(assertInstanceOf(Found.class, desk.answers.get(0)).task().record().isOpen());
  }

  @Test
  void doesNotRunATaskAgainThatHasCompletedMeanwhile() {
    desk.offer(A, 1);
    desk.submit("t");
    desk.end(A, desk.award(A), Outcome.FAILURE, "broken");
    desk.retry("t");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "");
    desk.retry("t");
    assertTrue(desk.state.openTask("t").isEmpty());
    assertEquals(Status.COMPLETED, ended("t"));
  }

  @Test
  void theDeadlineOfAnEarlierTaskDoesNotEndALaterOneWithItsId() {
    long retention = DeskFixture.SETTINGS.retentionMillis();
    desk.submit("t", DeskFixture.spec(0, 0, desk.now + 3 * retention), "");
    desk.call(new Call.Cancel(desk.nextCall(), "t"));
    desk.checkpoint();
    desk.pass(retention + 1);
    desk.pass(retention);
    desk.submit("t");
    desk.pass(retention);
    assertEquals(Phase.QUEUED, found("t").phase());
  }

  @Test
  void dropsAnEndedTaskAfterTheRetentionAndItsIdAfterTwiceThat() {
    desk.submit("t");
    desk.call(new Call.Cancel(desk.nextCall(), "t"));
    desk.checkpoint();
    desk.pass(DeskFixture.SETTINGS.retentionMillis() + 1);
    desk.submit("t");
    assertEquals(Reason.GONE, refusal());
    desk.pass(DeskFixture.SETTINGS.retentionMillis());
    desk.submit("t");
    assertInstanceOf(Taken.class, desk.answers.get(0));
  }

  @Test
  void forgetsTheOldestIdsEarlyIfVeryManyTasksWereDropped() {
    EndedTasks ended = desk.state.ended();
    for (int i = 0; i < LedgerBounds.DEFAULT.droppedIds() + 100_000; i++) {
      ended.addId(IdHash.of("t" + i), true, desk.now);
      ended.endPageIfFull();
    }
    desk.pass(1);
    desk.submit("t50000");
    assertEquals(Reason.GONE, refusal());
    desk.submit("t0");
    assertInstanceOf(Taken.class, desk.answers.get(0));
  }

  @Test
  void aDrainingPeerOwnsNoTaskByHash() {
    desk.offer(A, 1);
    desk.offer(A, 0);
    Bytes byHash = new Requirement("work", Set.of(), Requirement.Way.HASH).toBytes();
    TaskSpec spec =
        new TaskSpec(
            byHash, 0, 0, 0, Long.MAX_VALUE, Predecessors.NONE, Optional.empty(), Optional.empty());
    IntStream.range(0, 10).forEach(i -> desk.submit("t" + i, spec, ""));
    assertTrue(
        found("t0")
            .why()
            .orElseThrow()
            .startsWith("every peer that can run it is draining, or its handlers hang or wait: a"));
    assertEquals(WaitCode.NO_SLOTS, found("t0").waitCode());
    desk.offer(B, 10);
    assertEquals(10, desk.orders.get(B.peer()).awards().size());
  }
}
