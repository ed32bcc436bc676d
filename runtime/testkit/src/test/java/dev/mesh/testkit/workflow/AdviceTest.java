package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.TaskStatus;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator does what an error or a plan says, and the books then balance. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class AdviceTest extends KitFixture {
  private static final Kind<Void, String> SALE =
      Kind.of("sale", Void.class, String.class).exact().retries(0);
  private static final Kind<Void, String> BACK =
      Kind.of("back", Void.class, String.class).exact().retries(0);
  private static final Signal<String> GO = Signal.of("go", String.class);
  private static final String RETRY_CHILD =
      "fix the cause, and retry its child t:back and then this task; if that child cannot go on, run this task again from 'back'";

  private interface Code {
    void run(Steps steps) throws Exception;
  }

  /** The idempotency keys under which the bank has booked. */
  private final Set<String> bookings = new HashSet<>();

  private boolean isDown = true;
  private TaskHandle<String> sale;

  AdviceTest(boolean replays) {
    kit = replays ? WorkflowKit.replayingEveryStep() : WorkflowKit.create();
    kit.workflows().handle(BACK, (none, steps) -> steps.step(refund(steps)));
  }

  /** Returns a step that books, and whose answer is lost while the bank is down. */
  private Step<String> refund(Steps steps) {
    return Step.of(
        "refund",
        String.class,
        () -> {
          bookings.add(steps.idempotencyKey());
          if (isDown) {
            throw new IOException("the bank is down");
          }
          return "done";
        });
  }

  private void start(Handler<Void, String> handler) {
    kit.workflows().handle(SALE, handler);
    sale =
        kit.workflows().start(SALE.task(null).id("t").with(it -> it.deadline(kit.now().plus(DAY))));
    kit.runFor(HOUR);
  }

  private void book(Steps steps, Code undo) throws Exception {
    steps.step(Step.of("reserve", () -> {}).undo(was -> effect(steps, "release")));
    steps.step(Step.of("charge", () -> {}).undo(was -> undo.run(steps)));
  }

  /** Lets a sale pass its deadline, so that it undoes its charge. */
  private void expire(Code undo) {
    start((none, steps) -> {
      book(steps, undo);
      return steps.signal(GO);
    });
    kit.runFor(DAY);
  }

  private void assertAdvice(String remedy) {
    assertTrue(sale.view().isStuck());
    assertContains(
        "(in the undo of charge; %s)".formatted(remedy), sale.view().error().orElseThrow());
    isDown = false;
  }

  private void assertBalanced(TaskStatus end) {
    kit.runFor(HOUR);
    assertEquals(end, sale.view().status(), () -> sale.view().error().toString());
    assertEquals(1, bookings.size());
    assertEffects("release");
  }

  private void retry(String... ids) {
    List.of(ids).forEach(kit::retry);
    kit.runFor(HOUR);
  }

  /** A rerun has new idempotency keys, so the operator heeds its plan. */
  private void rerunRefund() {
    TaskRepair rerun = TaskRepair.rerunFrom("refund");
    assertContains(
        "'refund' runs again, and may have its effect twice; take back by hand",
        sale.planRepair(rerun).warnings().get(0));
    bookings.clear();
    sale.repair(rerun);
  }

  private static void reporting(Steps steps, Step<String> step) throws Exception {
    try {
      steps.step(step);
    } catch (IOException e) {
      steps.step("report", () -> {});
      throw e;
    }
  }

  @Test
  void aRetryRunsAStepWhoseFailureOnlyAPauseHasFollowed() {
    expire(steps -> {
      try {
        steps.step(refund(steps));
      } catch (IOException e) {
        steps.sleep(Duration.ofSeconds(1));
        throw e;
      }
    });
    assertAdvice("fix the cause, and retry this task");
    retry("t");
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aSupplyEndsAStepThatStartsAtMostOnce() {
    expire(steps -> steps.step(refund(steps).atMostOnce()));
    assertAdvice(
        "'refund' does not run again, so see that its work is done, and supply its result");
    sale.repair(TaskRepair.supply("refund", bytes("\"done\"")));
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aRerunGoesOnFromAStoredFailure() {
    expire(steps -> reporting(steps, refund(steps)));
    assertAdvice("fix the cause, and run this task again from 'refund'");
    rerunRefund();
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aPlanOffersNoRetryForTheCheckpointOfAStoredFailure() {
    expire(steps ->
        reporting(
            steps,
            Step.resumable(
                "refund",
                String.class,
                checkpoint -> {
                  checkpoint.save(1);
                  throw new IOException("the bank is down");
                })));
    assertLinesMatch(
        List.of(
            ".*without its checkpoint; undo that part by hand, too",
            "'refund' runs again.*",
            "'report' runs again.*"),
        sale.planRepair(TaskRepair.rerunFrom("refund")).warnings());
  }

  @Test
  void aRerunInsideUnwindKeepsTheCancel() {
    start((none, steps) -> {
      book(steps, it -> reporting(it, refund(it)));
      steps.unwind();
      return effect(steps, "ship");
    });
    sale.cancel();
    kit.runFor(HOUR);
    assertAdvice("fix the cause, and run this task again from 'refund'");
    rerunRefund();
    assertBalanced(TaskStatus.CANCELLED);
  }

  @Test
  void aRerunWarnsOfAStepThatStartsAtMostOnce() {
    expire(steps -> reporting(steps, refund(steps).atMostOnce()));
    assertAdvice(
        "if 'refund' has had no effect, fix the cause, and run this task again from 'refund'; otherwise terminate this task, and undo the rest by hand");
    assertEquals(List.of("reserve", "charge"), sale.planRepair(TaskRepair.terminate()).skips());
    assertContains(
        "gets stuck again",
        sale.planRepair(TaskRepair.supply("refund", bytes("null"))).warnings().get(0));
    rerunRefund();
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aRerunReplacesAResultThatTheUndoRejects() {
    expire(steps -> {
      if (steps.step("ask", Boolean.class, () -> isDown)) {
        throw new IOException("the bank is closed");
      }
      steps.step(refund(steps));
    });
    assertAdvice(
        "fix the cause, and retry this task; if the cause is the stored outcome of a call, run this task again from that call");
    sale.repair(TaskRepair.rerunFrom("ask"));
    assertBalanced(TaskStatus.EXPIRED);
  }

  private void expireWithChild(String form) {
    var keyed = form.contains("key") ? BACK.task(null).key("account") : BACK.task(null);
    var child = form.contains("id") ? keyed.id("own") : keyed;
    expire(steps ->
        (form.equals("detached") ? steps.startDetached("back", child) : steps.start("back", child))
            .get());
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "key", "id", "key and id", "detached"})
  void aRetryOfTheNamedChildRunsTheRealOne(String form) {
    expireWithChild(form);
    assertAdvice(RETRY_CHILD);
    assertEquals(List.of(), kit.view("t:back").warnings());
    retry("t:back", "t");
    assertBalanced(TaskStatus.EXPIRED);
  }

  @ParameterizedTest
  @CsvSource({"plain,", "key,", "id,own", "key and id,account~own"})
  void aRerunReplacesAChildThatHasUndoneItself(String form, String ownId) {
    kit.workflows()
        .handle(
            BACK,
            (none, steps) ->
                steps.step(
                    refund(steps)
                        .undo(was -> steps.step("void", () -> bookings.remove(was.key())))));
    expireWithChild(form);
    assertAdvice(RETRY_CHILD);
    String plan = sale.planRepair(TaskRepair.rerunFrom("back")).warnings().toString();
    assertContains("'child:back' runs again", plan);
    if (ownId != null) {
      assertContains("cannot get the id '%s'".formatted(ownId), plan);
      retry("t:back");
      assertContains(
          "delete that task, and run its parent again", kit.view("t:back").warnings().get(0));
      kit.workflows().task(BACK, ownId).repair(TaskRepair.delete());
      assertWarnsOnlyOfRepetition();
    }
    sale.repair(TaskRepair.rerunFrom("back"));
    assertBalanced(TaskStatus.EXPIRED);
  }

  private void assertWarnsOnlyOfRepetition() {
    assertLinesMatch(
        List.of("'child:back' runs again.*"),
        sale.planRepair(TaskRepair.rerunFrom("back")).warnings());
  }

  @Test
  void aRerunTakesNoOtherTaskForAChildWhoseIdWasTaken() {
    expire(steps -> steps.start("back", BACK.task(null).id(isDown ? "t" : "own")).get());
    assertTrue(sale.view().isStuck());
    isDown = false;
    assertWarnsOnlyOfRepetition();
    sale.repair(TaskRepair.rerunFrom("back"));
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aSupplyEndsATerminatedChild() {
    kit.workflows().handle(BACK, (none, steps) -> steps.signal(GO));
    expireWithChild("plain");
    kit.workflows().task(BACK, "t:back").terminate();
    kit.runFor(HOUR);
    assertAdvice("'back' does not run again, so see that its work is done, and supply its result");
    bookings.add("by hand");
    sale.repair(TaskRepair.supply("back", bytes("\"done\"")));
    assertBalanced(TaskStatus.EXPIRED);
  }

  @Test
  void aSupplyLetsTheParentOfATerminatedChildGoOn() {
    kit.workflows().handle(BACK, (none, steps) -> steps.signal(GO));
    start((none, steps) -> steps.start("back", BACK.task(null)).get());
    kit.workflows().task(BACK, "t:back").terminate();
    assertContains("and supply its outcome", error("t"));
    sale.repair(TaskRepair.supply("child:back", bytes("\"done\"")));
    assertEquals("done", sale.result());
  }

  @Test
  void aTerminationNamesTheChildOfAnUndo() {
    kit.workflows().handle(BACK, (none, steps) -> steps.signal(GO));
    expireWithChild("plain");
    List<String> warnings = sale.repair(TaskRepair.terminate()).warnings();
    kit.runFor(HOUR);
    assertContains("does not stop the child 't:back'", warnings.get(0));
    assertEquals(warnings, sale.view().warnings());
    assertEquals(TaskStatus.QUEUED, kit.view("t:back").status());
  }

  @Test
  void aTerminationNamesOnlyTheChildrenThatGoOnWithListedWork() {
    kit.workflows().handle(BACK, (none, steps) -> steps.signal(GO));
    start((none, steps) -> {
      steps.start("attached", BACK.task(null), was -> {});
      steps.uncancellable(() -> steps.start("mail", BACK.task(null)));
      steps.uncancellable(() -> steps.start("seat", BACK.task(null), was -> {}));
      return steps.signal(GO);
    });
    assertLinesMatch(
        List.of(".*does not stop the child 't:seat'.*"),
        sale.repair(TaskRepair.terminate()).warnings());
  }

  @Test
  void theRetryOfAChildWithAKeyWarnsOfWhatItRepeats() {
    kit.workflows()
        .handle(
            BACK,
            (none, steps) -> {
              effect(steps, "check");
              int balance = steps.keyState(Integer.class).orElse(0) + 30;
              steps.setKeyState(balance);
              steps.step(refund(steps));
              return "balance " + balance;
            });
    start((none, steps) -> steps.start("back", BACK.task(null).key("account")).get());
    List<String> warnings = kit.view("t:back").warnings();
    assertContains(
        "repeats all its steps ('check', 'refund') under new idempotency keys, and its change of the key's state",
        warnings.get(0));
    isDown = false;
    assertEquals(warnings, kit.retry("t:back").warnings());
    retry("t");
    assertEquals("balance 60", sale.result());
    assertEquals(2, bookings.size());
    assertEquals(warnings, sale.view().warnings());
  }
}
