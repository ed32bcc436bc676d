package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The compensations of kinds that are not exact. */
class InexactEndingsTest extends KitFixture {
  private static final Kind<String, String> CHILD = Kind.of("child", String.class, String.class);
  private static final Kind<String, String> PARENT = Kind.of("parent", String.class, String.class);

  private final Workflows workflows = kit.workflows();

  private static void failForGood(Steps steps) throws Exception {
    steps.step(
        "check",
        String.class,
        () -> {
          throw new PermanentFailure("sold out");
        });
  }

  private void refund(Steps steps) throws Exception {
    steps.uncancellable(() -> steps.step("refund", () -> effects.add("refund")));
  }

  private void handleChild() {
    workflows.handle(
        CHILD,
        (way, steps) -> {
          try {
            if (way.equals("fails")) {
              failForGood(steps);
            }
          } finally {
            steps.uncancellable(() -> {
              steps.step("book", () -> {});
              steps.sleep(DAY);
            });
          }
          if (way.equals("goes on")) {
            steps.sleep(DAY);
          }
          return "receipt";
        });
  }

  private long warningsOf(String id) {
    return workflows.task(CHILD, id).view().warnings().stream()
        .filter(it -> it.contains("exact"))
        .count();
  }

  @ParameterizedTest
  @CsvSource({
    "plain, p, receipt",
    "keyed, p, receipt",
    "goes on, p, refund",
    "fails, p, refund",
    "plain, p:c, refund"
  })
  void aCleanupGetsTheResultOnlyOfAChildThatHasReturned(
      String way, String cancelled, String effect) {
    handleChild();
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            effects.add(
                steps
                    .start("c", way.equals("keyed") ? CHILD.task(way).key("k") : CHILD.task(way))
                    .get());
          } catch (Exception e) {
            refund(steps);
            throw e;
          }
          return "";
        });
    workflows.start(PARENT.task("").id("p"));
    kit.runFor(DAY.minusMinutes(1));
    kit.cancel(cancelled);
    kit.runUntilIdle();
    assertEffects(effect);
    assertEquals(cancelled.equals("p") ? 0 : 1, warningsOf(cancelled + ":cleanup"));
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, done",
    "false, true, done",
    "true, false, refund",
    "true, true, refund"
  })
  void aRefusedContinuationIsNoEmptyResult(boolean continues, boolean hasKey, String effect) {
    Kind<String, Void> round = Kind.of("round", String.class, Void.class);
    workflows.handle(
        round,
        (none, steps) -> {
          steps.uncancellable(() -> {
            steps.sleep(DAY);
            if (continues) {
              steps.continueAsNew("");
            }
          });
          return null;
        });
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            steps.start("c", hasKey ? round.task("").key("k") : round.task("")).get();
            effects.add("done");
          } catch (Exception e) {
            refund(steps);
            throw e;
          }
          return "";
        });
    workflows.start(PARENT.task("").id("p"));
    kit.runFor(DAY.minusMinutes(1));
    kit.cancel("p");
    kit.runUntilIdle();
    assertEffects(effect);
  }

  @ParameterizedTest
  @CsvSource({"attached, 1", "detached, 0", "no refund, 0"})
  void warnsOfAnAttachedChildThatCompletesAfterTheCompensation(String way, int warnings) {
    handleChild();
    workflows.handle(
        PARENT,
        (none, steps) -> {
          var child =
              way.equals("detached")
                  ? steps.startDetached("c", CHILD.task(""))
                  : steps.start("c", CHILD.task(""));
          try {
            failForGood(steps);
            return child.get();
          } catch (PermanentFailure e) {
            if (!way.equals("no refund")) {
              refund(steps);
            }
            throw e;
          }
        });
    workflows.start(PARENT.task("").id("p"));
    kit.runUntilIdle();
    assertEquals(warnings, warningsOf("p:c"));
  }

  @Test
  void onlyUncancellableStepsRunBeforeAFailureForGood() {
    workflows.handle(
        PARENT,
        (none, steps) -> {
          try {
            failForGood(steps);
            return "";
          } catch (PermanentFailure e) {
            steps.start(Step.of("ship", Boolean.class, () -> effects.add("ship")));
            steps.uncancellable(() -> {
              steps.start(
                  Step.of(
                      "release",
                      String.class,
                      () -> {
                        throw new PermanentFailure("closed");
                      }));
              steps.start(
                  Step.of(
                      "refund",
                      Boolean.class,
                      () -> {
                        if (steps.tryNumber() == 1) {
                          throw new IOException("busy");
                        }
                        return effects.add("refund");
                      }));
            });
            throw e;
          }
        });
    var task = workflows.start(PARENT.task(""));
    kit.runUntilIdle();
    assertEffects("refund");
    assertEquals("sold out", task.view().error().orElseThrow());
    assertEquals(1, task.view().warnings().size());
  }
}
