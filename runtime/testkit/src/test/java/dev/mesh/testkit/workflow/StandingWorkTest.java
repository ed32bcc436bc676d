package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that is not undone: dropped undos, later winners, and undos that come too late. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class StandingWorkTest extends SagaFixture {
  StandingWorkTest(boolean replays) {
    super(replays);
  }

  @Test
  void aCancelUndoesOnlyTheWorkAfterAPointOfNoReturn() {
    start(
        EXACT,
        (it, steps) -> {
          steps.step(booking(steps, "pay", 0));
          steps.dropUndos();
          return steps.step(booking(steps, "gift", 0)) + steps.signal(GO);
        });

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("pay", "gift", "ungift");
  }

  @Test
  void aRerunFromAnEarlierCallRestoresADroppedUndo() {
    TaskHandle<String> task =
        start(
            EXACT,
            (it, steps) -> {
              steps.step(booking(steps, "pay", 0));
              steps.signal(GO);
              steps.dropUndos();
              return steps.step(booking(steps, "gift", 0)) + steps.signal(GO);
            });
    task.signal(GO, "ship");
    kit.runUntilIdle();
    kit.workflows()
        .handle(
            EXACT,
            (it, steps) -> {
              steps.step(booking(steps, "pay", 0));
              steps.sleep(HOUR);
              return "";
            });
    task.repair(TaskRepair.rerunFrom("signal:go"));

    assertEquals(TaskStatus.CANCELLED, cancel());
    assertEffects("pay", "gift", "unpay");
  }

  @Test
  void aFailedStepStandsIfItsUndoIsDropped() {
    start(
            EXACT,
            (it, steps) -> {
              Pending<String> pay = steps.start(booking(steps, "pay", 1).retries(0));
              try {
                return pay.get();
              } catch (IOException e) {
                steps.dropUndos(pay);
                return "confirmed";
              }
            })
        .result();

    assertEffects("pay");
  }

  @Test
  void aTerminationListsNoDroppedUndo() {
    TaskHandle<String> task =
        start(
            EXACT,
            (it, steps) -> {
              steps.step(booking(steps, "room", 0));
              Pending<String> pay = steps.start(booking(steps, "pay", 0));
              pay.get();
              steps.dropUndos(pay);
              return steps.signal(GO);
            });

    assertEquals(List.of("room"), task.terminate());
  }

  @Test
  void aTimerHasNoUndoToDrop() {
    start(
        EXACT,
        (it, steps) -> {
          steps.dropUndos(steps.timer("late", HOUR));
          return "";
        });

    assertContains("'timer:late', which is no child or step", error("t"));
  }

  @Test
  void aChildThatWinsALaterRaceStands() {
    kit.workflows()
        .handle(
            FLIGHT,
            (it, steps) -> {
              steps.sleep(HOUR.multipliedBy(2));
              return "sent";
            });
    start(
            EXACT,
            (it, steps) -> {
              Pending<String> ship =
                  steps.start("ship", FLIGHT.task(null), was -> effect(steps, "recall"));
              Pending<String> spare =
                  steps.start(
                      "spare",
                      FLIGHT.task(null),
                      was -> {
                        steps.sleep(HOUR);
                        effect(steps, "unspare");
                      });
              steps.first("race", List.of(ship, spare, steps.timer("soon", HOUR)));
              steps.first("race", List.of(ship, steps.timer("late", DAY)));
              steps.sleep(HOUR);
              return "shipped";
            })
        .result();

    assertEffects("unspare");
  }

  private Handler<Void, String> unwindsCoupon(boolean hasUndo) {
    return (it, steps) -> {
      steps.step(hasUndo ? booking(steps, "coupon", 0) : failing("coupon", 0));
      steps.unwind();
      effect(steps, "mail");
      return steps.signal(GO);
    };
  }

  @Test
  void aTaskGoesOnPastAnUndoThatWasAddedTooLate() {
    TaskHandle<String> task = start(EXACT, unwindsCoupon(false));
    kit.workflows().handle(EXACT, unwindsCoupon(true));
    task.signal(GO, "done");

    assertEquals("done", task.result());
    assertEffects("coupon", "mail");
  }

  @Test
  void aGraceIsBoundedAndNeedsAnExactKind() {
    assertThrows(InvalidTaskException.class, () -> EXACT.undoGrace(DAY));
    Kind<Void, String> plain = PLAIN.undoGrace(HOUR);
    assertThrows(InvalidTaskException.class, () -> start(plain, (it, steps) -> ""));
  }
}
