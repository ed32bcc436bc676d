package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.DeskFixture.child;
import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.protocols.tasks.spec.Limit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that whatever is accepted can be applied, and that one entry does a bounded work. */
class FanOutTest {
  private final DeskFixture desk = new DeskFixture(DeskFixture.settings(1L << 32));

  private static List<StepCommand> children(String prefix, int count, SpecBuilder spec, int bytes) {
    return IntStream.range(0, count).mapToObj(i -> child(prefix + i, spec, bytes)).toList();
  }

  private AwardedTask start(String id) {
    desk.offer(A, 1);
    return desk.start(id);
  }

  private AwardedTask continueAsNew(AwardedTask run, List<StepCommand> commands) {
    Bytes next = new Continuation(Bytes.EMPTY, List.of()).toBytes();
    desk.end(A, run, Outcome.CONTINUED, next, commands.toArray(StepCommand[]::new));
    return desk.award(A);
  }

  private long count(String kind, Counter counter) {
    return desk.state.kinds().get(kind, counter);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLongWorkflowWithARetriedStepCompletes(int level) {
    desk.level = level;
    AwardedTask run = start("job");
    desk.store(run, List.of(new StepCommand.StartTimer("retry:connect:1", 0, "connection reset")));
    desk.store(
        run,
        IntStream.range(0, 1_200)
            .<StepCommand>mapToObj(i -> new StepCommand.Store("row-" + i, Bytes.EMPTY))
            .toList());

    desk.end(A, run, Outcome.SUCCESS, "imported");
    desk.restart();

    assertEquals(Call.Phase.COMPLETED, desk.view("job").phase());
    assertEquals(1_202, desk.view("job").record().history().withPreviews().entries().size());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLargeReportTakesSeveralEntries(int level) {
    desk.level = level;
    String parent = "p".repeat(150);
    AwardedTask run = start(parent);
    desk.store(run, children("a", 100, spec().kind("part"), 0));
    String[] first =
        IntStream.range(0, 100).mapToObj(i -> parent + ":a" + i).toArray(String[]::new);

    desk.store(run, children("b", 200, spec().kind("part").after(first), 0));

    assertEquals(300, count("part", Counter.WAITING));
    assertEquals(1, desk.orders.get(A.peer()).stored().size());
    assertTrue(desk.largestEntryBytes < 2 * LedgerBounds.DEFAULT.entryBytes());
  }

  @Test
  void aContinuationThatNoEntryCanHoldFailsItsTask() {
    List<String> taken =
        IntStream.range(0, 10_000).mapToObj(i -> "signal:" + "s".repeat(95) + i).toList();

    desk.end(A, start("p"), Outcome.CONTINUED, new Continuation(Bytes.EMPTY, taken).toBytes());

    assertTrue(
        desk.view("p").record().end().orElseThrow().output().asUtf8().contains("fewer names"));
    assertTrue(desk.largestEntryBytes < 1_000);
  }

  @Test
  void aCancelAtLevel1KeepsLargeChildrenOutOfTheHeap() {
    desk.level = 1;
    desk.store(start("p"), children("c", 400, spec().kind("part"), 100_000));
    desk.restart();
    desk.entriesPerTurn = 1;

    desk.call(new Call.Cancel(desk.nextCall(), "p"));

    assertTrue(desk.state.findBrief("p:c399").orElseThrow().isAbandoned());
    assertTrue(desk.state.checkpointUrgency() < 0.5);
  }

  @Test
  void aCancelReachesTheChildrenOfEarlierRunsInLots() {
    AwardedTask run = start("p");
    for (int round = 0; round < 5; round++) {
      run = continueAsNew(run, children(round + "-", 1_000, spec().kind("part"), 0));
    }
    assertEquals(List.of(), run.entries());
    desk.restart();
    desk.entriesPerTurn = 1;
    long reads = desk.disk.reads;

    desk.call(new Call.Cancel(desk.nextCall(), "p"));

    assertTrue(desk.disk.reads - reads < 5_000, () -> desk.disk.reads - reads + " reads");
    assertFalse(desk.state.findBrief("p:4-999").orElseThrow().isAbandoned());
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.restart();
    desk.offer(B, 2_000, "part");
    assertEquals(List.of(), desk.orders.get(B.peer()).awards());
    assertEquals(5_000, count("part", Counter.CANCELLED));
    desk.checkpoint();
    assertEquals(0, desk.disk.size(Table.CHILDREN) + desk.disk.size(Table.ESTATES));
  }

  @Test
  void childrenOfLevel1AreCancelledAtLevel2() {
    desk.level = 1;
    AwardedTask run = continueAsNew(start("p"), children("old", 3, spec().kind("part"), 0));
    assertEquals(3, run.entries().size());
    desk.level = 2;
    continueAsNew(run, children("new", 2, spec().kind("part"), 0));

    desk.call(new Call.Cancel(desk.nextCall(), "p"));

    assertEquals(5, count("part", Counter.CANCELLED));
  }

  @Test
  void theChildrenOfACompletedParentGoOnAndLeaveNoRow() {
    AwardedTask run = continueAsNew(start("p"), children("c", 1_500, spec().kind("part"), 0));

    desk.end(A, run, Outcome.SUCCESS, "");
    desk.checkpoint();

    assertEquals(1_500, count("part", Counter.WAITING));
    assertEquals(0, desk.disk.size(Table.CHILDREN) + desk.disk.size(Table.ESTATES));
  }

  @Test
  void aRunningChildIsStoppedAheadOfItsSiblings() {
    AwardedTask run = start("p");
    desk.store(run, children("a", 4_000, spec().kind("part"), 0));
    desk.store(run, List.of(child("z", spec().kind("other"), 0)));
    desk.offer(B, 1, "other");
    desk.entriesPerTurn = 1;

    desk.call(new Call.Cancel(desk.nextCall(), "p"));
    desk.pass(100);

    assertEquals(1, count("other", Counter.CANCELLED));
    assertTrue(count("part", Counter.WAITING) > 3_000);
  }

  @Test
  void aLargeFanOutDoesNotHoldUpASmallOne() {
    desk.offer(A, 2);
    AwardedTask large = desk.start("a");
    AwardedTask small = desk.start("z");
    desk.store(large, children("c", 3_000, spec().kind("part").after("a"), 0));
    desk.store(small, children("c", 20, spec().kind("part").after("z"), 0));
    desk.entriesPerTurn = 1;

    desk.complete(A, large, small);

    assertTrue(desk.state.hasWorkLeft());
    assertEquals(List.of(), desk.state.findBrief("z:c9").orElseThrow().waits().tasks());
    assertEquals(List.of("a"), desk.state.findBrief("a:c999").orElseThrow().waits().tasks());
  }

  @Test
  void aTaskKeepsWaitingOnlyForPredecessorsThatCanEnd() {
    desk.offer(A, 2);
    AwardedTask build = desk.start("build");
    AwardedTask lint = desk.start("lint");
    desk.submitAfter("test", "build", "lint");
    desk.entriesPerTurn = 0;
    desk.end(A, build, Outcome.FAILURE, "broken");
    desk.end(A, lint, Outcome.FAILURE, "broken");
    desk.entriesPerTurn = 1;
    desk.pass(0);

    // One entry retries and completes the first, before the chore that would fail the successor.
    LedgerEntry entry = new LedgerEntry(64);
    entry.add(new Change.Reopen("build"));
    entry.add(new Change.Award("build", A));
    entry.add(
        new Change.End(
            "build", lint.token() + 1, new End(Status.COMPLETED, Bytes.EMPTY, 0, desk.now)));
    desk.state.apply(entry.toBytes(desk.state.stamp(), LedgerId.ONLY));
    desk.entriesPerTurn = Integer.MAX_VALUE;

    desk.pass(0);
    assertTrue(desk.view("test").record().end().orElseThrow().output().asUtf8().contains("'lint'"));
  }

  @Test
  void theCancelOfAGroupAnswersWithItsCountsAndOutlivesItsLeader() {
    desk.store(start("p"), children("c", 3_000, spec().kind("part").group("g"), 0));
    desk.entriesPerTurn = 1;
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    desk.pass(1_000);

    desk.pass(1_000);

    TaskGroup soFar = ((Answer.FoundGroup) desk.answers.get(0)).group();
    assertTrue(soFar.cancelled() > 0 && soFar.open() == 3_000 - soFar.cancelled(), soFar::toString);
    desk.restart();
    desk.submit("z", spec().kind("part").group("g").build(), "");
    desk.entriesPerTurn = Integer.MAX_VALUE;
    desk.pass(0);
    assertEquals(3_000, desk.state.group("g").orElseThrow().cancelled());
    assertEquals(Call.Phase.QUEUED, desk.view("z").phase());
    assertEquals(List.of(), desk.state.taskGroups().cancelled());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelLetsNoneOfItsTasksFailBehindAnother(boolean ofGroup) {
    AwardedTask run = start("p");
    desk.store(run, List.of(child("a", spec().kind("part").group("g"), 0)));
    desk.store(run, children("z", 6_000, spec().kind("part").group("g").after("p:a"), 0));

    long call = desk.nextCall();
    desk.call(ofGroup ? new Call.CancelGroup(call, "g") : new Call.Cancel(call, "p"));

    assertEquals(6_001, count("part", Counter.CANCELLED));
  }

  @Test
  void aLimitShowsFewTasksWhateverTheirPriorities() {
    Limit limit = new Limit("api", 50, 0);
    for (int i = 0; i < 2_000; i++) {
      desk.submit("t" + i, i % 100, 0, limit);
    }
    desk.checkpoint();
    assertTrue(desk.disk.size(Table.LINES) <= 52, () -> desk.disk.size(Table.LINES) + " places");

    desk.offer(A, 100);

    List<Integer> priorities =
        desk.orders.get(A.peer()).awards().stream()
            .map(it -> it.content().readSpec().priority())
            .distinct()
            .toList();
    assertEquals(List.of(99, 98, 97), priorities);
    assertEquals(50, count("work", Counter.HELD));
  }

  @Test
  void anEndlessWorkflowGoesBehindLaterTasks() {
    AwardedTask poller = start("poller");
    desk.pass(10);
    desk.submit("mail");
    desk.restart();
    desk.pass(10);
    desk.offer(A, 0);
    desk.end(A, poller, Outcome.CONTINUED, new Continuation(Bytes.EMPTY, List.of()).toBytes());
    desk.restart();

    desk.offer(A, 1);

    assertEquals("mail", desk.award(A).id());
  }

  @Test
  void aLargeResultThatChildrenShareDoesNotSlowTheirCancel() {
    AwardedTask gate = start("gate");
    desk.store(start("p"), children("c", 1_000, spec().kind("part").after("gate"), 0));
    desk.end(A, gate, Outcome.SUCCESS, "r".repeat(200_000));
    desk.entriesPerTurn = 15;

    desk.call(new Call.Cancel(desk.nextCall(), "p"));

    assertEquals(1_000, count("part", Counter.CANCELLED));
  }

  @Test
  void successorsThatFailCopyTheirSharedResultInSmallLots() {
    AwardedTask gate = start("gate");
    desk.submit("other", spec().kind("other").build(), "");
    IntStream.range(0, 100)
        .forEach(i -> desk.submit("s" + i, spec().kind("part").after("gate", "other").build(), ""));
    desk.end(A, gate, Outcome.SUCCESS, "r".repeat(200_000));

    desk.call(new Call.Cancel(desk.nextCall(), "other"));

    assertEquals(100, count("part", Counter.FAILED));
    assertTrue(desk.largestEntry <= 6, () -> desk.largestEntry + " changes in one entry");
  }
}
