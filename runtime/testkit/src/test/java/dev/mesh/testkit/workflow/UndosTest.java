package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sagas of exact kinds, each on a plain kit and on one that replays before every step. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class UndosTest extends SagaFixture {
  UndosTest(boolean replays) {
    super(replays);
  }

  @Test
  void theClockInACatchSkipsNoCompensation() {
    start(
        EXACT,
        (it, steps) -> {
          try {
            steps.step(booking(steps, "room", 0));
            return steps.signal(GO);
          } catch (Cancelled e) {
            steps.now();
            steps.uncancellable(() -> effect(steps, "tell"));
            throw e;
          }
        });

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("room", "tell", "unroom");
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // the step awaits it
  void stepsWithoutAResultAreAwaitedAndUndone() {
    start(
        EXACT,
        (it, steps) -> {
          for (Step<Void> step :
              List.of(
                  Step.of("lock", () -> effects.add(0, "lock")),
                  Step.of("open", Object::new),
                  Step.of(
                      "ring",
                      () -> CompletableFuture.failedFuture(new PermanentFailure("no bell"))))) {
            String undo = "un" + step.name();
            steps.step(step.undo(was -> effect(steps, was.result().isEmpty() ? undo : "result")));
          }
          return "";
        });

    assertContains("no bell", error("t"));
    assertEffects("lock", "unring", "unopen", "unlock");
  }

  @Test
  void onlyTheLastAttemptUndoes() {
    start(
        EXACT,
        (it, steps) ->
            steps.step(booking(steps, "room", 0))
                + steps.step(booking(steps, "pay", 9).retries(0)));

    assertContains("pay is down", error("t"));
    assertEffects("room", "pay", "pay", "unseen pay", "unroom");
  }

  @Test
  void startedCompensationsRunAfterAFailure() {
    start(
        EXACT,
        (it, steps) -> {
          steps.uncancellable(() -> steps.start(failing("refund", 1)));
          throw new PermanentFailure("sold out");
        });

    assertContains("sold out", error("t"));
    assertEffects("refund", "refund");
  }

  @Test
  void noStepIsRetriedAfterUnwind() {
    start(
            EXACT,
            (it, steps) -> {
              steps.start(booking(steps, "room", 1));
              try {
                return steps.step(failing("seat", 1).finalFailure());
              } catch (IOException e) {
                steps.unwind();
                steps.sleep(HOUR);
                return "not booked";
              }
            })
        .result();

    assertEffects("room", "seat", "unseen room");
  }

  @Test
  void aCancelIsReplayedPastTheFailureOfAnUnwoundStep() {
    start(
        EXACT,
        (it, steps) -> {
          var room = steps.start(failing("room", 0));
          steps.unwind();
          try {
            return room.get();
          } catch (Cancelled e) {
            return steps.step(booking(steps, "tent", 0)) + steps.signal(GO);
          }
        });

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("tent", "untent");
  }

  @Test
  void aChildUndoesItselfBeforeItsFailedParentDoes() {
    kit.workflows()
        .handle(FLIGHT, (it, steps) -> steps.step(booking(steps, "seat", 0)) + steps.signal(GO));
    start(
        EXACT,
        (it, steps) -> {
          steps.step(booking(steps, "pay", 0));
          steps.first(
              "in-time",
              List.of(steps.start("flight", FLIGHT.task(null)), steps.timer("late", HOUR)));
          throw new PermanentFailure("no flight");
        });

    assertContains("no flight", error("t"));
    assertEffects("pay", "seat", "unseat", "unpay");
  }

  @Test
  void theExceptionOfASettledChildLeavesNothingUnknown() {
    kit.workflows()
        .handle(
            FLIGHT,
            (it, steps) -> {
              throw new OutcomeUnknown("no answer");
            });
    start(
        EXACT, (it, steps) -> steps.step(booking(steps, "pay", 0)) + steps.run(FLIGHT.task(null)));

    assertContains("no answer", error("t"));
    assertEffects("pay", "unpay");
  }

  @Test
  void aParentGetsTheResultOfAChildThatOutrunsTheCancel() {
    kit.workflows()
        .handle(
            FLIGHT,
            (it, steps) -> {
              steps.uncancellable(() -> steps.sleep(Duration.ofMinutes(1)));
              return "sent";
            });
    start(
        EXACT, (it, steps) -> steps.step(booking(steps, "pay", 0)) + steps.run(FLIGHT.task(null)));

    assertEquals(TaskStatus.COMPLETED, cancel());
    assertEffects("pay");
  }

  @Test
  void aHandleSignalsItsChildWhoseUndoGetsTheResult() {
    kit.workflows().handle(FLIGHT, (it, steps) -> steps.signal(GO));
    start(
        EXACT,
        (it, steps) -> {
          steps
              .withId(7)
              .start(
                  "flight",
                  FLIGHT.task(null),
                  was ->
                      steps.step(
                          "free", () -> effects.add(was.key() + " " + was.result().orElseThrow())))
              .signal(GO.name(), "12A");
          return steps.signal(GO);
        });

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("t:flight~7 12A");
  }

  @Test
  void codeThatWouldGetTheCancelTooEarlyIsAWrongVersion() {
    start(EXACT, (it, steps) -> effect(steps, "pay") + steps.signal(GO));
    kit.workflows()
        .handle(
            EXACT,
            (it, steps) -> effect(steps, "pay") + effect(steps, "receipt") + steps.signal(GO));
    cancel();

    assertContains("would get the cancel at 'receipt'", error("t"));
  }

  @Test
  void aRetryResumesAFailedUndoWhichRestoresTheKey() {
    kit.workflows()
        .handle(
            EXACT,
            (it, steps) -> {
              steps.step(
                  failing("pay", 0)
                      .undo(was -> {
                        steps.setKeyState(2);
                        steps.step(failing("refund", 2));
                        steps.setKeyState(null);
                      }));
              steps.setKeyState(1);
              return steps.signal(GO);
            });
    String id = kit.workflows().start(EXACT.task(null).key("k")).id();
    kit.runFor(HOUR);
    kit.cancel(id);
    kit.runFor(HOUR);
    assertContains("refund is down (in the undo of pay;", error(id));
    assertEquals(Optional.of(Bytes.utf8("2")), kit.key("k").state());

    kit.retry(id);
    kit.runFor(HOUR);

    assertEquals(TaskStatus.CANCELLED, kit.view(id).status());
    assertEquals(Optional.empty(), kit.key("k").state());
    assertEffects("pay", "refund", "refund", "refund");
  }

  @Test
  void anotherKindRefusesAnUndo() {
    start(PLAIN, (it, steps) -> steps.step(booking(steps, "pay", 0)));

    assertContains("declare its kind with exact()", error("t"));
    assertEffects();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOlderTaskRunsItsUndos(boolean isCancelled) {
    TaskHandle<String> task = start(PLAIN, (it, steps) -> effect(steps, "room") + steps.signal(GO));
    kit.workflows()
        .handle(
            EXACT,
            (it, steps) -> {
              steps.step(booking(steps, "room", 0));
              steps.signal(GO);
              for (int i = 0; i < 2; i++) {
                steps.withId(i).step(booking(steps, "seat", 0));
              }
              steps.sleep(HOUR);
              return steps.step(failing("pay", 1).finalFailure());
            });
    task.signal(GO, "on");
    kit.runFor(Duration.ZERO);

    if (isCancelled) {
      cancel();
    } else {
      assertContains("pay is down", error("t"));
    }
    effects.remove("pay");
    assertEffects("room", "seat", "seat", "unseat", "unseat", "unroom");
  }
}
