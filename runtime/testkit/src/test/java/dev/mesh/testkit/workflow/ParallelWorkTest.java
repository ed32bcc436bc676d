package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Pending;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Steps and children in parallel, their types and sizes, and what cannot work. */
class ParallelWorkTest extends KitFixture {
  record Item(String name, int count) {}

  private static final TypeReference<List<Item>> ITEMS = new TypeReference<>() {};

  /** Returns a child that sleeps so many hours, and returns that number. */
  private Task nap(int hours) {
    kit.handle(
        "nap",
        Integer.class,
        in -> {
          in.task().sleep(Duration.ofHours(in.payload()));
          return CompletableFuture.completedStage(in.payload());
        });
    return Task.of("nap", hours);
  }

  @Test
  void allReturnsTheResultsInTheOrderOfTheList() {
    Instant start = kit.now();
    deploy(steps ->
        steps.all(
            List.of(
                steps.start("slow", nap(3)).as(Integer.class),
                steps.start(failing("step", 0)),
                steps.start("fast", nap(2)).as(Integer.class))));
    assertEquals("[3, step, 2]", run(ORDER));
    assertEquals(Duration.ofHours(3), since(start));
    assertEquals("2", result("t:fast"));
  }

  @Test
  void allWaitsForTheOthersBeforeItThrowsTheFirstFailure() {
    deploy(steps -> {
      try {
        return steps.all(
            List.of(
                steps.start("nap", nap(1)),
                steps.start(failing("a", 1)),
                steps.start(failing("b", 1))));
      } catch (IOException e) {
        return kit.view("t:nap").status() + " " + e.getMessage() + " " + effect(steps, "undo");
      }
    });
    assertEquals("COMPLETED a is down undo", run(ORDER));
    assertEffects("a", "b", "undo");
  }

  @Test
  void aRetryOfTheTaskRunsOnlyTheFailedSteps() {
    deploy(steps -> steps.all(List.of(steps.start(failing("a", 1)), steps.start(failing("b", 0)))));
    assertEquals("[a, b]", run(ORDER.retries(1)));
    assertEffects("a", "b", "a");
  }

  @Test
  void firstGoesByTimeAlsoWhenBothHaveEnded() {
    deploy(steps -> {
      List<Pending<byte[]>> both =
          List.of(steps.start("slow", nap(3)), steps.start("fast", nap(2)));
      steps.sleep(DAY);
      Pending<byte[]> first = steps.first("race", both);
      steps.sleep(DAY);
      return text(first.get());
    });
    assertEquals("2", run(ORDER));
  }

  @Test
  void aStepThatLosesAgainstATimerKeepsItsRetries() {
    deploy(steps -> {
      Pending<String> call = steps.start(failing("call", 3).retries(99).backoff(HOUR, HOUR));
      boolean isInTime =
          steps
              .first("race", List.of(call, steps.timer("late", Duration.ofMinutes(90))))
              .equals(call);
      steps.sleep(DAY);
      return isInTime;
    });
    assertEquals("false", run(ORDER));
    assertEffects("call", "call", "call", "call");
  }

  @Test
  void aTaskDoesNotCompleteBeforeAStepThatItHasStarted() {
    deploy(steps -> steps.start(failing("audit", 1).retries(1)) != null);
    run(ORDER);
    assertEffects("audit", "audit");
  }

  @Test
  void aFailureThatWinsASecondRaceCountsInEveryRun() {
    deploy(steps -> {
      Pending<String> audit = steps.start(failing("audit", 1));
      steps.first("one", List.of(audit, steps.nextSignal("skip")));
      steps.first("two", List.of(audit, steps.nextSignal("skip")));
      steps.sleep(DAY);
      return "done";
    });
    kit.submit(ORDER);
    kit.signal("t", "skip", bytes(""));
    assertEquals("audit is down", error("t"));
  }

  @Test
  void genericTypesSurviveAReplay() {
    List<Item> items = List.of(new Item("tea", 2));
    kit.handle("echo", ITEMS, in -> CompletableFuture.completedStage(in.payload()));
    kit.handle(
        "order",
        ITEMS,
        in -> {
          List<Item> picked = in.task().step("pick", ITEMS, in::payload);
          List<Item> echoed = in.task().start("echo", Task.of("echo", picked)).as(ITEMS).get();
          return CompletableFuture.completedStage(List.of(picked.get(0), echoed.get(0)));
        });
    assertEquals(List.of(items.get(0), items.get(0)), kit.run(Task.of("order", items)).as(ITEMS));
  }

  @Test
  void aTaskGetsTheOutcomesOfItsPredecessors() {
    handle(
        "broken",
        steps -> {
          throw new PermanentFailure("broken");
        });
    kit.submit(nap(5).id("a"));
    kit.submit(Task.of("broken").id("b"));
    deploy(steps -> {
      TasksException failure = assertThrows(TasksException.class, steps.resultOf("b")::get);
      steps.sleep(DAY);
      return steps.resultOf("a").as(Integer.class).get() + ", " + failure.getMessage();
    });
    assertEquals("5, task 'b' did not complete", run(ORDER.afterAny("a", "b")));
    assertContains("name it in 'after'", error(kit.submit(ORDER.id("alone"))));
  }

  // ---- sizes

  @Test
  void aHistoryMayBeLargerThanOnePage() {
    deploy(steps -> {
      int bytes = 0;
      for (int i = 0; i < 8; i++) {
        bytes += steps.step("part-" + i, () -> new byte[effects.add("part") ? 200_000 : 0]).length;
        steps.sleep(HOUR);
      }
      return bytes;
    });
    assertEquals("1600000", run(ORDER));
    assertEquals(8, effects.size());
  }

  @Test
  void aParentWaitsForTenThousandChildren() {
    kit.handle("echo", task -> CompletableFuture.completedStage(task.payload()));
    deploy(steps -> {
      List<Pending<Integer>> children = new ArrayList<>();
      for (int i = 1; i <= 10_000; i++) {
        children.add(steps.start("part-" + i, Task.of("echo", i)).as(Integer.class));
      }
      return steps.all(children).stream().mapToInt(it -> it).sum();
    });
    assertEquals("50005000", run(ORDER));
    assertEquals(2, kit.view("t").attempt());
  }

  // ---- what cannot work

  @Test
  void aStepInsideAStepFailsTheTaskAtOnce() {
    deploy(steps -> steps.step("outer", String.class, () -> effect(steps, "inner")));
    assertContains("or inside a step", error(kit.submit(ORDER.retries(3))));
    assertEquals(1, kit.view("t").attempt());
  }

  @Test
  void stepsThatOverlapOnTheHandlersOwnThreadsFailTheTask() {
    deploy(steps -> {
      FutureTask<String> other = new FutureTask<>(() -> effect(steps, "other"));
      steps.step(
          "one",
          () -> {
            Thread thread = new Thread(other);
            thread.start();
            thread.join();
          });
      return "done";
    });
    assertContains("on two threads at once", error(kit.submit(ORDER)));
    assertEffects();
  }

  @Test
  void aNameMayBeUsedOnlyOnce() {
    deploy(steps -> effect(steps, "pay") + effect(steps, "pay"));
    assertContains("uses the step 'pay' twice", error(kit.submit(ORDER)));
  }

  @Test
  void aPendingBelongsToItsRun() {
    List<Pending<Void>> timers = new ArrayList<>();
    deploy(steps -> {
      timers.add(steps.timer("late", DAY));
      return steps.all(timers);
    });
    assertContains("a Pending that this run has not made", error(kit.submit(ORDER)));
  }

  @Test
  void aHandlerLearnsTheIdOfAChildThatHasGotASuffix() {
    handle("pay", steps -> steps.id());
    run(Task.of("pay").id("t:pay"));
    deploy(steps -> {
      Pending<byte[]> child = steps.start("pay", Task.of("pay"));
      return steps.childId("pay") + " " + text(child.get());
    });
    List<String> ids = List.of(run(ORDER).split(" "));
    assertContains("t:pay.", ids.get(0));
    assertEquals(ids.get(1), ids.get(0));
  }

  @Test
  void aStepFailsWithTheStageThatItReturns() {
    deploy(steps -> {
      try {
        steps.step("send", () -> CompletableFuture.failedStage(new IOException("no route")));
        return "sent";
      } catch (IOException e) {
        return e.getMessage();
      }
    });
    assertEquals("no route", run(ORDER));
  }
}
