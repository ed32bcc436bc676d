package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.messages.WorkerReport.StandingBid;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.Moment;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the leader does about the tasks that workers hold: silence, losses, time-outs, reports. */
class HeldTasksTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(100 << 20));

  private AwardedTask start(SpecBuilder spec) {
    desk.offer(A, 1);
    desk.submit("t", spec.build(), "");
    return desk.award(A);
  }

  private TaskRecord task() {
    return desk.view("t").record();
  }

  private List<AwardedTask> claim(String session, int max) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId("script"), number, Optional.of(session));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("work"), Set.of(), Optional.empty(), max);
    desk.call(new WorkerCall.Claim(number, worker, wanted, 0, true, false));
    return desk.claimed();
  }

  private Answer finish(AwardedTask run, Outcome outcome, StepCommand... commands) {
    Result result = new Result(run.id(), run.token(), 0, outcome, Bytes.EMPTY, List.of(commands));
    desk.call(new WorkerCall.Finish(desk.nextCall(), result));
    return desk.answers.get(0);
  }

  /** Lets seconds pass until the task is taken back, and returns those with a repeated award. */
  private List<Integer> secondsOfRepeats() {
    List<Integer> seconds = new ArrayList<>();
    for (int second = 1; second < 20 && desk.state.heldTask("t").isPresent(); second++) {
      desk.pass(1_000);
      if (desk.orders.values().stream().anyMatch(it -> !it.awards().isEmpty())) {
        seconds.add(second);
      }
    }
    return seconds;
  }

  @Test
  void takesATaskBackThatItsWorkerNeverReports() {
    start(spec());

    assertEquals(List.of(1, 2, 3, 4, 5), secondsOfRepeats());
    assertEquals(0, task().tries().losses());
    assertEquals("peer a did not take it", task().tries().notes().get(0).text());
  }

  @Test
  void countsALossIfAWorkerFallsSilentDuringARun() {
    desk.runs(A, start(spec()), true);

    assertEquals(List.of(5, 6, 7, 8, 9), secondsOfRepeats());
    assertEquals(1, task().tries().losses());
    assertEquals("peer a no longer reports it", task().tries().notes().get(0).text());
  }

  @Test
  void aPeerIsLostOnlyAfterItsWholeTimeAway() {
    desk.runs(A, start(spec()), false);
    desk.die(A);
    desk.pass(0);

    desk.pass(1_000);
    assertTrue(task().isHeld());
    desk.pass(1_000);
    assertFalse(task().isHeld());
    assertEquals(0, task().tries().losses());
  }

  @Test
  void theTenthLossFailsATask() {
    desk.submit("t");
    for (int loss = 1; loss <= 10; loss++) {
      assertTrue(task().isOpen());
      desk.pass(100);
      claim("s" + loss, 1);
      desk.endSession("s" + loss);
    }

    assertEquals(
        "10 workers were lost while they ran the task; the latest: the lease of worker script has ended",
        task().end().orElseThrow().output().asUtf8());
  }

  @Test
  void aRestartOfOnePeerLeavesTheTasksOfAnotherAlone() {
    desk.runs(A, start(spec()), true);

    desk.offer(new WorkerId(B.peer(), 2), 1);

    assertEquals(Phase.RUNNING, desk.view("t").phase());
  }

  @Test
  void stopsARunWithAnOldTokenAndShowsNothingOfIt() {
    AwardedTask old = start(spec());
    desk.runs(A, old, true);
    desk.offer(A, 0);
    desk.giveBack(A, old);
    desk.offer(B, 1);
    desk.pass(100);

    desk.runs(A, old, true);

    assertEquals(List.of(new AwardId("t", old.token())), desk.orders.get(A.peer()).revoked());
    assertEquals(Phase.AWARDED, desk.view("t").phase());
    assertEquals(Optional.empty(), desk.view("t").progress());
  }

  @Test
  void aTaskThatIsTakenBackMayHaveUsedItsRate() {
    Limit rate = new Limit("rate", 1, 10_000);
    start(spec().limit(rate));
    desk.offer(B, 1);
    desk.stop(A);
    desk.pass(0);
    desk.pass(Awards.STOPPED_AFTER_MILLIS);

    desk.pass(9_999);
    assertFalse(task().isHeld());
    desk.pass(1);
    assertEquals(B, task().award().orElseThrow().worker());
  }

  @Test
  void aProgramWithAnOldTokenCanNeitherReportNorRead() {
    desk.submit("t");
    AwardedTask old = claim("old", 1).get(0);
    desk.endSession("old");
    desk.pass(100);
    AwardedTask run = claim("new", 1).get(0);
    StepCommand step = new StepCommand.Store("step", Bytes.EMPTY);

    assertInstanceOf(Answer.Refused.class, finish(old, Outcome.STEP, step));
    desk.call(new WorkerCall.ReadSteps(desk.nextCall(), "t", old.token(), 0));
    assertInstanceOf(Answer.Refused.class, desk.answers.get(0));
    desk.call(new WorkerCall.Progress(desk.nextCall(), "t", old.token(), Optional.of("old")));
    assertEquals(Optional.empty(), desk.view("t").progress());
    assertInstanceOf(Answer.Found.class, finish(old, Outcome.SUCCESS));
    assertEquals(History.NONE, task().history());

    assertInstanceOf(Answer.Taken.class, finish(run, Outcome.STEP, step));
    desk.call(new WorkerCall.Progress(desk.nextCall(), "t", run.token(), Optional.of("new")));
    desk.call(new WorkerCall.Progress(desk.nextCall(), "t", run.token(), Optional.empty()));
    assertEquals(Optional.of("new"), desk.view("t").progress());
    assertTrue(task().history().has("step"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theTimeOutOfAProgramCountsFromItsClaim(boolean hasNewLeader) {
    desk.submit("t", spec().timeout(3_000).build(), "");
    claim("s", 1);
    if (hasNewLeader) {
      desk.changeLeader();
      desk.pass(1_000);
      desk.pass(1_999);
    } else {
      desk.pass(2_999);
    }

    assertTrue(task().isOpen());
    desk.pass(1);
    assertTrue(task().isFailedOrStuck());
  }

  @Test
  void aRunningHandlerReadsItsTimersWhenTheyAreOver() {
    AwardedTask run = start(spec());
    desk.store(run, List.of(new StepCommand.StartTimer("timer:t", 100, "")));
    desk.pass(100);

    desk.call(new WorkerCall.ReadSteps(desk.nextCall(), "t", run.token(), 1));

    Answer.History page = (Answer.History) desk.answers.get(0);
    assertEquals(List.of("timer:t"), page.entries().stream().map(HistoryEntry::name).toList());
    assertFalse(page.isCut());
  }

  @Test
  void theAnswerToAClaimEndsAfter256KiB() {
    for (int i = 0; i < 4; i++) {
      desk.submit("t" + i, spec().build(), "p".repeat(100 * 1024));
    }

    assertEquals(3, claim("s", 100).size());
  }

  @Test
  void listsWhatAProgramCouldClaimAndWhatItsSessionHolds() {
    List.of("mine", "foreign", "low").forEach(desk::submit);
    claim("my", 1);
    claim("other", 1);
    desk.submit("high", spec().priority(1).build(), "p".repeat(401));
    desk.submit("mail", spec().kind("mail").build(), "");

    desk.call(new WorkerCall.ListReady(1, Set.of("work"), Optional.empty(), Optional.of("my"), 10));
    Answer.Ready ready = (Answer.Ready) desk.answers.get(0);
    assertEquals(List.of("high", "low"), ready.ready().stream().map(Answer.Preview::id).toList());
    assertEquals(400, ready.ready().get(0).payload().length());
    assertEquals(List.of("mine"), ready.held().stream().map(Answer.Preview::id).toList());

    desk.call(new WorkerCall.ListReady(2, Set.of(), Optional.of(Set.of()), Optional.empty(), 10));
    assertEquals(3, ((Answer.Ready) desk.answers.get(0)).ready().size());
    desk.call(new WorkerCall.ListHeld(3, Set.of("my"), 10));
    List<Answer.TaskView> held = ((Answer.Listed) desk.answers.get(0)).tasks();
    assertEquals(List.of("mine"), held.stream().map(it -> it.record().id()).toList());
  }

  // ---- why a task waits

  private String whyAfterWaitingFor(String entries, StepCommand... commands) {
    Wait wait = Wait.forAny(List.of(entries.split(" ")));
    desk.end(A, start(spec()), Outcome.SUSPENDED, wait.toBytes(), commands);
    return desk.view("t").why().orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "signal:a signal:b signal:c, ''",
    "signal:a signal:b signal:c signal:d, ' or 1 more'"
  })
  void namesUpToThreeSignals(String entries, String more) {
    assertEquals(
        "its handler waits for the signal 'a' or the signal 'b' or the signal 'c'" + more,
        whyAfterWaitingFor(entries));
  }

  @Test
  void namesAChildAndTheRetryOfAStepWithItsTime() {
    assertEquals(
        "its handler waits for task 't:c' to end or the retry of a step (busy) until 1970-01-12T13:46:41Z",
        whyAfterWaitingFor(
            "child:c retry:s:1 timer:plain",
            DeskFixture.child("c", spec().kind("other"), 0),
            new StepCommand.StartTimer("retry:s:1", 1_000, "busy"),
            new StepCommand.StartTimer("timer:plain", 2_000, "")));
  }

  @Test
  void namesUpToThreePredecessors() {
    List.of("a", "b", "c", "d").forEach(desk::submit);
    desk.offer(A, 1, "later");
    desk.submit("three", spec().kind("later").after("a", "b", "c").build(), "");
    desk.submit("four", spec().kind("later").afterAny("a", "b", "c", "d").build(), "");

    assertEquals(
        Optional.of("it waits for tasks 'a', 'b', 'c' to complete"), desk.view("three").why());
    assertEquals(
        Optional.of("it waits for tasks 'a', 'b', 'c' and 1 more to end"), desk.view("four").why());
  }

  @Test
  void namesTheEndOfThePauseBeforeARetry() {
    desk.end(A, start(spec().retries(1).backoff(Duration.ofSeconds(2))), Outcome.FAILURE, "no");

    assertEquals(Optional.of("it starts at 1970-01-12T13:46:41Z or later"), desk.view("t").why());
  }

  @Test
  void aWorkerHasRoomForItsSlotsAndItsQueue() {
    StandingBid bid =
        new StandingBid(
            1, Set.of("work"), Set.of("gpu"), 2, 1, 0.3, Map.of(), Set.of(7), Map.of(), 50);
    WorkerAccount worker =
        new WorkerAccount(A, bid, new LedgerClock(Stamp.ZERO, new Moment(0, 0)), () -> 0);
    List<String> states = new ArrayList<>();
    for (int held = 0; held < 4; held++) {
      assertFalse(
          worker.update(
              new WorkerReport(A, Optional.of(bid), held, 0, List.of(), List.of(), List.of()),
              0.8));
      states.add(worker.hasFreeSlot("work") + " " + worker.hasRoom("work"));
      assertEquals(2.0 / (2 + held), worker.freeCapacity("work"));
    }

    assertEquals(List.of("true true", "true true", "false true", "false false"), states);
    assertEquals(List.of(0.8, 0.3), List.of(worker.reputation(), worker.resources()));
    assertEquals(Set.of("gpu"), worker.capabilities());
    assertTrue(worker.hosts(7) && !worker.hosts(8));
  }

  @Test
  void theReportOfAPeersEarlierProcessCountsForNothing() {
    AwardedTask old = start(spec());
    WorkerId restarted = new WorkerId(A.peer(), 2);
    desk.offer(restarted, 0);

    desk.offer(A, 5);
    desk.complete(A, old);

    assertEquals(Map.of(), desk.orders);
    assertEquals(Phase.QUEUED, desk.view("t").phase());
  }
}
