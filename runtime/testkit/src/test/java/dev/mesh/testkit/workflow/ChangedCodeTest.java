package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Task;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Code that cannot meet a history stops, names the step, and goes on after a fix. */
class ChangedCodeTest extends KitFixture {
  private final Script payAndShip =
      steps -> {
        effect(steps, "pay");
        steps.signal("packed");
        return effect(steps, "ship");
      };

  private void beginWith(Script script) {
    deploy(script);
    begin();
    kit.signal("t", "packed", bytes(""));
  }

  @Test
  void aNewStepBeforeAnOldOneStopsTheTaskUntilAFix() {
    beginWith(payAndShip);
    deploy(steps -> effect(steps, "check") + payAndShip.run(steps));
    assertContains("asks for 'check', but has left out 'pay'", error("t"));
    assertEffects("pay");

    deploy(
        steps -> (steps.version("checked") ? effect(steps, "check") : "") + payAndShip.run(steps));
    kit.retry("t");
    assertEquals("ship", result("t"));
    kit.submit(ORDER.id("new"));
    kit.signal("new", "packed", bytes(""));
    assertEquals("checkship", result("new"));
    assertEffects("pay", "ship", "check", "pay", "ship");
  }

  @Test
  void aHandlerCannotEndWithoutAnOldStep() {
    beginWith(payAndShip);
    deploy(steps -> "free");
    assertContains("has ended, but has left out 'pay'", error("t"));
  }

  @Test
  void catchingEverythingDoesNotHideChangedCode() {
    beginWith(payAndShip);
    deploy(steps -> {
      try {
        return effect(steps, "check");
      } catch (Throwable e) {
        return effect(steps, "pay");
      }
    });
    assertContains("asks for 'check'", error("t"));
  }

  @Test
  void aTaskWaitsForAWorkerWithTheRightCodeWithoutUsingItsRetries() {
    beginWith(payAndShip);
    deploy(steps -> "old code");
    kit.runFor(Duration.ofSeconds(5));
    assertContains("it waits for a worker with other code", kit.view("t").why().orElseThrow());
    deploy(payAndShip);
    assertEquals("ship", result("t"));
  }

  @Test
  void anUnnamedChildKeepsItsKindButMayGetAnotherPayload() {
    handle("pay", steps -> effect(steps, "pay"));
    beginWith(steps -> steps.run(Task.of("pay", 10)).length + text(steps.signal("packed")));
    deploy(steps -> steps.run(Task.of("check", 10)));
    assertContains("has started task 't:1' there, with the kind 'pay'", error("t"));
    deploy(steps -> text(steps.run(Task.of("pay", 20))) + text(steps.signal("packed")));
    kit.retry("t");
    assertEquals("pay", result("t"));
    assertEffects("pay");
  }

  @Test
  void aChildThatFitsAnotherCallIsNotTakenForThisOne() {
    handle("pay", steps -> text(steps.payload()));
    beginWith(steps ->
        text(steps.run(Task.of("pay", 10)))
            + text(steps.run(Task.of("pay", 20)))
            + text(steps.signal("packed")));
    deploy(steps -> text(steps.run(Task.of("pay", 20))) + text(steps.run(Task.of("pay", 30))));
    assertContains("with another payload", error("t"));
  }

  @Test
  void aStoredResultMustFitTheNewType() {
    beginWith(payAndShip);
    deploy(steps -> steps.step("pay", Integer.class, () -> 1));
    assertContains("cannot use 'pay'", error("t"));
  }

  private record Receipt(String id, int cents) {}

  private record LongerReceipt(String id, int cents, int tax) {}

  private record RenamedReceipt(String id, int price) {}

  @Test
  void aResultOrTheTypeOfAChildMayGetAFieldButNotRenameOne() {
    handle("mail", steps -> "sent");
    beginWith(steps -> {
      steps.run(Task.of("mail", steps.step("pay", Receipt.class, () -> new Receipt("a", 5))));
      return steps.signal("packed");
    });
    deploy(steps -> steps.step("pay", RenamedReceipt.class, () -> null));
    assertContains("it has the fields [cents], but the type has [price]", error("t"));
    deploy(steps ->
        text(steps.run(Task.of("mail", steps.step("pay", LongerReceipt.class, () -> null)))));
    kit.retry("t");
    assertEquals("sent", result("t"));
  }

  @Test
  void aFieldThatIsRenamedWhileATaskSleepsStopsItButNoFreshTask() {
    deploy(steps -> steps.<Receipt>payloadAs(Receipt.class).cents() + text(steps.signal("packed")));
    kit.submit(Task.of("order", new Receipt("a", 5)).id("t"));
    kit.runUntilIdle();
    deploy(steps -> steps.<RenamedReceipt>payloadAs(RenamedReceipt.class).price());
    kit.signal("t", "packed", bytes(""));
    assertContains("cannot use its payload", error("t"));
    assertEquals("0", run(Task.of("order", new Receipt("b", 5))));
  }

  @Test
  void aRenamedFieldInTheResultOfAChildStopsItsParent() {
    handle("pay", steps -> "{\"id\":\"a\",\"cents\":5}");
    beginWith(steps ->
        steps.start("pay", Task.of("pay")).as(Receipt.class).get().cents()
            + text(steps.signal("packed")));
    deploy(steps -> steps.start("pay", Task.of("pay")).as(RenamedReceipt.class).get().price());
    assertContains("it has the fields [cents], but the type has [price]", error("t"));
  }

  @Test
  void theFirstOfTwoApprovalsDoesNotPassForTheSecond() {
    deploy(steps ->
        text(steps.signal("approved")) + effect(steps, "review") + text(steps.signal("approved")));
    begin();
    kit.queueSignal("t", "approved", "a", bytes("draft"));
    kit.runUntilIdle();
    deploy(
        steps -> effect(steps, "review") + text(steps.signal("approved")) + effect(steps, "pay"));
    kit.queueSignal("t", "approved", "b", bytes("final"));
    assertContains("takes the signal 'approved' at another point", error("t"));
    assertEffects("review");
  }

  @Test
  void aSignalMayMovePastAStep() {
    beginWith(
        steps -> text(steps.signal("packed")) + effect(steps, "pay") + text(steps.signal("sent")));
    kit.runUntilIdle();
    deploy(
        steps -> effect(steps, "pay") + text(steps.signal("packed")) + text(steps.signal("sent")));
    kit.signal("t", "sent", bytes("!"));
    assertEquals("pay!", result("t"));
  }

  @Test
  void theWinnerOfARaceMustStayInIt() {
    beginWith(steps -> {
      steps.first("race", List.of(steps.start(failing("fast", 0)), steps.nextSignal("stop")));
      return steps.signal("packed");
    });
    deploy(steps -> steps.first("race", List.of(steps.nextSignal("stop"))));
    assertContains("'fast' came first at 'first:race'", error("t"));
  }

  @Test
  void aPayloadOfAnotherTypeFailsWithTheReason() {
    kit.handle("order", Integer.class, in -> CompletableFuture.completedStage(in.payload()));
    assertContains("Integer", error(kit.submit(ORDER.payload("{}"))));
  }

  @Test
  void aRemovedOrAddedSignalBeforeAFinishedStepStopsTheTask() {
    for (int reads : List.of(0, 2)) {
      deployReading(1);
      String id = kit.submit(ORDER.id("t" + reads));
      kit.queueSignal(id, "limit", "a", new byte[0]);
      kit.queueSignal(id, "limit", "b", new byte[0]);
      kit.runUntilIdle();
      deployReading(reads);
      kit.signal(id, "go", new byte[0]);
      assertContains("has left out", error(id));
    }
  }

  private void deployReading(int signals) {
    deploy(steps -> {
      for (int i = 0; i < signals; i++) {
        steps.signal("limit");
      }
      effect(steps, "pay");
      return text(steps.signal("go"));
    });
  }
}
