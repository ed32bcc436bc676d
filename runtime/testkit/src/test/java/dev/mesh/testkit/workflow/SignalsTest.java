package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Pending;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Signals with time-outs and queues, and workflows that start afresh. */
class SignalsTest extends KitFixture {
  private static String within(Duration timeout, DurableSteps steps) {
    return steps.signal("answer", timeout).map(KitFixture::text).orElse("none");
  }

  private void queue(String... values) {
    for (String value : values) {
      kit.queueSignal("t", "add", "id-" + value, bytes(value));
    }
  }

  private String state() {
    return kit.view("t").state().orElseThrow().asUtf8();
  }

  @Test
  void aSignalInTimeEndsTheWaitAtOnce() {
    Instant start = kit.now();
    deploy(steps -> within(DAY, steps));
    begin();
    kit.runFor(HOUR);
    kit.signal("t", "answer", bytes("yes"));
    assertEquals("yes", result("t"));
    assertEquals(HOUR, since(start));
  }

  @Test
  void aLateSignalDoesNotUndoTheTimeoutAndIsLeftForTheNextCall() {
    deploy(steps -> within(HOUR, steps) + " " + within(DAY, steps));
    begin();
    kit.runFor(HOUR.multipliedBy(2));
    kit.signal("t", "answer", bytes("late"));
    assertEquals("none late", result("t"));
  }

  @Test
  void aSignalThatComesAsTheRunFailsGivesNoStepAnotherTry() {
    deploy(steps -> {
      steps.start(failing("charge", 1));
      String answer = within(HOUR, steps);
      if (answer.equals("none")) {
        kit.signal("t", "answer", bytes("yes"));
      }
      return answer;
    });
    kit.submit(ORDER.retries(0));
    assertContains("charge is down", error("t"));
    assertEffects("charge");
  }

  @Test
  void theNameOfASignalDoesNotChangeTheIdsOfChildren() {
    handle("child", TaskContext::id);
    deploy(
        steps -> steps.signal("run", HOUR).isPresent() + " " + text(steps.run(Task.of("child"))));
    assertEquals("false t:1", run(ORDER));
  }

  @Test
  void aPlainSignalKeepsItsFirstValue() {
    deploy(steps -> within(DAY, steps));
    kit.submit(ORDER);
    kit.signal("t", "answer", bytes("yes"));
    assertThrows(TasksException.class, () -> kit.signal("t", "answer", bytes("no")));
    assertEquals("yes", result("t"));
  }

  @Test
  void queuedSignalsComeInOrderAndEachOnce() {
    deploy(
        steps -> text(steps.signal("add")) + text(steps.signal("add")) + text(steps.signal("add")));
    begin();
    queue("a", "b", "a");
    kit.runUntilIdle();
    queue("b", "c");
    assertEquals("abc", result("t"));
  }

  @Test
  void aSignalThatLosesARaceIsNotTaken() {
    deploy(steps -> {
      Pending<byte[]> first =
          steps.first("race", List.of(steps.nextSignal("add"), steps.nextSignal("stop")));
      return text(first.get()) + text(steps.signal("add"));
    });
    kit.submit(ORDER);
    kit.signal("t", "stop", bytes("stop"));
    queue("a");
    assertEquals("stopa", result("t"));
  }

  @Test
  void theStateCanBeReadWhileTheWorkflowRuns() {
    deploy(steps -> {
      steps.publish("paying");
      steps.step(
          "pay",
          () -> {
            effects.add(state());
          });
      steps.publish("waiting");
      steps.sleep(DAY);
      steps.publish("done");
      return "";
    });
    begin();
    assertEffects("\"paying\"");
    assertEquals("\"waiting\"", state());
    kit.runUntilIdle();
    assertEquals("\"done\"", state());
  }

  @Test
  void aFreshStartKeepsTheStateAndTheSignalsThatWereNotTaken() {
    kit.handle(
        "order",
        Integer.class,
        in -> {
          int sum = in.payload() + in.task().nextSignal("add").as(Integer.class).get();
          effect(in.task(), "book");
          in.task().publish(sum);
          return sum < 10 ? in.task().continueAsNew(sum) : CompletableFuture.completedStage(sum);
        });
    kit.submit(ORDER.payload("0"));
    queue("1", "2", "3");
    kit.runUntilIdle();
    assertEquals("6", state());
    queue("2", "4");
    assertEquals("10", result("t"));
    assertEffects("book", "book", "book", "book");
  }

  @Test
  void eachFreshStartHasChildrenOfItsOwn() {
    handle("bill", steps -> effect(steps, "bill-" + text(steps.payload())));
    kit.handle(
        "order",
        Integer.class,
        in -> {
          in.task().start("bill", Task.of("bill", in.payload())).get();
          in.task().sleep(Duration.ofDays(30));
          return in.task().continueAsNew(in.payload() + 1);
        });
    kit.submit(ORDER.payload("1"));
    kit.runFor(Duration.ofDays(80));
    assertEffects("bill-1", "bill-2", "bill-3");
  }

  @Test
  void aSkippedSignalStaysSkippedForCodeThatCouldReadIt() {
    deploy(steps -> steps.nextSignal("n").as(Integer.class).getOrSkip() + text(steps.signal("go")));
    begin();
    kit.signal("t", "n", bytes("\"seven\""));
    kit.runUntilIdle();
    deploy(steps ->
        steps.nextSignal("n").as(String.class).getOrSkip().orElse("skipped")
            + text(steps.signal("go")));
    kit.signal("t", "go", bytes("!"));
    assertEquals("skipped!", result("t"));
  }

  @Test
  void anUnreadableSignalStartsNoCompensation() {
    deploy(steps -> {
      effect(steps, "charge");
      try {
        return steps.nextSignal("n").as(Integer.class).get();
      } catch (Exception e) {
        steps.uncancellable(() -> effect(steps, "refund"));
        throw e;
      }
    });
    begin();
    kit.signal("t", "n", bytes("\"seven\""));
    assertContains("cannot use 'signal:n'", error("t"));
    assertEffects("charge");
  }
}
