package dev.mesh.testkit.workflow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.WrongVersion;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaitForFixTest {
  private static final Kind<Void, String> ORDER = Kind.workflow("order", Void.class, String.class);
  private static final Kind<Void, String> PLAIN =
      Kind.of("order", Void.class, String.class).exact();
  private static final Kind<Void, String> PACK = Kind.of("pack", Void.class, String.class).exact();
  private static final Signal<String> GO = Signal.of("go", String.class);

  private final KitLedger ledger = WorkflowKit.newLedger();
  private final WorkflowKit kit = new WorkflowKit(ledger, false, 1_000_000).checks(true);
  private final Workflows workflows = kit.workflows();
  private final List<String> bank = new ArrayList<>();
  private boolean isBad = true;
  private int tries;

  private String typo() {
    if (isBad) {
      throw new IllegalStateException("typo");
    }
    return "done";
  }

  /** A value that JSON cannot hold. */
  static final class Circle {
    public final Circle self = this;
  }

  private String error() {
    if (isBad) {
      throw new NoSuchMethodError("typo");
    }
    return "done";
  }

  private Step<String> invalidTask() {
    return Step.of(
        "ship",
        String.class,
        () -> {
          tries++;
          return Task.of(isBad ? "no kind" : "done").kind();
        });
  }

  private Step<String> ship() {
    return Step.of(
        "ship",
        String.class,
        () -> {
          tries++;
          return typo();
        });
  }

  private void deploy(Kind<Void, String> kind, Handler<Void, String> rest) {
    workflows.handle(
        kind,
        (none, steps) -> {
          steps.step(
              Step.of("charge", () -> bank.add("charge"))
                  .undo(was -> steps.step("refund", () -> bank.add("refund"))));
          return rest.run(null, steps);
        });
  }

  private TaskHandle<String> start(Handler<Void, String> rest) {
    deploy(ORDER, rest);
    return workflows.start(ORDER.task(null).id("o"));
  }

  /** Lets more tries fail than any count allows, and returns the kit's last error. */
  private AssertionError assertWaits(TaskHandle<String> order) {
    List<Integer> sizes = new ArrayList<>();
    for (int i = 0; i < 14; i++) {
      assertThrows(AssertionError.class, order::result);
      sizes.add(ledger.state().openTask("o").orElseThrow().history().entries().size());
    }
    AssertionError last = assertThrows(AssertionError.class, order::result);
    assertTrue(last.getMessage().contains("' waits for a fix: "), last::getMessage);
    assertEquals(sizes.get(1), sizes.get(13));
    assertEquals(List.of("charge"), bank);
    return last;
  }

  private void assertGoesOn(TaskHandle<String> order) {
    isBad = false;
    Instant fixed = kit.now();
    assertEquals("done", order.result());
    assertTrue(kit.now().isBefore(fixed.plusSeconds(40)));
    assertEquals(List.of("charge"), bank);
    assertEquals(0, ledger.state().defects().counts().size());
  }

  private void assertUndone(TaskHandle<String> order) {
    assertThrows(TasksException.class, order::result);
    assertEquals(List.of("charge", "refund"), bank);
  }

  @Test
  void aTypoWaitsAndTakesSignals() {
    TaskHandle<String> order = start((none, steps) -> typo() + steps.signal(GO));

    assertInstanceOf(IllegalStateException.class, assertWaits(order).getCause());
    assertEquals("fix", kit.view("o").whyCode().orElseThrow());
    order.signal(GO, "");
    ledger.changeLeader();
    assertGoesOn(order);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "outage",
        "parallel",
        "pause",
        "name",
        "argument",
        "checkpoint",
        "version",
        "error",
        "argumentInStep",
        "unwritable"
      })
  void aDefectWaits(String defect) {
    TaskHandle<String> order =
        start((none, steps) ->
            switch (defect) {
              case "outage" ->
                  steps.step("ship", String.class, () -> steps.tryNumber() > 0 ? typo() : "");
              case "parallel" ->
                  steps
                      .all(List.of(steps.withId(1).start(ship()), steps.withId(2).start(ship())))
                      .get(0);
              case "pause" -> {
                try {
                  yield steps.step(ship());
                } finally {
                  steps.sleep(Duration.ofSeconds(1));
                }
              }
              case "name" -> steps.step(isBad ? "charge" : "mail", String.class, () -> "done");
              case "argument" -> Task.of(isBad ? "no kind" : "done").kind();
              case "argumentInStep" -> steps.step(invalidTask());
              case "error" -> steps.step(Step.of("ship", String.class, this::error).retries(2));
              case "unwritable" ->
                  steps.step(
                      Step.resumable(
                              "load",
                              String.class,
                              saved -> {
                                saved.save(isBad ? new Circle() : 1);
                                return "done";
                              })
                          .retries(1));
              case "checkpoint" ->
                  steps.step(
                      Step.resumable(
                          "load",
                          String.class,
                          saved -> {
                            saved.save("x".repeat(isBad ? 40_000 : 1));
                            return "done";
                          }));
              default -> {
                if (isBad) {
                  throw new WrongVersion("too old");
                }
                yield "done";
              }
            });

    assertWaits(order);
    assertGoesOn(order);
  }

  @ParameterizedTest
  @ValueSource(strings = {"permanent", "wrapped", "final", "notRetried", "unwound"})
  void aDecisionUndoes(String decision) {
    assertUndone(
        start((none, steps) -> {
          try {
            return steps.step(
                switch (decision) {
                  case "final" -> ship().finalFailure();
                  case "notRetried", "wrapped" -> ship().doNotRetry(IllegalStateException.class);
                  default -> ship();
                });
          } catch (IllegalStateException e) {
            if (decision.equals("unwound")) {
              steps.unwind();
            }
            throw switch (decision) {
              case "permanent" -> new PermanentFailure("no carrier");
              case "wrapped" -> new RuntimeException(e);
              default -> e;
            };
          }
        }));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theNamedRetriesOfAStepAreAllItsTries(boolean isTypo) {
    assertUndone(start((none, steps) -> steps.step((isTypo ? ship() : invalidTask()).retries(2))));
    assertEquals(3, tries);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void namedRetriesEndATask(boolean areOfKind) {
    deploy(areOfKind ? ORDER.retries(10) : ORDER, (none, steps) -> typo());

    assertUndone(workflows.start(areOfKind ? ORDER.task(null) : ORDER.task(null).retries(1)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "keyed", "id", "shielded", "job"})
  void aChildInheritsTheChoice(String sort) {
    if (sort.equals("job")) {
      workflows.handleJob(Kind.job("pack", Void.class, String.class), (none, job) -> typo());
    } else {
      workflows.handle(PACK, (none, steps) -> typo());
    }
    TaskHandle<String> order =
        start((none, steps) ->
            switch (sort) {
              case "keyed" -> steps.run(PACK.task(null).key("k"));
              case "id" -> steps.run(PACK.task(null).id("own"));
              case "shielded" -> {
                List<String> results = new ArrayList<>();
                steps.uncancellable(() -> results.add(steps.run(PACK.task(null))));
                yield results.get(0);
              }
              default -> steps.run(PACK.task(null));
            });

    assertWaits(order);
    assertGoesOn(order);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aChildThatNamesRetriesFailsItsParent(boolean areOfKind) {
    workflows.handle(areOfKind ? PACK.retries(10) : PACK, (none, steps) -> typo());

    assertUndone(
        start(
            (none, steps) -> steps.run(areOfKind ? PACK.task(null) : PACK.task(null).retries(0))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"untyped", "lenient", "kindRetries", "ownRetries"})
  void aRefusalInAnyChildWaits(String sort) {
    Kind<Void, String> kind =
        switch (sort) {
          case "lenient" -> Kind.of("pack", Void.class, String.class);
          case "kindRetries" -> PACK.retries(3);
          default -> PACK;
        };
    Callable<String> work = () -> Task.of(isBad ? "no kind" : "done").kind();
    if (sort.equals("untyped")) {
      kit.handle("pack", task -> CompletableFuture.completedStage(work.call().getBytes(UTF_8)));
    } else {
      workflows.handle(kind, (none, steps) -> work.call());
    }
    TaskHandle<String> order =
        start((none, steps) ->
            steps.run(sort.equals("ownRetries") ? kind.task(null).retries(1) : kind.task(null)));

    assertWaits(order);
    assertGoesOn(order);
  }

  @ParameterizedTest
  @ValueSource(strings = {"again", "takenId", "predecessor", "ownKey", "counted"})
  void aChildThatTheMeshRefusesIsNoDecision(String sort) {
    workflows.handle(PACK, (none, steps) -> "done");
    workflows.start(PACK.task(null).id("taken")).result();
    TypedTask<String> wrong =
        switch (sort) {
          case "again" -> PACK.task(null).id("own").again();
          case "takenId", "counted" -> PACK.task(null).id("taken");
          case "predecessor" -> PACK.task(null).with(it -> it.after("nobody"));
          default -> PACK.task(null).key("k");
        };
    deploy(sort.equals("counted") ? ORDER.retries(1) : ORDER, (none, steps) -> steps.run(wrong));
    TaskHandle<String> order = workflows.start(ORDER.task(null).id("o").key("k"));

    for (int i = 0; i < 3; i++) {
      String error = assertThrows(AssertionError.class, order::result).getMessage();
      assertTrue(error.contains("run the task again from that call, or cancel it"), error);
    }
    assertEquals(List.of("charge"), bank);
    order.cancel();
    assertUndone(order);
  }

  @Test
  void aRefusedGrandchildOfAnyKindIsNoDecision() {
    Kind<Void, String> lenient = Kind.of("pack", Void.class, String.class);
    workflows.handle(
        lenient, (none, steps) -> steps.run(lenient.task(null).with(it -> it.after("nobody"))));

    assertWaits(start((none, steps) -> steps.run(lenient.task(null))));
  }

  @Test
  void aFailedDetachedChildCanBeRetried() {
    workflows.handle(PACK, (none, steps) -> typo());
    TaskHandle<String> order =
        start((none, steps) -> steps.startDetached("p", PACK.task(null)).get());

    assertTrue(assertWaits(order).getMessage().endsWith("retry that task, or cancel this one"));
    kit.retry("o:p");
    assertGoesOn(order);
  }

  @Test
  void aCancelWaitsUntilItCanReplayPastTheTypo() {
    TaskHandle<String> order = start((none, steps) -> typo() + steps.signal(GO));
    assertWaits(order);
    order.cancel();

    assertWaits(order);
    isBad = false;
    assertUndone(order);
  }

  @Test
  void aTypoAfterTheCancelDoesNotSkipTheCleanup() {
    TaskHandle<String> order =
        start((none, steps) -> {
          try {
            return steps.signal(GO);
          } catch (Cancelled e) {
            typo();
            steps.uncancellable(() -> steps.step("release", () -> bank.add("release")));
            throw e;
          }
        });
    kit.runUntilIdle();
    order.cancel();

    String error = assertWaits(order).getMessage();
    assertTrue(error.contains("or make it the cause"), error);
    isBad = false;
    assertThrows(TasksException.class, order::result);
    assertEquals(List.of("charge", "release", "refund"), bank);
  }

  @ParameterizedTest
  @ValueSource(strings = {"step", "typo", "refusal", "cancel"})
  void aRollbackRemovesANewStepThatHasOnlyFailed(String sort) {
    TaskHandle<String> order =
        start((none, steps) ->
            !steps.version("v2")
                ? "old"
                : switch (sort) {
                  case "typo" -> typo();
                  case "refusal" -> Task.of("no kind").kind();
                  default -> steps.step(ship());
                });
    assertWaits(order);
    deploy(ORDER, (none, steps) -> steps.step("mail", String.class, () -> "done"));
    if (!sort.equals("refusal")) { // the first try meets the entries of the bad code
      assertThrows(AssertionError.class, order::result);
    }
    if (sort.equals("cancel")) {
      order.cancel();
      assertUndone(order);
    } else {
      assertEquals("done", order.result());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"catch", "undo", "step of undo"})
  void aRollbackPassesOverTheCancelAtANewStep(String placeOfTypo) {
    workflows.handle(ORDER, (none, steps) -> chargeWithTypoIn(placeOfTypo, steps));
    TaskHandle<String> order = workflows.start(ORDER.task(null).id("o"));
    assertWaits(order);
    order.cancel();
    for (int i = 0; i < 3; i++) {
      assertThrows(AssertionError.class, order::result);
    }

    deploy(ORDER, (none, steps) -> steps.step("mail", String.class, () -> "done"));
    assertThrows(AssertionError.class, order::result); // meets the entries of the bad code
    assertUndone(order);
  }

  private String chargeWithTypoIn(String place, Steps steps) throws Exception {
    steps.step(
        Step.of("charge", () -> bank.add("charge"))
            .undo(was -> {
              if (place.equals("undo")) {
                typo();
              }
              steps.step("ask", String.class, this::typo);
            }));
    try {
      return steps.version("v2") ? steps.step(ship()) : "old";
    } catch (Cancelled e) {
      if (place.equals("catch")) {
        typo();
      }
      throw e;
    }
  }

  @Test
  void aWrongVersionKeepsTheVersionOfAWait() {
    Handler<Void, String> rest = (none, steps) -> steps.version("v2") ? steps.signal(GO) : "old";
    TaskHandle<String> order = start(rest);
    kit.runUntilIdle();
    deploy(ORDER, (none, steps) -> "old");
    order.signal(GO, "done");

    assertWaits(order);
    deploy(ORDER, rest);
    assertGoesOn(order);
  }

  @Test
  void aStoredRefusalIsNoDecision() {
    TaskHandle<String> order =
        start((none, steps) -> {
          try {
            return "sent " + steps.signalTask("tell", "no id", GO, "");
          } finally {
            steps.step("unlock", () -> {});
          }
        });

    assertWaits(order);
    order.cancel();
    assertUndone(order);
  }

  @Test
  void aCancelEndsATaskThatReplaysItsFailure() {
    TaskHandle<String> order =
        start((none, steps) -> {
          try {
            return steps.step(ship());
          } finally {
            steps.step("unlock", () -> {});
          }
        });

    assertTrue(assertWaits(order).getMessage().contains("each try replays this failure of 'ship'"));
    order.cancel();
    assertUndone(order);
  }

  @Test
  void aTypoInAnUndoWaits() {
    TaskHandle<String> order =
        start((none, steps) -> {
          steps.step(Step.of("stock", () -> {}).undo(was -> steps.step(ship())));
          throw new PermanentFailure("sold out");
        });

    assertWaits(order);
    isBad = false;
    assertUndone(order);
  }

  @Test
  void anOpenTaskGetsTheChoiceAndKeepsIt() {
    Handler<Void, String> rest = (none, steps) -> steps.signal(GO) + typo();
    deploy(PLAIN, rest);
    TaskHandle<String> order = workflows.start(PLAIN.task(null).id("o"));
    kit.runUntilIdle();
    deploy(ORDER, rest);
    order.signal(GO, "");

    assertWaits(order);
    deploy(PLAIN, rest);
    assertWaits(order);
    assertGoesOn(order);
  }
}
