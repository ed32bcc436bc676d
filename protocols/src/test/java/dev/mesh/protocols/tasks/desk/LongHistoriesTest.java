package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.A;
import static dev.mesh.protocols.tasks.desk.DeskFixture.B;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How long histories are stored, and which worker gets how much of them. */
class LongHistoriesTest {
  private static final int STEPS = 500;

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;
  private int signals;

  @BeforeEach
  void upgrade() {
    desk.level = Build.LEVEL_3;
  }

  private static StepCommand[] steps() {
    return IntStream.range(0, STEPS)
        .mapToObj(it -> new StepCommand.Store("s" + it, Bytes.wrap(new byte[100])))
        .toArray(StepCommand[]::new);
  }

  private static StepCommand cached(int entries) {
    return new StepCommand.Store("note:cached", Bytes.utf8("" + entries));
  }

  private String nextSignal() {
    return signals == 0 ? "signal:go" : "signal:go:" + (signals + 1);
  }

  private void wake() {
    program.signal("t", "go", "id" + ++signals);
  }

  private Optional<AwardedTask> claimAs(String session) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId("program"), number, Optional.of(session));
    String kind = desk.view("t").record().content().readKind();
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(kind), Set.of(), Optional.empty(), 1);
    desk.call(new WorkerCall.Claim(number, worker, wanted, 0, false, false));
    return desk.claimed().stream().findFirst();
  }

  /** Returns the run of a program that has cached a long history, and has begun to wait. */
  private AwardedTask waitAt(String session) {
    program.await(program.start("t"), nextSignal(), steps());
    wake();
    AwardedTask run = claimAs(session).orElseThrow();
    program.await(run, nextSignal(), store("more"), cached(run.entries().size()));
    return run;
  }

  private static List<String> names(AwardedTask award) {
    return award.entries().stream().map(HistoryEntry::name).toList();
  }

  private long checkpointBytes() {
    AtomicLong bytes = new AtomicLong();
    desk.state.checkpoint((key, value) -> {
      bytes.addAndGet(value.map(Bytes::length).orElse(0));
      desk.disk.write(key, value);
    });
    desk.state.checkpointWritten();
    return bytes.get();
  }

  // ---- rows

  @Test
  void aCheckpointWritesOnlyTheSegmentsThatHaveChanged() {
    program.await(program.start("t"), nextSignal(), steps());
    long whole = checkpointBytes();
    wake();
    program.await(program.claim("t"), nextSignal(), store("more"));

    assertTrue(checkpointBytes() < whole / 5);
    List<String> before = program.entries("t", "");
    desk.restart();
    assertEquals(before, program.entries("t", ""));
  }

  @Test
  void aHistoryOfLevel2GetsItsSegmentsWhenItChanges() {
    desk.level = Build.LEVEL_2;
    program.await(program.start("t"), nextSignal(), steps());
    desk.restart();
    assertEquals(0, desk.disk.size(Table.SEGMENTS));

    upgrade();
    wake();
    List<String> before = program.entries("t", "");
    desk.restart();
    assertEquals(32, desk.disk.size(Table.SEGMENTS));
    assertEquals(before, program.entries("t", ""));
  }

  @Test
  void theFormOfAHistoryDoesNotDependOnWhenItsCheckpointComes() {
    desk.level = Build.LEVEL_2;
    program.await(program.start("t"), nextSignal(), steps());
    upgrade();
    desk.submit("other");
    desk.checkpoint();
    assertEquals(0, desk.disk.size(Table.SEGMENTS));
  }

  @Test
  void aFreshStartAndAnEndLeaveNoSegments() {
    program.report(program.start("t"), Outcome.STEP, steps());
    AwardedTask other = program.start("other");
    program.report(other, Outcome.STEP, steps());
    desk.checkpoint();

    program.continueAsNew(desk.state.awardOf(desk.view("t").record()), List.of());
    program.report(other, Outcome.SUCCESS);
    desk.restart();
    assertEquals(0, desk.disk.size(Table.SEGMENTS));
    assertEquals(List.of(), program.entries("t", ""));
  }

  // ---- awards

  @Test
  void theWorkerThatHasCachedAHistoryGetsOnlyWhatIsNew() {
    AwardedTask first = waitAt("one");
    wake();
    AwardedTask next = claimAs("one").orElseThrow();

    assertEquals(
        List.of("note:cached", "note:", "more", "sent:go:id2", "signal:go:2"), names(next));
    assertEquals(
        Optional.of(
            new CachedPart(
                first.token(), first.entries().size(), List.of(names(first).indexOf("note:")))),
        CachedPart.in(next.entries()));
    assertEquals("signal:go:2", next.entries().get(1).result().asUtf8());
  }

  @Test
  void otherProgramsPassATaskOverForAMoment() {
    waitAt("one");
    wake();
    assertEquals(Optional.empty(), claimAs("other"));
    assertTrue(CachedPart.in(claimAs("one").orElseThrow().entries()).isPresent());
  }

  @Test
  void anotherProgramGetsTheWholeHistoryWhenThatMomentIsOver() {
    waitAt("one");
    wake();
    assertEquals(Optional.empty(), claimAs("other"));
    desk.pass(300);
    assertEquals("s0", names(claimAs("other").orElseThrow()).get(0));
  }

  @Test
  void aTaskWaitsForItsKeptRunUntilItsWorkerMustHaveDroppedIt() {
    program.await(program.start("t"), nextSignal(), steps());
    wake();
    AwardedTask run = claimAs("one").orElseThrow();
    String note = run.entries().size() + " kept";
    program.await(run, nextSignal(), new StepCommand.Store("note:cached", Bytes.utf8(note)));
    wake();
    assertEquals(Optional.empty(), claimAs("other"));
    desk.pass(2_000);
    assertEquals(Optional.empty(), claimAs("other"));
    desk.pass(1_000);
    assertEquals("s0", names(claimAs("other").orElseThrow()).get(0));
  }

  @Test
  void noTaskWaitsForAProgramThatHasStoppedAsking() {
    waitAt("one");
    desk.pass(1_000);
    wake();
    assertEquals("s0", names(claimAs("other").orElseThrow()).get(0));
  }

  private List<AwardedTask> claimOneSlot(String session, String kind) {
    long number = desk.nextCall();
    WorkerId worker = new WorkerId(new PeerId(session), number, Optional.of(session));
    WorkerCall.Wanted wanted = new WorkerCall.Wanted(Set.of(kind), Set.of(), Optional.empty(), 1);
    desk.call(
        new WorkerCall.Bid(
            new WorkerCall.Claim(number, worker, wanted, 0, false, false),
            new WorkerCall.Load(1, 50, "0a1b2c3d")));
    return desk.claimed();
  }

  @Test
  void theTasksOfAFullKindHoldUpNoOtherKindOfItsSession() {
    desk.level = Build.LEVEL_4;
    List<String> kinds = List.of("full", "free");
    for (String kind : kinds) {
      desk.submit(kind, DeskFixture.spec().kind(kind).build(), "");
      program.await(
          claimOneSlot("one", kind).get(0),
          nextSignal(),
          store("a"),
          new StepCommand.Store("note:cached", Bytes.utf8("0 kept")));
    }
    for (String kind : kinds) {
      program.signal(kind, "go", "id");
      assertEquals(List.of(), claimOneSlot("other", kind));
    }
    desk.pass(2_000);
    assertEquals(1, claimOneSlot("one", "free").size());
    desk.pass(1_000);
    assertEquals(1, claimOneSlot("other", "full").size());
  }

  @Test
  void aClaimByIdTakesATaskThatWaitsForAnotherProgram() {
    waitAt("one");
    wake();
    assertEquals(Optional.empty(), claimAs("other"));
    assertEquals("s0", names(program.claim("t")).get(0));
  }

  @Test
  void aNewLeaderSendsTheWholeHistory() {
    waitAt("one");
    desk.changeLeader();
    wake();
    assertEquals("s0", names(claimAs("one").orElseThrow()).get(0));
  }

  @Test
  void aRunThatWasGivenBackVoidsTheCache() {
    waitAt("one");
    wake();
    program.giveBack(claimAs("one").orElseThrow());
    desk.pass(100);
    assertEquals("s0", names(claimAs("one").orElseThrow()).get(0));
  }

  @Test
  void aTaskGoesBackToItsPeerAlthoughAnotherHasMoreRoom() {
    desk.offer(A, 1);
    desk.submit("t");
    AwardedTask run = desk.award(A);
    desk.offer(B, 50);
    desk.end(A, run, Outcome.SUSPENDED, Wait.forSignal("go").toBytes(), store("a"), cached(0));
    wake();

    assertEquals("note:cached", names(desk.award(A)).get(0));
    assertFalse(desk.orders.containsKey(B.peer()));
  }

  @Test
  void theAnswerToABriefSignalLacksTheHistory() {
    program.await(program.start("t"), nextSignal(), steps());
    Answer answer =
        program.call(
            new ContentCall.Signal(
                desk.nextCall(), "t", "go", Optional.of("a"), Bytes.EMPTY, true));
    assertEquals(List.of(), ((Answer.Found) answer).task().record().history().entries());
    assertEquals(List.of("signal:go="), program.entries("t", "signal:"));
  }
}
