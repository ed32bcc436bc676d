package dev.mesh.protocols.tasks.desk;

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
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.data.Repair.Action;
import dev.mesh.protocols.tasks.data.RepairPlan;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.Orders.AwardedTask;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An operator terminates, supplies, retries, reruns and copies exact tasks. */
class WaysOutTest {
  private static final StepCommand PAY = entry("announced:pay", "key undo once");
  private static final StepCommand UNWIND = entry("unwind:", "failure no");

  private final ProgramFixture program = new ProgramFixture();
  private final DeskFixture desk = program.desk;

  @BeforeEach
  void raiseLevel() {
    desk.level = Build.LEVEL_4;
  }

  @Test
  void terminateEndsAllDescendantsWithoutCleanups() {
    program.await(program.start("t"), "child:a", EXACT, PAY, child("a"), child("old"), keyed("k"));
    fail(program.claim("t:a"), EXACT, PAY, child("b"));
    AwardedTask running = program.claim("t:a:b");
    program.await(program.claim("t:old"), "signal:go", store("book"));
    String keyed = behind("t:k");
    program.await(program.claim(keyed), "signal:go", EXACT, PAY);

    assertEquals(
        List.of("pay", "t:a/pay", keyed + "/pay"), repair("t", Action.TERMINATE, "").skips());
    program.report(running, Outcome.STEP, EXACT);
    desk.pass(100);

    for (String id : List.of("t", "t:a", "t:a:b", "t:old", "t:k", keyed)) {
      assertEquals(Phase.CANCELLED, desk.view(id).phase(), id);
      assertEquals(Optional.empty(), program.tryClaim(id + ":cleanup"));
    }
    assertEquals(List.of("terminated:=pay"), program.entries("t:a", "terminated:"));
    assertEquals(List.of(), stuck("", Optional.empty()));
    assertRefused("nothing to terminate", plan("t", Action.TERMINATE, ""));
  }

  @Test
  void aResultRightBehindATerminationDoesNotCount() {
    AwardedTask run = program.start("t");
    desk.receive(new OperatorCall.RepairTask(desk.nextCall(), "t", repairOf(Action.TERMINATE, "")));
    program.report(run, Outcome.SUCCESS, EXACT);
    assertEquals(Phase.CANCELLED, desk.view("t").phase());
  }

  @Test
  void theOutcomeOfATerminatedChildIsUnknownUntilItIsSupplied() {
    program.await(program.start("t"), "child:a", EXACT, child("a"), keyed("k"), child("old"));
    assertRefused("true outcome", plan("t", Action.SUPPLY, "a"));
    program.await(program.claim("t:old"), "signal:go", store("book"));
    program.cancel("t:old");
    fail(program.claim("t:old:cleanup"));

    List.of("t:a", behind("t:k"), "t:old:cleanup").forEach(it -> repair(it, Action.TERMINATE, ""));
    desk.pass(100);
    AwardedTask run = program.claim("t");
    assertEquals(
        List.of("unknown:child:a", "unknown:child:k", "unknown:child:old"),
        namesIn(run).stream().filter(it -> it.startsWith("unknown:")).toList());
    fail(run);

    repair("t", Action.SUPPLY, "a");
    assertTrue(namesIn(program.claim("t")).containsAll(List.of("child:a", "supplied:child:a")));
  }

  @Test
  void aSupplyCanBeCorrectedUntilTheHandlerGoesOn() {
    fail(program.start("t"), EXACT, store("quote"), PAY);
    assertRefused("no begun step", plan("t", Action.SUPPLY, "pya"));
    assertRefused("already", plan("t", Action.SUPPLY, "quote"));
    assertRefused("is stuck", plan("t", Action.DELETE, ""));

    repair("t", Action.SUPPLY, "pay");
    assertEquals(List.of("pay=7"), program.entries("t", "pay"));
    AwardedTask run = program.claim("t");
    assertRefused("is running", plan("t", Action.SUPPLY, "pay"));
    fail(run);

    repair("t", Action.SUPPLY_FAILURE, "pay");
    assertEquals(List.of(), program.entries("t", "pay"));
    assertEquals(List.of("supplied:pay=7"), program.entries("t", "supplied:"));
    fail(program.claim("t"), store("mail"));
    assertRefused("already", plan("t", Action.SUPPLY, "pay"));
  }

  @Test
  void aRetryResumesUndosButNeverGoesOnFromUndoneWork() {
    fail(program.start("t"), EXACT, PAY, UNWIND);
    desk.retry("t");
    fail(program.claim("t"), store("undone:pay"), SETTLED);
    assertRefused("has undone its work", retry("t"));

    History shown = desk.view("t").record().history();
    assertTrue(shown.has(EntryKind.RETRY_REFUSAL));
    assertFalse(shown.has(EntryKind.WARNINGS));
  }

  @Test
  void theCancelOfAStuckTaskIsNotListedAsARetry() {
    fail(program.start("t"), EXACT, PAY);
    program.cancel("t");

    List<Tries.Note> notes = desk.view("t").record().tries().notes();
    assertEquals(
        List.of("no", "runs again for a cancel"), notes.stream().map(Tries.Note::text).toList());
    assertEquals(0, notes.get(0).retriedAt());
  }

  @Test
  void aDescendantIsRetriedOnlyWhileItsAncestorsWantIt() {
    program.await(program.start("t"), "child:a", EXACT, child("a"));
    program.await(program.claim("t:a"), "child:b", EXACT, child("b"));
    fail(program.claim("t:a:b"));
    fail(program.claim("t:a"), SETTLED);
    desk.retry("t:a:b");
    fail(program.claim("t:a:b"));

    program.await(program.claim("t"), "signal:go", store("failed:child:a"));
    assertRefused("run task 't' again", retry("t:a"));
    assertRefused("run task 't' again", retry("t:a:b"));
    program.signal("t", "go", "1");
    program.report(program.claim("t"), Outcome.SUCCESS);
    assertRefused("run task 't' again", retry("t:a"));
  }

  @Test
  void aProxyDoesNotRepeatAnAtMostOnceStep() {
    program.await(program.start("t"), "child:k", EXACT, keyed("k"));
    fail(
        program.claim(behind("t:k")),
        EXACT,
        entry("announced:pay", "key once"),
        store("pay"),
        SETTLED);
    desk.pass(100);
    assertRefused("starts at most once", retry("t:k"));
  }

  @Test
  void aRerunOfACancelledTaskBeginsBeforeItsUndoneWork() {
    program.await(
        program.start("t"), "signal:go", EXACT, store("quote"), PAY, store("pay"), store("ship"));
    assertEquals(List.of("pay"), ((Answer.Planned) plan("t", Action.RERUN, "pay")).plan().skips());
    program.cancel("t");
    program.report(
        program.claim("t"),
        Outcome.SUCCESS,
        store("cancelled:"),
        entry("unwind:", "cancel"),
        store("refund"),
        store("undone:pay"),
        SETTLED_CANCEL);

    assertRefused("run it again from 'pay'", plan("t", Action.RERUN, "ship"));
    assertRefused("no copy", plan("t", Action.COPY, "refund"));
    assertEquals(List.of(), repair("t", Action.RERUN, "pay").skips());
    assertEquals(List.of("mesh.exact", "quote"), namesIn(program.claim("t")));
    assertFalse(desk.view("t").record().isStopping());
  }

  @Test
  void aTerminatedTaskThatRunsItsUndosAgainEndsAsCancelled() {
    program.await(program.start("t"), "signal:go", EXACT, PAY);
    program.cancel("t");
    fail(program.claim("t"), store("cancelled:"), entry("unwind:", "cancel"), store("refund"));
    repair("t", Action.TERMINATE, "");
    assertEquals(Phase.CANCELLED, desk.view("t:cleanup").phase());

    repair("t", Action.RERUN, "refund");
    program.report(program.claim("t"), Outcome.SUCCESS, SETTLED_CANCEL);
    assertEquals(Phase.CANCELLED, desk.view("t").phase());
  }

  @Test
  void aCopyGetsStuckBeforeItUndoesACallOfItsOriginal() {
    program.report(program.start("t"), Outcome.SUCCESS, EXACT, PAY, store("pay"), store("ship"));
    repair("t", Action.COPY, "ship");
    assertInstanceOf(
        Answer.Refused.class, program.report(program.claim("t:copy"), Outcome.STEP, UNWIND));
    assertTrue(desk.view("t:copy").record().isStuck());
  }

  @Test
  void theCleanupIsAViewOfTheEnding() {
    program.await(program.start("t"), "signal:go", EXACT, PAY);
    program.cancel("t");
    assertEquals(Phase.QUEUED, desk.view("t:cleanup").phase());
    program.signal("t:cleanup", "ok", "1");
    assertEquals(List.of("signal:ok=1"), program.entries("t", "signal:"));
    fail(program.claim("t"));
    assertEquals(Phase.FAILED, desk.view("t:cleanup").phase());
    desk.retry("t:cleanup");
    program.report(program.claim("t"), Outcome.SUCCESS, SETTLED_CANCEL);
    assertEquals(Phase.COMPLETED, desk.view("t:cleanup").phase());
  }

  @Test
  void listsTheStuckTasksOfARangeOfIds() {
    List.of("a", "b", "b1", "b2", "c").forEach(it -> fail(program.start(it), EXACT, PAY));
    fail(program.start("b0"), EXACT);
    assertEquals(List.of("b", "b1"), stuck("b", Optional.empty()));
    assertEquals(List.of("b2"), stuck("b", Optional.of("b1")));
  }

  private List<String> stuck(String prefix, Optional<String> after) {
    ListCall.Filter filter =
        new ListCall.Filter(Optional.empty(), 2, after, Optional.empty(), prefix, Optional.empty());
    Answer.Listed list =
        (Answer.Listed) program.call(new ListCall.ListStuck(desk.nextCall(), filter));
    return list.tasks().stream().map(it -> it.record().id()).toList();
  }

  private static StepCommand entry(String name, String value) {
    return new StepCommand.Store(name, Bytes.utf8(value));
  }

  private static StepCommand keyed(String name) {
    return DeskFixture.child(name, DeskFixture.spec().key("account"), 0);
  }

  private String behind(String proxy) {
    return ChildProxies.childOf(desk.view(proxy).record()).orElseThrow();
  }

  private void fail(AwardedTask run, StepCommand... commands) {
    program.report(run, Outcome.PERMANENT_FAILURE, Bytes.utf8("no"), commands);
  }

  private Answer retry(String id) {
    return program.call(new Call.Retry(desk.nextCall(), id));
  }

  private static Repair repairOf(Action action, String entry) {
    return new Repair(action, entry, "", "ada", 0, false, Bytes.utf8(action.isSupply() ? "7" : ""));
  }

  private Answer plan(String id, Action action, String entry) {
    return program.call(new OperatorCall.PlanRepair(desk.nextCall(), id, repairOf(action, entry)));
  }

  private RepairPlan repair(String id, Action action, String entry) {
    Answer answer = plan(id, action, entry);
    RepairPlan plan = assertInstanceOf(Answer.Planned.class, answer, answer::toString).plan();
    assertInstanceOf(
        Answer.Taken.class,
        program.call(
            new OperatorCall.RepairTask(
                desk.nextCall(), id, repairOf(action, entry).following(plan))));
    return plan;
  }

  private static void assertRefused(String words, Answer answer) {
    assertTrue(
        answer instanceof Answer.Refused && answer.toString().contains(words), answer::toString);
  }

  private static List<String> namesIn(AwardedTask run) {
    return run.history().stream()
        .filter(it -> !it.kind().isNote())
        .map(HistoryEntry::name)
        .toList();
  }
}
