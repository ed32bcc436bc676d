package dev.mesh.task.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Undo;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The endings of exact runs whose steps work on real threads. */
class SettlingTest extends ThreadedRunFixture {
  private Undo<String> refund(Steps steps) {
    return was -> steps.step("refund", () -> did("refund " + was.result().orElse("nothing")));
  }

  @Test
  void aCancelInterruptsTheStepOnTheHandlersThread() throws Exception {
    Future<RunOutput> end = start((it, steps) -> steps.step(slow("pay").undo(refund(steps))));
    begun.acquire();
    cancel();

    assertTrue(entriesOf(end.get().requests()).contains("note:settled"));
    assertEquals(List.of("refund nothing"), effects);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theResultOfAnInterruptedStepCounts(boolean hasTimeout) throws Exception {
    Step<String> pay =
        Step.of(
            "pay",
            String.class,
            () -> {
              try {
                return slow("pay").work().call();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return did("late");
              }
            });
    Future<RunOutput> end =
        start((it, steps) -> {
          steps.start((hasTimeout ? pay.timeout(Duration.ofHours(1)) : pay).undo(refund(steps)));
          return steps.step(slow("ship"));
        });
    begun.acquire(2);
    cancel();
    end.get();

    assertEquals(List.of("late", "refund late"), effects);
  }

  @Test
  void aCancelSparesUncancellableStepsAndThoseThatStartAtMostOnce() throws Exception {
    Step<String> ship =
        Step.of(
            "ship",
            String.class,
            () -> {
              try {
                return slow("ship").work().call();
              } finally {
                answers.release(2);
              }
            });
    Future<RunOutput> end =
        start((it, steps) -> {
          steps.uncancellable(() -> steps.start(slow("audit")));
          steps.start(slow("pay").atMostOnce());
          return steps.step(ship);
        });
    begun.acquire(3);
    cancel();
    end.get();

    assertEquals(List.of("audit", "pay"), effects.stream().sorted().toList());
  }

  @Test
  void noStepBeginsIfTheAnswerToItsAnnouncementHasTheCancel() throws Exception {
    duringReport = this::cancel;
    answers.release();
    RunOutput end = start((it, steps) -> steps.step(slow("pay").atMostOnce())).get();

    assertEquals(
        List.of("unseen:pay:2", "cancelled:", "note:try", "note:settled"),
        entriesOf(end.requests()));
    assertEquals(List.of(), effects);
  }

  private boolean hasWarned(RunOutput end) {
    return entriesOf(end.requests()).contains("note:warnings")
        || reports.stream().anyMatch(it -> it.contains("note:warnings"));
  }

  @Test
  void aStepWithAnUndoFinishesInItsGrace() throws Exception {
    Future<RunOutput> end =
        start(
            Duration.ofHours(1),
            (it, steps) -> steps.step(slow("pay").undo(refund(steps))) + steps.step(slow("ship")));
    begun.acquire();
    cancel();
    answers.release();

    assertFalse(hasWarned(end.get()));
    assertEquals(List.of("pay", "refund pay"), effects);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStepIsInterruptedWithAWarningAfterItsGrace(boolean isParallel) throws Exception {
    Future<RunOutput> end =
        start(
            Duration.ofMillis(1),
            (it, steps) -> {
              if (isParallel) {
                steps.start(slow("ship"));
              }
              return steps.step(slow("pay").undo(refund(steps)));
            });
    begun.acquire(isParallel ? 2 : 1);
    cancel();

    assertTrue(hasWarned(end.get()));
    assertEquals(List.of("refund nothing"), effects);
  }

  @Test
  void theHandlersOwnCancelGivesNoGrace() throws Exception {
    Future<RunOutput> end =
        start(
            Duration.ofHours(1),
            (it, steps) -> {
              var pay = steps.start(slow("pay").undo(refund(steps)));
              steps.step("watch", () -> begun.acquire());
              pay.cancel();
              return "";
            });

    assertFalse(hasWarned(end.get()));
    assertEquals(List.of("refund nothing"), effects);
  }

  /** Returns a step that outlasts its time-out until it gets an answer. */
  private Step<String> deaf() {
    Semaphore working = new Semaphore(0);
    afterExecute = working::acquireUninterruptibly;
    return Step.of(
            "pay",
            String.class,
            () -> {
              working.release();
              answers.acquireUninterruptibly();
              return did("pay");
            })
        .timeout(Duration.ofMillis(1));
  }

  @Test
  void anUndoWaitsForATryThatHasTimedOut() throws Exception {
    Future<RunOutput> end =
        start((it, steps) -> {
          try {
            return steps.step(deaf().finalFailure().undo(refund(steps)));
          } finally {
            begun.release();
          }
        });
    begun.acquire();
    awaitTimedWait();
    answers.release();
    end.get();

    assertEquals(List.of("pay", "refund nothing"), effects);
  }

  @Test
  void aTryThatOutlivesItsRunGetsATimer() throws Exception {
    RunOutput end = start((it, steps) -> steps.step(deaf().undo(refund(steps)))).get();

    assertTrue(entriesOf(end.requests()).contains("start:lost:pay:1"), end.toString());
  }

  @Test
  void aTryThatEndsWithinItsGraceGetsNoTimer() throws Exception {
    grace = Duration.ofHours(1);
    Future<RunOutput> ending = start((it, steps) -> steps.step(deaf().undo(refund(steps))));
    retried.acquire();
    awaitTimedWait();
    answers.release();
    RunOutput end = ending.get();

    assertFalse(entriesOf(end.requests()).contains("start:lost:pay:1"), end.toString());
  }

  @Test
  void aStoppingWorkerStoresTheWorkingStepAndBeginsNoOther() throws Exception {
    Future<RunOutput> end =
        start((it, steps) -> steps.step(slow("pay")) + steps.step(slow("ship")));
    begun.acquire();
    run.handOver();
    answers.release(2);

    assertEquals(Outcome.STEP, end.get().outcome());
    assertEquals(List.of(List.of("mesh.exact", "pay", "note:")), reports);
    assertEquals(List.of("pay"), effects);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void threeStepsWithoutUndosTakeThreeReports(boolean fails) throws Exception {
    start(
            (it, steps) -> {
              for (int i = 0; i < 3; i++) {
                steps.withId(i).step("mail", () -> did("mail"));
              }
              if (fails) {
                throw new PermanentFailure("sold out");
              }
              return "sent";
            })
        .get();

    assertEquals(2, reports.size(), "the reports before the last one: " + reports);
  }

  @Test
  void aLoserWithoutAnUndoCostsNoReport() throws Exception {
    Step<String> quick =
        Step.of(
            "quick",
            String.class,
            () -> {
              begun.acquire();
              return "won";
            });
    RunOutput end =
        start(
                (it, steps) -> {
                  steps.step("a", () -> did("a"));
                  steps.uncancellable(() -> steps.step("b", () -> did("b")));
                  return steps
                      .first("race", List.of(steps.start(slow("loser")), steps.start(quick)))
                      .get();
                })
            .get();

    assertEquals(
        List.of(List.of("mesh.exact", "a", "note:"), List.of("b", "note:")), reports.subList(0, 2));
    assertTrue(entriesOf(end.requests()).contains("first:race"), "the settling has sent a report");
    assertFalse(entriesOf(end.requests()).contains("unwind:"));
  }
}
