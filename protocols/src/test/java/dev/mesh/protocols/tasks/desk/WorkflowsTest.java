package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardId;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the ledger does for workflows: children, timers, queued signals, cancels, fresh starts. */
class WorkflowsTest {
  private static final StepCommand CHARGE = new StepCommand.Store("charge", Bytes.utf8("paid"));

  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(100 << 20));

  private AwardedTask start(String id) {
    return start(id, spec());
  }

  private AwardedTask start(String id, SpecBuilder spec) {
    desk.offer(A, 10);
    desk.submit(id, spec.build(), "input");
    return desk.award(A);
  }

  private static StepCommand child(String name, String kind, boolean isDetached) {
    TaskContent content = TaskContent.of(spec().kind(kind).build(), Bytes.utf8("of " + name));
    return new StepCommand.StartChild(name, kind, isDetached, content, Optional.empty());
  }

  private void await(AwardedTask run, String entries, StepCommand... commands) {
    desk.end(
        A, run, Outcome.SUSPENDED, Wait.forAny(List.of(entries.split(" "))).toBytes(), commands);
  }

  private void queue(String id, String signalId, String value) {
    desk.call(
        new ContentCall.Signal(
            desk.nextCall(), id, "add", Optional.of(signalId), Bytes.utf8(value)));
  }

  private void cancel(String id) {
    desk.call(new Call.Cancel(desk.nextCall(), id));
  }

  private static String value(AwardedTask run, String entry) {
    return History.of(run.entries()).find(entry).orElseThrow().result().asUtf8();
  }

  private static List<String> names(AwardedTask run) {
    return run.entries().stream()
        .map(HistoryEntry::name)
        .filter(it -> !it.equals("note:"))
        .toList();
  }

  // ---- children

  @Test
  void aParentGetsItsOwnCopyOfAChildsFailure() {
    await(start("p"), "run:1", child("run:1", "work", false));
    AwardedTask child = desk.award(A);
    desk.restart();
    desk.offer(A, 0);
    desk.end(A, child, Outcome.PERMANENT_FAILURE, "declined");
    desk.pass(2 * DeskFixture.SETTINGS.failedRetentionMillis());

    desk.offer(A, 1);

    assertEquals(
        "task 'p:1' has ended as failed (declined); retry that task first",
        value(desk.award(A), "ended:run:1"));
  }

  @Test
  void aChildDoesNotTakeTheIdOfAnUnrelatedTask() {
    desk.end(A, start("p:1"), Outcome.SUCCESS, "unrelated");
    await(start("p"), "run:1", child("run:1", "work", false));
    AwardedTask child = desk.award(A);

    desk.end(A, child, Outcome.SUCCESS, "mine");

    assertEquals("p:1.2", child.id());
    assertEquals("mine", value(desk.award(A), "run:1"));
  }

  @Test
  void aRetriedParentWaitsForItsRetriedChild() {
    await(start("p"), "run:1", child("run:1", "work", false));
    desk.end(A, desk.award(A), Outcome.PERMANENT_FAILURE, "declined");
    desk.end(A, desk.award(A), Outcome.FAILURE, "its child has failed");
    desk.retry("p:1");
    AwardedTask child = desk.award(A);
    desk.retry("p");
    await(desk.award(A), "run:1");
    assertEquals("its handler waits for task 'p:1' to end", desk.view("p").why().orElseThrow());

    desk.end(A, child, Outcome.SUCCESS, "paid");

    assertEquals("paid", value(desk.award(A), "run:1"));
  }

  @Test
  void adoptsTheChildThatAnOldHandlerHasSubmittedItself() {
    AwardedTask first = start("p", spec().retries(1));
    desk.submit("p:1", spec().build(), "of run:1");
    desk.end(A, desk.award(A), Outcome.SUCCESS, "paid once");
    desk.end(A, first, Outcome.FAILURE, "lost");
    desk.pass(1_000);

    await(desk.award(A), "run:1", child("run:1", "work", false));

    assertEquals("paid once", value(desk.award(A), "run:1"));
  }

  @Test
  void anOldHandlerThatSleepsAfterAFailedChildSeesThatFailureAgain() {
    AwardedTask parent = start("p");
    desk.submit("p:1");
    desk.end(A, desk.award(A), Outcome.PERMANENT_FAILURE, "declined");
    desk.end(A, parent, Outcome.SUSPENDED, Wait.forTime("sleep:1", 100).toBytes());

    desk.pass(100);

    assertEquals(List.of("begun:", "start:run:1", "ended:run:1", "sleep:1"), names(desk.award(A)));
  }

  @Test
  void aTaskGetsTheResultsOfItsPredecessors() {
    desk.end(A, start("early"), Outcome.SUCCESS, "one");
    AwardedTask late = start("late");
    AwardedTask broken = start("broken");
    desk.submitAfterAny("t", "early", "late", "broken");
    desk.end(A, late, Outcome.SUCCESS, "two");
    desk.end(A, broken, Outcome.FAILURE, "no");

    AwardedTask run = desk.award(A);

    assertEquals("one", value(run, "after:early"));
    assertEquals("two", value(run, "after:late"));
    assertEquals("task 'broken' did not complete", value(run, "ended:after:broken"));
  }

  // ---- timers and signals

  @Test
  void aSignalThatComesAfterATimerIsBehindItAlthoughNoWorkerWasFree() {
    await(start("t"), "signal:add timer:late", new StepCommand.StartTimer("timer:late", 5_000, ""));
    desk.offer(A, 0);
    desk.pass(5_000);
    queue("t", "s1", "apple");
    desk.restart();

    desk.offer(A, 1);

    assertEquals(
        List.of("start:timer:late", "timer:late", "sent:add:s1", "signal:add"),
        names(desk.award(A)));
  }

  @Test
  void aTimerRunsFromItsStartAndNotFromTheWait() {
    AwardedTask run = start("t");
    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, new StepCommand.StartTimer("timer:late", 900, ""));
    desk.pass(500);
    await(run, "timer:late");
    desk.pass(399);
    assertNull(desk.orders.get(A.peer()));
    desk.pass(1);
    assertEquals("", value(desk.award(A), "timer:late"));
  }

  @Test
  void queuesSignalsInOrderAndEachOnce() {
    AwardedTask run = start("t");
    queue("t", "s1", "apple");
    queue("t", "s2", "pear");
    queue("t", "s1", "apple");
    queue("t", "s2", "plum");
    assertEquals(Answer.Reason.CONFLICT, ((Answer.Refused) desk.answers.get(0)).reason());

    await(run, "signal:add");

    AwardedTask next = desk.award(A);
    assertEquals(
        List.of("sent:add:s1", "signal:add", "sent:add:s2", "signal:add:2", "begun:"), names(next));
    assertEquals("pear", value(next, "signal:add:2"));
  }

  // ---- continuing as new

  @Test
  void aFreshStartKeepsTheStateAndTheSignalsThatWereNotTaken() {
    AwardedTask run = start("t");
    desk.end(
        A,
        run,
        Outcome.STEP,
        Bytes.EMPTY,
        new StepCommand.Store("large", Bytes.wrap(new byte[5_000])));
    desk.checkpoint();
    queue("t", "s1", "apple");
    queue("t", "s2", "pear");
    Bytes next = new Continuation(Bytes.utf8("second"), List.of("signal:add")).toBytes();

    desk.end(A, run, Outcome.CONTINUED, next, new StepCommand.Store("state:", Bytes.utf8("1")));

    AwardedTask fresh = desk.award(A);
    assertEquals("second", fresh.content().payload().asUtf8());
    assertEquals(List.of("sent:add:s1", "sent:add:s2", "signal:add", "state:"), names(fresh));
    assertEquals("pear", value(fresh, "signal:add"));
    desk.restart();
    assertEquals(0, desk.disk.size(Table.DATA));
  }

  // ---- cancels

  @Test
  void aCancelReachesTheAttachedChildrenAndStartsACleanup() {
    await(
        start("p"),
        "child:a",
        CHARGE,
        child("child:a", "other", false),
        child("child:b", "other", true));

    cancel("p");

    AwardedTask cleanup = desk.award(A);
    assertEquals("p:cleanup", cleanup.id());
    assertEquals("input", cleanup.content().payload().asUtf8());
    assertEquals("paid", value(cleanup, "charge"));
    assertEquals("p", value(cleanup, "cancel:"));
    assertEquals(Phase.CANCELLED, desk.view("p").phase());
    assertEquals(Phase.CANCELLED, desk.view("p:a").phase());
    assertEquals(Phase.QUEUED, desk.view("p:b").phase());
    assertTrue(desk.view("p:cleanup").record().history().hasOutcome("child:a"));
  }

  @Test
  void aCancelComesBeforeASignalThatTheHandlerHasNotSeen() {
    await(start("t"), "signal:add", CHARGE);
    desk.offer(A, 0);
    queue("t", "s1", "apple");
    cancel("t");

    desk.offer(A, 1);

    assertEquals(List.of("charge", "cancel:", "sent:add:s1", "signal:add"), names(desk.award(A)));
  }

  @Test
  void aCancelStopsARunningChildFromBeforeAFreshStart() {
    AwardedTask parent = start("p");
    desk.end(A, parent, Outcome.STEP, Bytes.EMPTY, child("child:a", "work", false));
    AwardedTask child = desk.award(A);
    desk.end(A, parent, Outcome.CONTINUED, new Continuation(Bytes.EMPTY, List.of()).toBytes());

    cancel("p");

    assertTrue(desk.orders.get(A.peer()).revoked().contains(new AwardId("p:a", child.token())));
  }

  @Test
  void aCleanupWaitsUntilTheStoppedRunHasReportedItsEndOrHalfAMinuteHasPassed() {
    AwardedTask reports = start("reports");
    for (AwardedTask run : List.of(reports, start("silent"))) {
      desk.end(A, run, Outcome.STEP, Bytes.EMPTY, CHARGE);
      cancel(run.id());
      assertEquals(List.of(), desk.orders.get(A.peer()).awards());
    }

    desk.end(A, reports, Outcome.STEP, Bytes.EMPTY, StepCommand.Store.BEGUN);
    assertEquals(Phase.QUEUED, desk.view("silent:cleanup").phase());
    assertEquals(Phase.AWARDED, desk.view("reports:cleanup").phase());
    desk.pass(30_000);

    assertEquals(Phase.AWARDED, desk.view("silent:cleanup").phase());
  }

  @Test
  void aTaskWithoutStepsAndACleanupGetNoCleanup() {
    start("plain");
    cancel("plain");
    await(start("t"), "signal:go", CHARGE);
    cancel("t");
    cancel("t:cleanup");
    assertEquals(0, desk.state.kinds().openTasks());
  }

  @Test
  void aTaskThatIsCancelledInItsFirstStepGetsOneCleanup() {
    AwardedTask run = start("t");
    cancel("t");
    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, StepCommand.Store.BEGUN);
    assertEquals("t", value(desk.award(A), "cancel:"));
    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, StepCommand.Store.BEGUN);
    assertEquals(1, desk.state.kinds().openTasks());
  }

  @Test
  void aLateReportWithNothingButAStateStartsNoCleanup() {
    AwardedTask run = start("t");
    cancel("t");
    desk.end(
        A, run, Outcome.SUCCESS, Bytes.EMPTY, new StepCommand.Store("state:", Bytes.utf8("1")));
    assertEquals(0, desk.state.kinds().openTasks());
  }

  @Test
  void aTaskWithPredecessorsThatIsCancelledBeforeItsFirstStepGetsNoCleanup() {
    desk.complete(A, start("before"));
    AwardedTask run = start("t", spec().after("before"));
    cancel("t");
    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, StepCommand.Store.BEGUN);
    assertEquals(0, desk.state.kinds().openTasks());
  }

  @Test
  void aCancelSparesATaskThatHasTakenTheIdOfAForgottenChild() {
    await(start("t"), "signal:go", child("child:pay", "other", false));
    cancel("t:pay");
    for (int minute = 0; minute < 5; minute++) {
      desk.pass(60_000);
    }
    desk.submit("t:pay", spec().kind("other").build(), "unrelated");
    cancel("t");
    assertTrue(desk.view("t:pay").record().isOpen());
  }

  // ---- other workers, and attempts

  @Test
  void aWaitEndsTheSearchForAWorkerWithOtherCode() {
    AwardedTask run = start("t");
    desk.offer(B, 10);
    desk.end(A, run, Outcome.WRONG_VERSION, "old code");
    desk.end(B, desk.award(B), Outcome.SUSPENDED, Wait.forSignal("go").toBytes());
    assertEquals(List.of(), desk.state.find("t").orElseThrow().waits().unfit().workers());
  }

  @Test
  void aTaskThatOnePeerCannotRunGoesToAnotherAndFailsWhenAllHaveTriedTwice() {
    AwardedTask run = start("t", spec().retries(3));
    desk.offer(B, 1);
    desk.end(A, run, Outcome.WRONG_VERSION, "left out 'check'");
    AwardedTask second = desk.award(B);
    assertEquals(0, desk.view("t").record().tries().failures());

    desk.end(B, second, Outcome.WRONG_VERSION, "left out 'check'");
    desk.pass(TaskRow.Unfit.MILLIS);
    desk.end(A, desk.award(A), Outcome.WRONG_VERSION, "left out 'check'");
    desk.end(B, desk.award(B), Outcome.WRONG_VERSION, "left out 'check'");

    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  /** Claims under a shared name, and reports a wrong version. Returns whether a task came. */
  private boolean triesOldCode(String session) {
    WorkerId worker = new WorkerId(new PeerId("app"), desk.nextCall(), Optional.of(session));
    WorkerCall.Wanted wanted =
        new WorkerCall.Wanted(Set.of("outside"), Set.of(), Optional.empty(), 1);
    desk.call(new WorkerCall.Claim(worker.incarnation(), worker, wanted, 0, false, false));
    List<AwardedTask> claimed = desk.claimed();
    for (AwardedTask run : claimed) {
      desk.call(
          new WorkerCall.Finish(
              desk.nextCall(),
              new WorkerReport.Result(
                  run.id(), run.token(), 0, Outcome.WRONG_VERSION, Bytes.utf8("old"), List.of())));
    }
    return !claimed.isEmpty();
  }

  @Test
  void aTaskThatOneProgramCannotRunGoesToOthersOfItsName() {
    desk.level = Build.LEVEL_3;
    desk.submit("t", spec().kind("outside").build(), "");
    assertTrue(triesOldCode("first"));
    assertFalse(triesOldCode("first"));
    assertEquals(
        "it waits for a worker with other code than app: old", desk.view("t").why().orElseThrow());
    for (int other = 1; other <= 17; other++) {
      assertEquals(other <= 16, triesOldCode("s" + other), "session " + other);
    }
    desk.pass(TaskRow.Unfit.MILLIS);
    assertTrue(triesOldCode("first"));
  }

  @Test
  void aPeerThatCouldNotRunATaskTriesAgainWhileAnotherIsAway() {
    desk.end(A, start("t"), Outcome.WRONG_VERSION, "left out 'check'");
    assertEquals(
        "it waits for a worker with other code than a: left out 'check'",
        desk.view("t").why().orElseThrow());
    for (int round = 0; round < 6; round++) {
      desk.pass(TaskRow.Unfit.MILLIS);
      desk.end(A, desk.award(A), Outcome.WRONG_VERSION, "left out 'check'");
    }
    assertEquals(Phase.FAILED, desk.view("t").phase());
  }

  @Test
  void anAttemptThatTakesTooLongIsStoppedAndRetriedAfterItsOwnBackoff() {
    AwardedTask run = start("t", spec().retries(1).timeout(3_000).backoff(Duration.ofSeconds(8)));
    desk.runs(A, run, true);
    desk.pass(2_999);
    assertEquals(Phase.RUNNING, desk.view("t").phase());
    desk.pass(1);
    assertEquals(List.of(new AwardId("t", run.token())), desk.orders.get(A.peer()).revoked());
    desk.pass(3_999);
    assertNull(desk.orders.get(A.peer()));
    desk.pass(1);
    assertEquals(2, desk.award(A).attempt());
  }

  // ---- large histories

  @Test
  void aLargeHistoryComesInPagesAndAFullOneFailsItsTask() {
    AwardedTask run = start("t");
    Bytes value = Bytes.wrap(new byte[History.MAX_VALUE_BYTES - 100]);
    for (int i = 0; i < 16; i++) {
      desk.end(A, run, Outcome.STEP, Bytes.EMPTY, new StepCommand.Store("s" + i, value));
    }
    desk.call(new WorkerCall.ReadSteps(desk.nextCall(), "t", run.token(), 14));
    Answer.History page = (Answer.History) desk.answers.get(0);
    assertEquals(List.of("s14"), page.entries().stream().map(HistoryEntry::name).toList());
    assertTrue(page.isCut());

    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, new StepCommand.Store("too-much", value));

    String error = desk.view("t").record().end().orElseThrow().output().asUtf8();
    assertTrue(error.startsWith("the history is full at 'too-much'"), error);
  }

  @Test
  void theMarkOfABegunRunLeavesAllRoomToTheSteps() {
    AwardedTask run = start("t");
    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, StepCommand.Store.BEGUN);
    int left = History.MAX_BYTES;
    for (int done = 0; done < History.MAX; ) {
      StepCommand[] some = new StepCommand[1_000];
      for (int i = 0; i < some.length; i++, done++) {
        String name = "s" + done;
        int bytes = left / (History.MAX - done);
        some[i] = new StepCommand.Store(name, Bytes.wrap(new byte[bytes - name.length()]));
        left -= bytes;
      }
      desk.end(A, run, Outcome.STEP, Bytes.EMPTY, some);
    }

    desk.end(A, run, Outcome.STEP, Bytes.EMPTY, new StepCommand.Store("x", Bytes.EMPTY));

    String error = desk.view("t").record().end().orElseThrow().output().asUtf8();
    assertTrue(error.startsWith("the history is full at 'x'"), error);
  }

  @Test
  void aRefusedChildDoesNotGetTheResultOfAChildFromBeforeAFreshStart() {
    Bytes afresh = new Continuation(Bytes.EMPTY, List.of()).toBytes();
    desk.end(A, start("p"), Outcome.CONTINUED, afresh, child("run:1", "other", false));
    await(desk.award(A), "signal:add", new StepCommand.RefuseChild("run:1", "other", "too large"));
    desk.offer(B, 1, "other");

    desk.end(B, desk.award(B), Outcome.SUCCESS, "of the earlier child");
    queue("p", "1", "wake up");

    assertEquals(
        List.of("start:run:1", "ended:run:1", "sent:add:1", "signal:add"), names(desk.award(A)));
  }

  @Test
  void aCancelledCleanupWithManyStepsGetsNoCleanup() {
    await(start("p"), "signal:add", CHARGE);
    cancel("p");
    AwardedTask cleanup = desk.award(A);
    desk.store(
        cleanup,
        IntStream.range(0, 2_100)
            .<StepCommand>mapToObj(i -> new StepCommand.Store("undo" + i, Bytes.EMPTY))
            .toList());
    cancel("p:cleanup");

    desk.store(cleanup, List.of(StepCommand.Store.BEGUN));

    assertFalse(desk.state.isKnown("p:cleanup:cleanup"));
  }
}
