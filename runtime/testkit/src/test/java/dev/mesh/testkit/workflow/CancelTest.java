package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Cancelled;
import org.junit.jupiter.api.Test;

/** A cancel reaches the handler, whose clean-up steps then run, and its attached children. */
class CancelTest extends KitFixture {
  /** Returns a script that runs a step when {@code body} is cancelled. */
  private Script undoing(String undo, Script body) {
    return steps -> {
      try {
        return body.run(steps);
      } catch (Cancelled e) {
        effect(steps, undo);
        throw e;
      }
    };
  }

  private void cancelAndCleanUp() {
    assertEquals(TaskStatus.CANCELLED, kit.cancel("t").status());
    kit.runUntilIdle();
    assertEquals(TaskStatus.COMPLETED, kit.view("t:cleanup").status());
  }

  @Test
  void aCancelInAWaitRunsCatchAndFinallyDurably() {
    deploy(steps -> {
      effect(steps, "reserve");
      try {
        steps.signal("paid");
        return effect(steps, "ship");
      } catch (Cancelled e) {
        effect(steps, "release-" + steps.id());
        steps.sleep(DAY);
        throw e;
      } finally {
        effect(steps, "close");
      }
    });
    begin();
    assertEffects("reserve");
    cancelAndCleanUp();
    assertEffects("reserve", "release-t", "close");
  }

  @Test
  void aCancelInAStepComesFromThatStep() {
    deploy(
        undoing(
            "refund",
            steps -> {
              effect(steps, "reserve");
              steps.step(
                  "charge",
                  () -> {
                    kit.cancel("t");
                  });
              return effect(steps, "ship");
            }));
    begin();
    assertEffects("reserve", "refund");
  }

  @Test
  void aCancelInTheFirstStepReachesTheHandler() {
    deploy(
        undoing(
            "refund",
            steps -> steps.step("charge", String.class, () -> kit.cancel(steps.id()).id())));
    kit.submit(ORDER);
    kit.submit(ORDER.id("large").payload(new byte[10_000]));
    kit.runUntilIdle();
    assertEffects("refund", "refund");
  }

  @Test
  void aCancelAfterATimeoutInTheFirstStepReachesTheHandler() {
    deploy(
        undoing(
            "refund",
            steps -> {
              steps.step("charge", () -> kit.runFor(HOUR));
              return "paid";
            }));
    kit.submit(ORDER.timeout(HOUR).retries(1).backoff(DAY, DAY));
    kit.runFor(HOUR);
    cancelAndCleanUp();
    assertEffects("refund");
  }

  @Test
  void aCancelReachesAHandlerThatHasOnlyWaited() {
    deploy(undoing("release", steps -> steps.signal("paid")));
    begin();
    cancelAndCleanUp();
    assertEffects("release");
  }

  @Test
  void aCancelReachesAWorkflowThatHasJustStartedAfresh() {
    handle("canceller", steps -> kit.cancel("t"));
    deploy(
        undoing(
            "unsubscribe",
            steps -> {
              effect(steps, "bill");
              steps.startDetached("canceller", Task.of("canceller").priority(100));
              return steps.continueAsNew("next month");
            }));
    begin();
    assertEffects("bill", "unsubscribe");
  }

  @Test
  void aTaskThatHasNotRunNeedsNoCleanup() {
    deploy(undoing("release", steps -> effect(steps, "reserve")));
    kit.cancel(kit.submit(ORDER));
    kit.runUntilIdle();
    assertEffects();
  }

  @Test
  void aCancelWaitsForTheEndOfAnUncancellableBlock() {
    handle(
        "bank",
        steps -> {
          steps.sleep(DAY);
          return effect(steps, "credit");
        });
    deploy(
        undoing(
            "apologize",
            steps -> {
              steps.uncancellable(() -> {
                effect(steps, "debit");
                steps.run(Task.of("bank"));
                effect(steps, "book");
              });
              return effect(steps, "notify");
            }));
    begin();
    cancelAndCleanUp();
    assertEffects("debit", "credit", "book", "apologize");
  }

  @Test
  void aCancelReachesAttachedChildrenButNotDetachedOnes() {
    handle(
        "child",
        steps -> {
          try {
            steps.sleep(DAY);
            return effect(steps, "done-" + text(steps.payload()));
          } catch (Cancelled e) {
            return effect(steps, "undone-" + text(steps.payload()));
          }
        });
    deploy(steps -> {
      steps.startDetached("audit", Task.of("child").payload("audit"));
      return steps.start("pay", Task.of("child").payload("pay")).get();
    });
    begin();
    cancelAndCleanUp();
    assertEquals(TaskStatus.CANCELLED, kit.view("t:pay").status());
    assertEffects("undone-pay", "done-audit");
  }

  @Test
  void aDeadlineCleansUpLikeACancel() {
    deploy(undoing("release", steps -> effect(steps, "reserve") + text(steps.signal("paid"))));
    kit.submit(ORDER.deadline(kit.now().plus(DAY)));
    kit.runUntilIdle();
    assertEquals(TaskStatus.EXPIRED, kit.view("t").status());
    assertEffects("reserve", "release");
  }

  @Test
  void aCancelEndsTheRetriesOfAStepAndHidesAFailureThatWasNotSeen() {
    deploy(
        undoing(
            "release",
            steps -> {
              steps.start(failing("audit", 1));
              return steps.start(failing("charge", 9).retries(9).backoff(HOUR, HOUR)).get();
            }));
    begin();
    cancelAndCleanUp();
    assertEffects("audit", "charge", "release");
  }

  @Test
  void aCleanupMayWrapTheCancel() {
    deploy(steps -> {
      try {
        return steps.signal("paid");
      } catch (Exception e) {
        throw new IllegalStateException(effect(steps, "release"), e);
      }
    });
    begin();
    cancelAndCleanUp();
  }

  @Test
  void aCancelledWaitTakesNoSignal() {
    deploy(steps -> {
      try {
        return steps.signal("returned");
      } catch (Cancelled e) {
        return text(steps.signal("returned"));
      }
    });
    begin();
    kit.cancel("t");
    kit.signal("t:cleanup", "returned", bytes("parcel"));
    assertEquals("parcel", result("t:cleanup"));
  }

  @Test
  void aFailedCleanupGoesOnAfterARetry() {
    deploy(steps -> {
      try {
        return steps.signal("paid");
      } finally {
        effect(steps, "release");
        steps.start(failing("refund", 1)).get();
      }
    });
    begin();
    kit.cancel("t");
    assertEquals("refund is down", error("t:cleanup"));
    kit.retry("t:cleanup");
    kit.result("t:cleanup");
    assertEffects("release", "refund", "refund");
  }

  @Test
  void aLoopThatSwallowsAStickyCancelEnds() {
    deploy(steps -> {
      steps.stickyCancel();
      while (true) {
        try {
          steps.signal("go");
        } catch (Cancelled ignored) {
          // The handler's mistake.
        }
      }
    });
    begin();
    kit.cancel("t");
    assertContains("let Cancelled leave the loop", error("t:cleanup"));
  }
}
