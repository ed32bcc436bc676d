package dev.mesh.protocols.tasks.desk;

import static dev.mesh.protocols.tasks.desk.DeskFixture.spec;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.child;
import static dev.mesh.protocols.tasks.desk.ProgramFixture.store;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.EXACT;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.SETTLED;
import static dev.mesh.protocols.tasks.history.StepCommand.Store.SETTLED_CANCEL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.Orders;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.spec.Serial;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The endings of exact tasks. {@link EndingSimulation} mixes them with faults. */
class StopsTest {
  private static final StepCommand ANNOUNCED = store("announced:pay");
  private static final StepCommand CANCELLED = store("cancelled:");

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  @BeforeEach
  void raiseLevel() {
    desk.level = Build.LEVEL_4;
  }

  @Test
  void aCancelledRunGoesOnUntilItHasSettled() {
    AwardedTask run = begin("t", spec());

    assertEquals(Phase.RUNNING, program.cancel("t"));
    assertInstanceOf(Answer.Stopping.class, program.report(run, Outcome.STEP, store("pay")));
    settle(run);

    assertEquals(Phase.CANCELLED, desk.view("t").phase());
    assertFalse(desk.state.isKnown("t:cleanup"));
  }

  @Test
  void aPeerIsToldOfTheCancelAndKeepsItsRun() {
    desk.offer(DeskFixture.A, 1);
    AwardedTask run = desk.start("t");
    desk.store(run, List.of(EXACT));
    program.cancel("t");

    Orders orders = desk.orders.get(DeskFixture.A.peer());
    assertEquals(List.of(), orders.revoked());
    assertTrue(orders.stored().get(0).isCancel());
  }

  @Test
  void aDeadlineEndsAWaitAndTheNoteKeepsThatWait() {
    program.await(begin("t", spec().deadline(desk.now + 1_000)), "signal:go");
    desk.pass(1_000);
    program.await(
        program.claim("t"), "lost:pay:1", new StepCommand.StartTimer("lost:pay:1", 30_000, ""));
    assertEquals(Optional.empty(), program.tryClaim("t"));
    desk.pass(30_000);

    AwardedTask run = program.claim("t");
    assertEquals("signal:go", history("t").find(EntryKind.NOTE).orElseThrow().result().asUtf8());
    settle(run);
    assertEquals(Phase.EXPIRED, desk.view("t").phase());
  }

  @Test
  void aRunThatHasMissedTheCancelIsFollowedByAnother() {
    List<AwardedTask> runs =
        Stream.of("a", "b", "c").map(it -> begin(it, spec().group("g"))).toList();
    desk.call(new Call.CancelGroup(desk.nextCall(), "g"));
    program.await(runs.get(0), "signal:go");
    program.report(runs.get(1), Outcome.PERMANENT_FAILURE);
    program.continueAsNew(runs.get(2), List.of());

    runs.forEach(it -> assertTrue(desk.history(program.claim(it.id())).has(EntryKind.CANCEL)));
  }

  @Test
  void aCancelDoesNotDisturbAnUnwinding() {
    AwardedTask run = begin("t", spec(), store("unwind:"));
    program.cancel("t");
    program.report(run, Outcome.PERMANENT_FAILURE, SETTLED);

    assertEquals(Phase.FAILED, program.cancel("t"));
    assertFalse(history("t").has(EntryKind.CANCEL) || desk.view("t").record().isStuck());
  }

  @Test
  void aStuckChildIsKeptAndItsParentWaits() {
    program.await(begin("p", spec(), child("c")), "child:c");
    program.report(program.claim("p:c"), Outcome.PERMANENT_FAILURE, EXACT, ANNOUNCED);
    program.cancel("p");
    desk.pass(10_000_000);
    desk.restart();

    assertEquals(List.of("p:c"), desk.state.failures().stuck("", 10));
    assertFalse(history("p").hasOutcome("child:c"));
    desk.retry("p:c");
    settle(program.claim("p:c"));
    assertTrue(history("p").hasOutcome("child:c"));
  }

  @Test
  void aStuckHeadKeepsItsKeyUntilItHasUnwound() {
    program.report(begin("k~a", spec().key("k"), ANNOUNCED), Outcome.PERMANENT_FAILURE);
    desk.submit("k~b", spec().key("k").build(), "");

    assertInstanceOf(Answer.Refused.class, program.call(new KeyCall.Skip(desk.nextCall(), "k~a")));
    assertEquals(Phase.QUEUED, program.cancel("k~a"));
    assertEquals(Optional.empty(), program.tryClaim("k~b"));
    settle(program.claim("k~a"));
    assertTrue(program.tryClaim("k~b").isPresent());
  }

  @Test
  void aStateIsStoredAtOnceAndALateCopyDoesNotUndoIt() {
    AwardedTask run = begin("k~a", spec().key("k"));
    for (String step : List.of("one", "two", "one")) {
      program.report(run, Outcome.STEP, valued("note:key", step), store(step));
    }

    assertEquals("two", desk.state.keys().state("k").asUtf8());
  }

  @Test
  void aParentAwaitsTheCleanupOfAnOldChild() {
    AwardedTask parent = begin("p", spec(), child("c"));
    program.await(program.claim("p:c"), "signal:go");
    program.report(parent, Outcome.STEP, store("stop:child:c"));
    program.report(program.claim("p:c:cleanup"), Outcome.PERMANENT_FAILURE);
    assertFalse(history("p").hasOutcome("child:c"));

    desk.retry("p:c:cleanup");
    program.report(program.claim("p:c:cleanup"), Outcome.SUCCESS, Bytes.utf8("shipped"));
    assertEquals(List.of("child:c=shipped"), program.entries("p", "child:"));
  }

  @Test
  void aParentAwaitsACleanupThatWaitsForItsKey() {
    begin("p", spec(), DeskFixture.child("c", spec().key("k"), 0));
    String keyed = desk.state.keys().head("k").orElseThrow();
    desk.submit("k~other", spec().key("k").build(), "");
    program.continueAsNew(program.claim(keyed), List.of());
    program.cancel("p");
    assertFalse(history("p").hasOutcome("child:c"));

    program.cancel("k~other");
    program.report(program.claim(keyed + ":cleanup"), Outcome.SUCCESS, CANCELLED);
    assertTrue(history("p").has("ended:child:c"));
  }

  @Test
  void aParentAwaitsTheRunOfAChildWithoutSteps() {
    begin("p", spec(), child("c"));
    AwardedTask run = program.claim("p:c");
    program.cancel("p");
    assertFalse(history("p").hasOutcome("child:c"));

    program.giveBack(run);
    assertTrue(history("p").hasOutcome("child:c"));
  }

  @Test
  void signalsReachAKeyedChildOnceAndInOrderOrLeaveAWarning() {
    StepCommand first = valued("send:child:c:go:1", "a");
    AwardedTask parent = begin("p", spec(), DeskFixture.child("c", spec().key("k"), 0), first);
    program.report(parent, Outcome.STEP, first, valued("send:child:c:go:2", "b"));
    String keyed = desk.state.keys().head("k").orElseThrow();
    assertEquals(List.of("signal:go=a", "signal:go:2=b"), program.entries(keyed, "signal:"));

    program.cancel(keyed);
    program.report(parent, Outcome.STEP, store("send:child:c:go:3"));
    assertTrue(history("p").has(EntryKind.WARNINGS));
  }

  @Test
  void aDebounceWinnerOutlivesItsParent() {
    SpecBuilder debounced = spec().key(Serial.of("k", Serial.Mode.DEBOUNCE));
    desk.submit("k~loser", debounced.build(), "");
    begin("p", spec(), DeskFixture.child("c", debounced, 0));
    program.cancel("p");

    assertTrue(history("p").hasOutcome("child:c"));
    assertTrue(desk.state.keys().head("k").flatMap(program::tryClaim).isPresent());
  }

  @Test
  void aFullHistoryHasRoomToUnwind() {
    AwardedTask run = begin("t", spec(), ANNOUNCED);
    String error = "x".repeat(History.MAX_VALUE_BYTES);
    for (int i = 0; i < History.MAX_BYTES / error.length(); i++) {
      program.report(run, Outcome.STEP, valued("failed:s" + i, error));
    }
    assertTrue(desk.view("t").record().isStuck());

    program.cancel("t");
    assertInstanceOf(
        Answer.Stopping.class,
        program.report(program.claim("t"), Outcome.STEP, valued("failed:refund", error)));
  }

  private AwardedTask begin(String id, SpecBuilder spec, StepCommand... commands) {
    desk.submit(id, spec.build(), "");
    AwardedTask run = program.claim(id);
    program.report(run, Outcome.STEP, EXACT);
    program.report(run, Outcome.STEP, commands);
    return run;
  }

  private void settle(AwardedTask run) {
    program.report(run, Outcome.SUCCESS, CANCELLED, SETTLED_CANCEL);
  }

  private History history(String id) {
    return desk.state.find(id).orElseThrow().record().history();
  }

  private static StepCommand valued(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }
}
