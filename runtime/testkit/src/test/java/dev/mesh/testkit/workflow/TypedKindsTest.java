package dev.mesh.testkit.workflow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of typed kinds that {@link WorkflowSimulationTest} does not draw. */
class TypedKindsTest extends KitFixture {
  private static final Kind<Void, String> PLAIN = Kind.of("plain", Void.class, String.class);
  private static final Signal<Integer> PAID = Signal.of("paid", Integer.class);

  private final Workflows workflows = kit.workflows();

  private TaskHandle<String> start() {
    return workflows.start(PLAIN.task(null).id("t"));
  }

  @Test
  void aHandleSignalsReadsAndWaits() throws Exception {
    workflows.handle(
        PLAIN,
        (none, steps) -> {
          int first = steps.signal(PAID);
          steps.publish(first);
          return first + " " + steps.signal(PAID, DAY) + " " + steps.signal(PAID, DAY);
        });
    TaskHandle<String> task = start();
    assertContains(
        "signal", assertThrows(TimeoutException.class, () -> task.result(HOUR)).getMessage());
    task.signal(PAID, 1, "once");
    task.signal(PAID, 1, "once");
    assertEquals(Optional.of(1), task.state(Integer.class));
    task.signal(PAID, 2);
    assertEquals("1 Optional[2] Optional.empty", workflows.task(PLAIN, "t").result());
  }

  @Test
  void aStringMayComeWithoutQuotes() {
    Signal<String> town = Signal.of("town", String.class);
    Kind<String, String> both = Kind.of("both", String.class, String.class);
    workflows.handle(both, (text, steps) -> text + "|" + steps.signal(town));
    for (String text :
        List.of("Ada", "", "19.90", "{\"a\":1}", "\"Ada\" said", "\"a\" or \"b\"", "\"")) {
      String id = kit.submit(Task.of("both").payload(text.getBytes(UTF_8)));
      kit.signal(id, "town", text.getBytes(UTF_8));
      assertEquals(text + "|" + text, workflows.task(both, id).result());
      TaskHandle<String> typed = workflows.start(both.task(text));
      typed.signal(town, text);
      assertEquals(text + "|" + text, typed.result());
    }
  }

  @Test
  void anExactParentGivesAChildAnIdOnce() throws Exception {
    Kind<Void, String> parent = Kind.of("parent", Void.class, String.class).exact();
    workflows.handle(PLAIN, (none, steps) -> steps.id());
    workflows.handle(
        parent,
        (none, steps) -> steps.run(PLAIN.task(null).id("mine")) + " " + steps.childId("plain"));
    assertEquals("mine mine", workflows.start(parent.task(null)).result());
    workflows.start(parent.task(null).id("second"));
    assertContains("already has the id 'mine'", error("second"));
  }

  @Test
  void refusesWhatWouldBeChangedInSilence() {
    Kind<byte[], byte[]> bytes = Kind.of("bytes", byte[].class, byte[].class);
    assertThrows(IllegalArgumentException.class, () -> bytes.task(null));
    workflows.handle(bytes, (any, steps) -> null);
    workflows.start(bytes.task(new byte[0]).id("b"));
    assertContains("null as a byte[]", error("b"));

    workflows.handle(PLAIN, (none, steps) -> steps.run(PLAIN.task(null).id("mine")));
    TaskHandle<String> task = start();
    assertThrows(IllegalArgumentException.class, () -> task.signal(PAID, null));
    assertContains("a child cannot have the id 'mine'", error("t"));
  }

  @Test
  void theIdOfARepeatedChildIsThatOfTheLatest() {
    Kind<Void, Void> child = Kind.of("child", Void.class, Void.class);
    workflows.handle(
        PLAIN,
        (none, steps) ->
            Stream.generate(() -> steps.start("c", child.task(null)))
                .limit(3)
                .map(any -> steps.childId("c"))
                .collect(Collectors.joining(" ")));
    assertEquals("t:c t:c.2 t:c.3", start().result());
  }

  @Test
  void bytesTravelAsTheyAre() {
    byte[] value = {0, -1, '"'};
    Kind<byte[], byte[]> echo = Kind.of("echo", byte[].class, byte[].class);
    Kind<byte[], byte[]> outer = Kind.of("outer", byte[].class, byte[].class);
    workflows.handle(echo, (bytes, steps) -> steps.step("copy", byte[].class, () -> bytes));
    workflows.handle(
        outer, (bytes, steps) -> steps.run(echo.task(steps.signal(Signal.of("go", byte[].class)))));
    TaskHandle<byte[]> task = workflows.start(outer.task(value).id("t"));
    task.signal(Signal.of("go", byte[].class), value);
    assertArrayEquals(value, task.result());
    assertArrayEquals(value, kit.result("t:echo").value().toArray());
    assertArrayEquals(value, outer.task(value).untyped().payload().toArray());
  }

  @Test
  void theKindsTimeOutHoldsForAnySubmitterWhoNamesNone() {
    workflows.handle(
        PLAIN.timeout(HOUR).retries(1),
        (none, steps) -> {
          effects.add(steps.id());
          kit.runFor(HOUR.multipliedBy(2));
          return "slow";
        });
    kit.submit(Task.of("plain").id("t"));
    assertContains("time-out of 3600000 ms", error("t"));
    assertEquals("slow", workflows.start(PLAIN.task(null).id("long").timeout(DAY)).result());
    assertEffects("t", "t", "long");
  }

  @Test
  void aTaskWithItsOwnTimeOutHasTheRetriesOfItsKind() {
    workflows.handle(
        PLAIN.retries(1),
        (none, steps) -> {
          effects.add(steps.id());
          kit.runFor(DAY);
          return "slow";
        });
    kit.submit(Task.of("plain").id("t").timeout(HOUR));
    assertContains("time-out of 3600000 ms", error("t"));
    assertEffects("t", "t");
  }

  @Test
  void theKindsTimeOutEndsARunOnTime() {
    Instant start = kit.now();
    workflows.handle(
        PLAIN.timeout(HOUR),
        (none, steps) -> {
          if (steps.attempt() == 1) {
            kit.runFor(DAY);
          }
          return "after %s h".formatted(since(start).toHours());
        });
    assertEquals("after 1 h", workflows.start(PLAIN.task(null)).result());
  }

  @Test
  void theKitRepeatsNoParallelStepAfterACheckpoint() {
    Workflows replaying = WorkflowKit.replayingEveryStep().workflows();
    replaying.handle(
        PLAIN,
        (none, steps) -> {
          Step.Resumable<String> saving =
              checkpoint -> {
                checkpoint.save(1);
                effects.add("b");
                return "b";
              };
          return String.join(
              "",
              steps.all(
                  List.of(
                      steps.start(Step.of("a", String.class, () -> "a")),
                      steps.start(Step.resumable("b", String.class, saving)),
                      steps.start(Step.of("c", String.class, () -> "c")))));
        });
    assertEquals("abc", replaying.start(PLAIN.task(null)).result());
    assertEffects("b");
  }

  @Test
  void aCancelledHandlerWithoutStepsDoesNotRunAgainToCleanUp() {
    workflows.handle(
        PLAIN.timeout(HOUR),
        (none, steps) -> {
          effects.add("charge");
          kit.cancel("t");
          throw new IOException("interrupted");
        });
    start();
    kit.runUntilIdle();
    assertEffects("charge");
  }

  @Test
  void aCancelIsSticky() {
    workflows.handle(
        PLAIN,
        (none, steps) -> {
          try {
            steps.signal(PAID);
          } catch (Cancelled e) {
            steps.uncancellable(() -> effect(steps, "release"));
          }
          return effect(steps, "ship");
        });
    TaskHandle<String> task = start();
    task.view();
    task.cancel();
    assertEquals(
        TasksException.Code.NOT_COMPLETED, assertThrows(TasksException.class, task::result).code());
    kit.runUntilIdle();
    assertEffects("release");
  }

  @Test
  void aParentGetsNoExceptionThatIsTooLargeOrOfAnEarlierRun() {
    Kind<String, Void> child = Kind.of("child", String.class, Void.class).retries(1).timeout(HOUR);
    workflows.handle(
        child,
        (how, steps) -> {
          for (int i = 0; i < 3 && how.equals("late") && steps.attempt() > 1; i++) {
            kit.runFor(HOUR);
          }
          throw new IOException(how.equals("large") ? "x".repeat(8 * 1024) : how);
        });
    workflows.handle(
        PLAIN,
        (none, steps) ->
            Stream.of("small", "large", "late")
                .map(it -> failureOf(() -> steps.run(child.task(it))))
                .collect(Collectors.joining(" ")));
    assertEquals("IOException TasksException TasksException", start().result());
  }

  private static String failureOf(Callable<?> call) {
    try {
      return "returned " + call.call();
    } catch (Exception e) {
      return e.getClass().getSimpleName();
    }
  }

  @Test
  void checkpointsHaveABoundThatEndedStepsDoNotUse() {
    String large = "x".repeat(32 * 1024 - 100);
    workflows.handle(
        PLAIN,
        (none, steps) -> {
          for (String value : List.of(large, large, large + "x".repeat(100))) {
            steps.step(
                Step.resumable(
                    "load",
                    Boolean.class,
                    checkpoint -> {
                      checkpoint.save(value);
                      return effects.add("saved");
                    }));
          }
          return "";
        });
    start();
    assertContains("step 'load.3', the checkpoints have", error("t"));
    assertEffects("saved", "saved");
  }

  @Test
  void releasedHandlersKeepTheirRules() {
    deploy(steps -> effect(steps, "a") + effect(steps, "a"));
    kit.submit(ORDER);
    assertContains("twice", error("t"));
    deploy(steps -> steps.start(failing("b", 1)).get());
    assertThrows(TasksException.class, () -> run(ORDER.id("once")));
    assertEffects("a", "b");
  }
}
