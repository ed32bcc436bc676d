package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.placement.Requirement.Way;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerCall.Claim;
import dev.mesh.protocols.tasks.messages.WorkerCall.Wanted;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests claims: the calls with which programs outside the mesh ask for tasks to run. */
class ClaimsTest {
  private static final String SESSION = "session";
  private final DeskFixture desk = new DeskFixture();

  private Claim claim(Optional<String> task, int max, long wait) {
    return claim(SESSION, task, max, wait);
  }

  private Claim claim(String session, Optional<String> task, int max, long wait) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId("script"), number, Optional.of(session));
    return new Claim(
        number, worker, new Wanted(Set.of("work"), Set.of(), task, max), wait, true, false);
  }

  private List<String> ids() {
    return claimed().stream().map(AwardedTask::id).toList();
  }

  private List<AwardedTask> claimed() {
    assertEquals(1, desk.answers.size());
    return assertInstanceOf(Answer.Claimed.class, desk.answers.get(0)).tasks();
  }

  private TaskView found() {
    return assertInstanceOf(Answer.Found.class, desk.answers.get(0)).task();
  }

  private void finish(AwardedTask award, Outcome outcome) {
    Result result = new Result(award.id(), award.token(), desk.now, outcome, Bytes.utf8("out"));
    desk.call(new WorkerCall.Finish(desk.nextCall(), result));
  }

  @Test
  void aSubmissionThatHasStoppedWaitingIsNotToldOfTheEnd() {
    long number = desk.nextCall();
    TaskContent content = TaskContent.of(DeskFixture.spec().build(), Bytes.EMPTY);
    desk.call(new Call.Submit(number, "t1", content, true));
    desk.call(new Call.Get(number, "t1", 0, false));
    assertEquals(Phase.QUEUED, found().phase());

    desk.call(claim(Optional.empty(), 1, 0));
    finish(claimed().get(0), Outcome.SUCCESS);
    assertEquals(1, desk.answers.size());
  }

  @Test
  void aBriefFinishShowsTheTaskOnlyIfItsResultHasNotCounted() {
    desk.submit("t1");
    desk.call(claim(Optional.empty(), 1, 0));
    Result result = new Result("t1", claimed().get(0).token(), 0, Outcome.SUCCESS, Bytes.EMPTY);
    Call call = new WorkerCall.FinishBriefly(new WorkerCall.Finish(desk.nextCall(), result));

    desk.call(call);
    assertEquals(List.of(new Answer.Taken(call.number())), desk.answers);
    desk.call(call);
    assertEquals(Phase.COMPLETED, found().phase());
  }

  @Test
  void aProgramGetsWaitingTasksInOrder() {
    desk.submit("t1");
    desk.submit("t2");
    desk.submit("t3");
    desk.call(claim(Optional.empty(), 2, 0));
    List<AwardedTask> awards = claimed();
    assertEquals(List.of("t1", "t2"), awards.stream().map(AwardedTask::id).toList());
    finish(awards.get(0), Outcome.SUCCESS);
    assertEquals(Phase.COMPLETED, desk.view("t1").phase());
    assertEquals(Phase.RUNNING, desk.view("t2").phase());
    assertEquals(Phase.QUEUED, desk.view("t3").phase());
  }

  @Test
  void aClaimWaitsForATask() {
    desk.call(claim(Optional.empty(), 1, 10_000));
    assertEquals(List.of(), desk.answers);
    desk.pass(9_000);
    desk.submit("t");
    assertEquals(List.of("t"), desk.claimed().stream().map(AwardedTask::id).toList());
    desk.call(claim(Optional.empty(), 1, 10_000));
    desk.pass(10_000);
    assertEquals(List.of(), ids());
  }

  private void receive(String id, TaskSpec spec) {
    desk.receive(new Call.Submit(desk.nextCall(), id, TaskContent.of(spec, Bytes.EMPTY), false));
  }

  private List<String> claimedByOneEntry() {
    desk.entriesPerTurn = 1;
    desk.turn();
    desk.entriesPerTurn = Integer.MAX_VALUE;
    return desk.claimed().stream().map(AwardedTask::id).toList();
  }

  @Test
  void aWaitingClaimGetsNewTasksWithTheirSubmission() {
    desk.call(claim(Optional.empty(), 2, 10_000));
    Stream.of("t1", "t1", "t2", "t3").forEach(id -> receive(id, DeskFixture.spec().build()));
    assertEquals(List.of("t1"), claimedByOneEntry()); // the repeated one has taken the second place
    assertEquals(Phase.QUEUED, desk.view("t2").phase());
    desk.call(claim(Optional.empty(), 5, 0));
    desk.call(claim(Optional.empty(), 2, 10_000));
    Stream.of("t4", "t5", "t6").forEach(id -> receive(id, DeskFixture.spec().build()));
    assertEquals(List.of("t4", "t5"), claimedByOneEntry());
  }

  @Test
  void aNewTaskDoesNotPassAnUncommittedOne() {
    receive("first", DeskFixture.spec().build());
    desk.receive(claim(Optional.empty(), 1, 10_000));
    receive("second", DeskFixture.spec().build());
    desk.turn();
    assertEquals(List.of("first"), desk.claimed().stream().map(AwardedTask::id).toList());
  }

  @Test
  void aWithdrawnClaimTakesNoTask() {
    Claim claim = claim(Optional.empty(), 1, 10_000);
    desk.call(claim);
    long number = desk.nextCall();
    desk.call(new WorkerCall.Withdraw(number, claim.worker(), List.of()));
    assertEquals(
        List.of(
            new Answer.Claimed(claim.number(), List.of()), new Answer.Claimed(number, List.of())),
        desk.answers);
    desk.submit("t");
    assertEquals(Phase.QUEUED, desk.view("t").phase());
  }

  @Test
  void aWithdrawnClaimGivesOnlyItsOwnTasksBack() {
    desk.submit("mine");
    desk.submit("other");
    Claim claim = claim(Optional.empty(), 1, 0);
    desk.call(claim);
    desk.call(claim(Optional.empty(), 1, 0));
    desk.call(new WorkerCall.Withdraw(desk.nextCall(), claim.worker(), List.of("mine", "other")));
    assertEquals(Phase.QUEUED, desk.view("mine").phase());
    assertEquals(0, desk.view("mine").record().tries().losses());
    assertEquals(Phase.RUNNING, desk.view("other").phase());
  }

  @Test
  void oneOfTwoProgramsGetsATaskThatBothClaim() {
    desk.submit("t");
    desk.call(claim(Optional.of("t"), 1, 0));
    assertEquals(List.of("t"), ids());
    desk.call(claim("other session", Optional.of("t"), 1, 0));
    assertEquals(List.of(), ids());
  }

  @Test
  void aSessionThatHoldsATaskGetsItAgainWithTheSameToken() {
    desk.submit("t");
    desk.call(claim(Optional.of("t"), 1, 0));
    List<AwardedTask> first = claimed();

    desk.changeLeader();
    desk.call(claim(Optional.of("t"), 1, 0));
    assertEquals(first, claimed());
  }

  @Test
  void aRepeatedClaimGetsTheSameTasksEvenFromANewLeader() {
    desk.submit("t1");
    desk.submit("t2");
    Claim claim = claim(Optional.empty(), 1, 10_000);
    desk.call(claim);
    List<AwardedTask> first = claimed();
    desk.changeLeader();
    desk.call(claim.afterWaiting(3_000));
    assertEquals(first, claimed());
  }

  @Test
  void aClaimThatDoesNotWaitGetsATaskEvenIfTheLogIsBusy() {
    desk.submit("t");
    desk.receive(claim(Optional.empty(), 1, 0)); // the desk cannot write to the log yet
    desk.pass(100);
    assertEquals(List.of("t"), ids());
  }

  @Test
  void aTaskIsAwardedAgainWhenItsSessionEnds() {
    desk.submit("t");
    desk.call(claim(Optional.empty(), 1, 0));
    AwardedTask first = claimed().get(0);
    desk.pass(4_000);
    desk.call(
        new WorkerCall.Progress(desk.nextCall(), "t", first.token(), Optional.of("half way")));
    assertEquals(Optional.of("half way"), found().progress());
    desk.pass(4_000);
    assertEquals(Phase.RUNNING, desk.view("t").phase());
    desk.endSession("another");
    assertEquals(Phase.RUNNING, desk.view("t").phase());
    desk.endSession(SESSION);
    desk.pass(100);
    assertEquals(Phase.QUEUED, desk.view("t").phase());
    desk.offer(A, 1);
    AwardedTask second = desk.award(A);
    finish(first, Outcome.SUCCESS);
    assertEquals(second.token(), found().record().award().orElseThrow().token());
    assertEquals(Phase.AWARDED, desk.view("t").phase());
  }

  @Test
  void aNewLeaderChecksTheSessionsOfEarlierClaims() {
    desk.submit("t");
    desk.call(claim(Optional.empty(), 1, 0));
    desk.changeLeader();
    desk.pass(20_000);
    assertEquals(Phase.RUNNING, desk.view("t").phase());
    assertEquals(Set.of(SESSION), desk.sessions.inUse());
  }

  @Test
  void theSessionOfAClaimIsClosedAfterItsLastTask() {
    desk.submit("t1");
    desk.submit("t2");
    desk.call(claim(Optional.empty(), 2, 0));
    List<AwardedTask> tasks = claimed();

    finish(tasks.get(0), Outcome.SUCCESS);
    desk.pass(1_000);
    assertEquals(new Desk.Sessions(Set.of(SESSION), Set.of()), desk.sessions);

    finish(tasks.get(1), Outcome.SUCCESS);
    desk.pass(1_000);
    assertEquals(new Desk.Sessions(Set.of(), Set.of(SESSION)), desk.sessions);
  }

  @Test
  void aProgramGetsNoTaskWhoseCapabilitiesItLacks() {
    Wanted wanted = new Wanted(Set.of("work"), Set.of("gpu"), Optional.empty(), 1);
    assertTrue(wanted.accepts(requirement("work", Set.of("gpu"))));
    assertFalse(wanted.accepts(requirement("work", Set.of("gpu", "arm"))));
    assertFalse(wanted.accepts(requirement("other", Set.of())));
  }

  @Test
  void aProgramGetsNoTaskThatMustAvoidIt() {
    desk.submit("t", DeskFixture.spec().avoid("script").build(), "");

    desk.call(claim(Optional.empty(), 1, 0));
    assertEquals(List.of(), ids());
    desk.call(claim(Optional.of("t"), 1, 0));
    assertEquals(List.of(), ids());
  }

  @Test
  void aWatchEndsWhenATaskIsReadyAndTakesNothing() {
    desk.call(claim(Optional.empty(), 0, 10_000));
    assertEquals(List.of(), desk.answers);

    desk.submit("t");

    assertEquals(1, desk.answers.stream().filter(Answer.Claimed.class::isInstance).count());
    assertEquals(Phase.QUEUED, desk.view("t").phase());
  }

  @Test
  void countsTheFailuresOfPrograms() {
    desk.submit("t", DeskFixture.spec().retries(1).build(), "");
    desk.call(claim(Optional.empty(), 1, 0));

    finish(claimed().get(0), Outcome.FAILURE);

    assertEquals(1, desk.counts("work").counts().get(Counter.OUTSIDE_FAILURES_TOTAL));
  }

  private static Requirement requirement(String kind, Set<String> capabilities) {
    return new Requirement(kind, capabilities, Way.AUCTION);
  }

  @Test
  void aProgramGetsAPermitBeforeTheLaterTasksOfPeers() {
    Limit one = new Limit("one", 1, 0);
    desk.offer(A, 5, "of-peers");
    desk.submit("first", "of-peers", one);
    AwardedTask first = desk.award(A);
    desk.submit("second", "work", one);
    desk.submit("third", "of-peers", one);
    desk.call(claim(Optional.empty(), 1, 10_000));

    desk.complete(A, first);

    assertEquals(List.of("second"), ids());
  }
}
