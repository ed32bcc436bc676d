package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where keys meet cancels, children and other waits. */
class KeyBooksTest extends KitFixture {
  private static final Kind<String, String> TEXT =
      Kind.of("text", String.class, String.class).retries(0);
  private static final Kind<String, String> PARENT =
      Kind.of("parent", String.class, String.class).retries(0);

  private final Workflows workflows = kit.workflows();

  private void handleTexts() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          if (text.equals("slow")) {
            steps.sleep(DAY);
          }
          effects.add(text);
          return text;
        });
  }

  private static void payOut(Steps steps) throws Exception {
    steps.uncancellable(() -> {
      steps.sleep(DAY);
      steps.setKeyState("paid");
    });
  }

  @ParameterizedTest
  @CsvSource({
    "returns, paid, 0",
    "goes on, paid, 0",
    "undoes, none, 1",
    "undoes and sets, refunded, 0",
    "sets early, none, 0"
  })
  void theStateOfACancelledTaskMatchesItsEffects(String way, String state, int warnings) {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          if (way.equals("sets early")) {
            steps.setKeyState("early");
          } else {
            payOut(steps);
          }
          try {
            if (!way.equals("returns")) {
              steps.sleep(DAY);
            }
          } catch (Cancelled e) {
            if (way.startsWith("undoes")) {
              steps.uncancellable(() -> steps.step("refund", () -> effects.add("refund")));
            }
            if (way.endsWith("sets")) {
              steps.setKeyState("refunded");
            }
            throw e;
          }
          return text;
        });
    workflows.handle(PARENT, (none, steps) -> steps.keyState(String.class).orElse("none"));
    TaskHandle<String> first = workflows.start(TEXT.task("").key("k"));
    TaskHandle<String> next = workflows.start(PARENT.task("").key("k"));
    kit.runFor(HOUR);
    first.cancel();
    assertEquals(state, next.result());
    assertEquals(warnings, kit.view(first.id() + ":cleanup").warnings().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCancelRepeatsNoStepInsideUncancellable(boolean isAtMostOnce) {
    Step<String> pay =
        Step.of(
            "pay",
            String.class,
            () -> {
              kit.cancel("k~1");
              effects.add("paid");
              return "receipt";
            });
    workflows.handle(
        TEXT,
        (text, steps) -> {
          steps.uncancellable(
              () -> steps.setKeyState(steps.step(isAtMostOnce ? pay.atMostOnce() : pay)));
          return text;
        });
    workflows.start(TEXT.task("").key("k").id("1"));
    kit.runUntilIdle();
    assertEffects("paid");
    assertEquals(Optional.of("receipt"), kit.key("k").stateAs(String.class));
  }

  @Test
  void theRetryOfAProxyDoesNotRepeatAChildThatHasCompletedMeanwhile() {
    workflows.handle(
        TEXT.retention(DAY),
        (text, steps) -> {
          effects.add(text);
          if (effects.size() == 1) {
            throw new IllegalStateException("down");
          }
          return text;
        });
    workflows.handle(
        PARENT,
        (text, steps) -> {
          steps.startDetached("c", TEXT.task("deposit").key("k"));
          return text;
        });
    workflows.start(PARENT.task("").id("p"));
    kit.runUntilIdle();
    String child = kit.key("k").head().orElseThrow();
    kit.retry(child);
    kit.runUntilIdle();
    kit.runFor(DAY.multipliedBy(5));
    assertThrows(TasksException.class, () -> kit.view(child));

    kit.retry("p:c");
    assertEquals("deposit", workflows.task(TEXT, "p:c").result());
    assertEffects("deposit", "deposit");
  }

  @Test
  void theRetryOfAnAttachedChildWarnsThatItsStepsRunAgain() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          throw new IllegalStateException("down");
        });
    workflows.handle(PARENT, (text, steps) -> steps.start("c", TEXT.task("").key("k")).get());
    workflows.start(PARENT.task("").id("p"));
    kit.runUntilIdle();
    kit.retry("p:c");
    assertContains("repeats all steps", kit.view("p:c").warnings().get(0));
  }

  @Test
  void anUnknownOutcomeBlocksTheKey() {
    Step<String> pay =
        Step.of(
            "pay",
            String.class,
            () -> {
              throw new OutcomeUnknown("the bank has not answered");
            });
    workflows.handle(TEXT, (text, steps) -> steps.step(pay.atMostOnce()));
    workflows.start(TEXT.task("").key("k"));
    kit.runUntilIdle();
    assertTrue(kit.key("k").blocked());
  }

  @Test
  void aParentGetsTheResultOfAChildThatHasOutrunTheCancel() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          payOut(steps);
          return "receipt";
        });
    workflows.handle(
        PARENT,
        (none, steps) -> {
          effects.add(steps.run(TEXT.task("").key("k")));
          return "";
        });
    TaskHandle<String> parent = workflows.start(PARENT.task(""));
    kit.runFor(DAY.minusMinutes(1));
    kit.cancel(parent.id());
    kit.runUntilIdle();
    assertEquals(Optional.of("paid"), kit.key("k").stateAs(String.class));
    assertEffects("receipt");
  }

  @Test
  void aChildStoresNoEarlyStateIfItsParentHearsOfTheCancel() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          payOut(steps);
          steps.step("mail", () -> effects.add("mail"));
          return "receipt";
        });
    workflows.handle(PARENT, (none, steps) -> steps.run(TEXT.task("").key("k")));
    TaskHandle<String> parent = workflows.start(PARENT.task(""));
    kit.runFor(DAY.minusMinutes(1));
    String child = kit.key("k").head().orElseThrow();
    parent.cancel();
    kit.runUntilIdle();
    assertEquals(Optional.empty(), kit.key("k").stateAs(String.class));
    assertContains(
        "the parent hears only of the cancel", kit.view(child + ":cleanup").warnings().get(0));
  }

  @Test
  void aFailureForGoodWarnsOfTheStateThatItDrops() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          payOut(steps);
          throw new PermanentFailure("no receipt");
        });
    TaskHandle<String> task = workflows.start(TEXT.task("").key("k"));
    kit.runUntilIdle();
    assertContains("is not stored, because the task has failed", task.view().warnings().get(0));
  }

  @Test
  void anExactRunWithoutCallsGetsNoAdviceToBecomeExact() {
    workflows.handle(
        TEXT.exact(),
        (text, steps) -> {
          steps.uncancellable(() -> steps.setKeyState("open"));
          throw new PermanentFailure("no receipt");
        });
    TaskHandle<String> task = workflows.start(TEXT.task("").key("k"));
    kit.runUntilIdle();
    assertContains("no receipt", task.view().error().orElseThrow());
    assertEquals(List.of(), task.view().warnings());
  }

  @Test
  void aCleanupDoesNotWaitForACompensationThatNeedsItsKey() {
    handleTexts();
    workflows.handle(
        PARENT,
        (text, steps) -> {
          try {
            return text.equals("outer")
                ? steps.run(PARENT.task("inner"))
                : steps.run(TEXT.task("slow"));
          } catch (Cancelled e) {
            if (text.equals("inner")) {
              steps.uncancellable(() -> steps.run(TEXT.task("undone").key("k")));
            }
            throw e;
          }
        });
    TaskHandle<String> parent = workflows.start(PARENT.task("outer").key("k"));
    kit.runFor(HOUR);
    parent.cancel();
    kit.runFor(Duration.ofSeconds(1));
    assertEffects("undone");
  }

  @Test
  void anUnawaitedChildRunsAfterAParentWithItsKey() {
    handleTexts();
    workflows.handle(
        PARENT,
        (key, steps) -> {
          steps.start("later", TEXT.task(key).key(key).with(it -> it.keyWait(HOUR)));
          return "sent";
        });
    workflows.start(TEXT.task("slow").key("busy"));
    workflows.start(PARENT.task("own").key("own"));
    workflows.start(PARENT.task("busy").key("other"));
    kit.runUntilIdle();
    assertEffects("own", "slow", "busy");
  }

  @Test
  void aParentThatIgnoresARefusedChildGetsAWarning() {
    handleTexts();
    workflows.handle(
        PARENT,
        (none, steps) -> {
          steps.start("later", TEXT.task("").key("k").with(it -> it.after("other")));
          return "sent";
        });
    TaskHandle<String> parent = workflows.start(PARENT.task(""));
    assertEquals("sent", parent.result());
    assertContains("cannot have predecessors", parent.view().warnings().get(0));
  }

  @ParameterizedTest
  @CsvSource({"0, COMPLETED", "60, FAILED", "100000, COMPLETED"})
  void aLongQueueFailsOnlyAChildWithABoundOfItsOwn(int seconds, TaskStatus end) {
    handleTexts();
    TypedTask<String> child = TEXT.task("child").key("busy");
    workflows.handle(
        PARENT,
        (none, steps) ->
            steps.run(
                seconds == 0 ? child : child.with(it -> it.keyWait(Duration.ofSeconds(seconds)))));
    workflows.start(TEXT.task("slow").key("busy"));
    TaskHandle<String> parent = workflows.start(PARENT.task("").key("own"));
    kit.runUntilIdle();
    assertEquals(end, parent.view().status());
  }

  @ParameterizedTest
  @CsvSource({"own key", "plain child", "predecessor"})
  void aCompensationThatWaitsForItsOwnKeyFails(String through) {
    handleTexts();
    TypedTask<String> child =
        switch (through) {
          case "own key" -> TEXT.task("").key("k");
          case "plain child" -> PARENT.task("inner");
          default -> TEXT.task("").with(it -> it.after("k~behind"));
        };
    workflows.handle(
        PARENT,
        (text, steps) -> {
          if (text.equals("inner")) {
            steps.sleep(HOUR);
            return steps.run(TEXT.task("").key("k"));
          }
          try {
            steps.uncancellable(() -> steps.run(child));
          } catch (TasksException e) {
            return "failed";
          }
          throw new PermanentFailure("the child has run");
        });
    TaskHandle<String> parent = workflows.start(PARENT.task("").key("k"));
    TaskHandle<String> behind = workflows.start(TEXT.task("other").key("k").id("behind"));
    assertEquals("failed", parent.result());
    assertEquals("other", behind.result());
  }

  @Test
  void successorsJoinTheirKeyInTheOrderOfAcceptance() {
    handleTexts();
    workflows.start(TEXT.task("slow").id("first"));
    List<String> texts = IntStream.rangeClosed(1, 300).mapToObj(String::valueOf).toList();
    texts.forEach(
        text -> workflows.start(TEXT.task(text).key("k").id(text).with(it -> it.after("first"))));
    kit.runUntilIdle();
    assertEquals(texts, effects.subList(1, effects.size()));
  }

  @Test
  void aDebouncedTaskRunsAlthoughItsKeyIsNeverIdle() {
    workflows.handle(
        TEXT,
        (text, steps) -> {
          steps.step("note", () -> effects.add(text));
          steps.sleep(HOUR);
          return text;
        });
    IntStream.range(0, 3).forEach(any -> workflows.start(TEXT.task("edit").key("k")));
    for (int hour = 0; hour < 12 && !effects.contains("index"); hour++) {
      workflows.start(TEXT.task("edit").key("k"));
      workflows.start(TEXT.task("index").key("k").with(Task::debounce));
      kit.runFor(HOUR);
    }
    assertContains("index", effects.toString());
  }
}
