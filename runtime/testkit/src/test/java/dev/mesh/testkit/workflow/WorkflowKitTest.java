package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The kit itself: its clock, its errors, and the replay after every step. */
class WorkflowKitTest extends KitFixture {
  @Test
  void skipsASleepOfThirtyDays() {
    deploy(steps -> {
      steps.sleep(Duration.ofDays(30));
      return effect(steps, "remind");
    });
    Instant start = kit.now();
    kit.submit(ORDER);
    kit.runFor(Duration.ofDays(30).minusMillis(1));
    assertEffects();
    assertEquals("remind", result("t"));
    assertEquals(Duration.ofDays(30), since(start));
  }

  @Test
  void runsNothingBeforeItIsAskedTo() {
    deploy(steps -> effect(steps, "pay"));
    kit.submit(ORDER);
    assertEquals(TaskStatus.QUEUED, kit.view("t").status());
    kit.runUntilIdle();
    kit.runFor(Duration.ofDays(400));
    assertEquals(TaskStatus.COMPLETED, kit.view("t").status());
  }

  @Test
  void keepsStartTimesRatesAndBackoffsAndOffersAllCapabilities() {
    Instant start = kit.now();
    List<Long> hours = new ArrayList<>();
    deploy(steps -> hours.add(since(start).toHours()));
    handle("flaky", steps -> steps.start(failing("call", 2)).get());
    kit.submit(Task.of("order").notBefore(start.plus(DAY)).capabilities(List.of("gpu")));
    kit.submit(Task.of("order").limit("api", 1, HOUR));
    kit.submit(Task.of("order").limit("api", 1, HOUR));
    kit.runUntilIdle();
    assertEquals(List.of(0L, 1L, 24L), hours);
    run(Task.of("flaky").retries(2).backoff(HOUR, DAY));
    assertEquals(Duration.ofHours(24 + 1 + 2), since(start));
  }

  @Test
  void aSlowStepMeetsTheTimeoutOfItsAttempt() {
    deploy(steps -> {
      steps.step("slow", () -> kit.runFor(steps.attempt() == 1 ? DAY : Duration.ZERO));
      return steps.attempt();
    });
    assertEquals("2", run(ORDER.timeout(HOUR).retries(1)));
  }

  @Test
  void saysWhyAWorkflowCanNeverGoOn() {
    deploy(steps -> steps.run(Task.of("pay")));
    assertEquals(
        """
        task 't' can never go on: its handler waits for task 't:1' to end
          task 't:1': kind 'pay' has no handler; register one with handle\
        """,
        assertThrows(AssertionError.class, () -> kit.run(ORDER)).getMessage());
    handle("pay", steps -> steps.signal("paid"));
    assertContains(
        "task 't:1': its handler waits for the signal 'paid'",
        assertThrows(AssertionError.class, () -> kit.result("t")).getMessage());
  }

  @Test
  void givesUpOnAWorkflowWithoutEnd() {
    kit = new WorkflowKit(WorkflowKit.newLedger(), false, 10_000);
    deploy(steps -> {
      steps.sleep(DAY);
      return steps.continueAsNew("again");
    });
    kit.submit(ORDER);
    assertContains(
        "still go on", assertThrows(AssertionError.class, kit::runUntilIdle).getMessage());
  }

  @Test
  void aFailedTaskComesWithTheExceptionOfItsHandler() {
    deploy(steps -> steps.start(failing("pay", 1)).get());
    TasksException failure = assertThrows(TasksException.class, () -> kit.run(ORDER));
    assertEquals("task 't' failed: pay is down", failure.getMessage());
    assertEquals(IOException.class, failure.getSuppressed()[0].getClass());
    kit.retry("t");
    assertEquals("pay", result("t"));
  }

  @Test
  void refusesWhatAMeshRefuses() {
    deploy(steps -> "done");
    run(ORDER);
    assertRefused(TasksException.Code.NOT_FOUND, () -> kit.result("other"));
    assertRefused(TasksException.Code.CONFLICT, () -> kit.submit(ORDER.payload("other")));
    assertRefused(TasksException.Code.CONFLICT, () -> kit.signal("t", "late", bytes("")));
    assertRefused(
        TasksException.Code.TOO_LARGE,
        () -> kit.submit(Task.of("order").payload(new byte[(16 << 20) + 1])));
    assertThrows(IllegalArgumentException.class, () -> kit.runFor(DAY.negated()));
  }

  private static void assertRefused(TasksException.Code code, Runnable call) {
    assertEquals(code, assertThrows(TasksException.class, call::run).code());
  }

  // ---- replaying every step

  @Test
  void aReplayRunsTheHandlerAgainButNoStep() {
    kit = WorkflowKit.replayingEveryStep();
    deploy(steps -> {
      effects.add("top");
      return effect(steps, "a") + effect(steps, "b");
    });
    assertEquals("ab", run(ORDER));
    assertEffects("top", "a", "top", "b", "top");
  }

  @Test
  void aReplayFindsABranchOnAVariableThatAStepSets() {
    Script script =
        steps -> {
          List<String> paid = new ArrayList<>();
          steps.step(
              "pay",
              () -> {
                paid.add("yes");
              });
          return effect(steps, paid.isEmpty() ? "remind" : "ship");
        };
    assertContains(
        "task 't' would not survive a crash after step 'pay': its handler went on to step 'ship',"
            + " but when it ran again from its top, it failed (the handler asks for 'remind'",
        differenceOf(script));
    assertEffects();
  }

  @Test
  void aReplayFindsAResultThatNoStepHasStored() {
    Script script =
        steps -> {
          effects.add("top");
          effect(steps, "pay");
          return effects.size();
        };
    assertContains(
        "returned '2', but when it ran again from its top, it returned '3'", differenceOf(script));
  }

  @Test
  void aReplayFindsAWaitThatDiffers() {
    Script script =
        steps -> {
          boolean isFirst = effects.isEmpty();
          effect(steps, "pay");
          return isFirst ? steps.signal("approved") : "skipped";
        };
    assertContains("waited for [signal:approved], but", differenceOf(script));
  }

  @Test
  void aReplayFindsAStepNameThatDiffers() {
    assertContains(
        "after step 'pay-0'", differenceOf(steps -> effect(steps, "pay-" + effects.size())));
  }

  private String differenceOf(Script script) {
    kit = WorkflowKit.replayingEveryStep();
    deploy(script);
    return assertThrows(AssertionError.class, () -> kit.run(ORDER)).getMessage();
  }

  @Test
  void aReplayAcceptsASignalThatCameDuringTheStep() {
    kit = WorkflowKit.replayingEveryStep();
    deploy(steps -> {
      steps.step(
          "ask",
          () -> {
            kit.signal("t", "answer", bytes("yes"));
          });
      return text(steps.signal("answer"));
    });
    assertEquals("yes", run(ORDER));
  }
}
