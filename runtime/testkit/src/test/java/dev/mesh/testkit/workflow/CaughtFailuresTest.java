package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A failure that a handler has acted on is stored. Any other is tried again. */
class CaughtFailuresTest extends KitFixture {
  /** Has fields, and no constructor that takes only the message. */
  private static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;

    final Object details;

    Declined(Object details, Throwable cause) {
      super("declined", cause);
      this.details = details;
    }
  }

  private record Limit(String name, Optional<Integer> cents) {}

  @Test
  void aResultThatCannotBeStoredStopsTheTaskAndIsNoFailureToCompensate() {
    for (Object result : List.of(new Object(), new byte[13 << 20])) {
      deploy(steps -> {
        try {
          return steps.step("charge", Object.class, () -> result);
        } catch (Exception e) {
          return effect(steps, "release");
        }
      });
      assertContains(
          "step 'charge' has run, but", error(kit.submit(ORDER.id("t" + result.hashCode()))));
    }
    assertEffects();
  }

  @Test
  void aStepWhoseFailureWasCaughtNeverRunsAgain() {
    deploy(steps -> {
      try {
        steps.start(failing("charge", 1)).get();
        return effect(steps, "ship");
      } catch (IOException e) {
        effect(steps, "release");
        steps.sleep(DAY);
        return e.getMessage();
      }
    });
    assertEquals("charge is down", run(ORDER));
    assertEffects("charge", "release");
  }

  @Test
  void laterRunsGetTheSameClassFieldsAndCause() {
    List<Object> details =
        List.of(
            402,
            new BigDecimal("9.90"),
            TaskStatus.FAILED,
            Instant.EPOCH,
            new Limit("daily", Optional.of(500)),
            Optional.empty(),
            Map.of("card", "expired"),
            Set.of("limit"),
            new HashMap<>(Map.of("left", List.of(1, 2))),
            Collections.unmodifiableSet(new TreeSet<>(Set.of("a", "b"))));
    deploy(steps -> {
      try {
        return steps.step(
            "charge",
            () -> {
              throw new Declined(details, new IOException("no funds"));
            });
      } catch (Declined e) {
        steps.sleep(DAY);
        return details.equals(e.details) + " " + e.getCause();
      }
    });
    assertEquals("true java.io.IOException: no funds", run(ORDER));
  }

  @Test
  void aFailureThatEndsTheAttemptIsTriedAgain() {
    deploy(steps -> effect(steps, "reserve") + steps.start(failing("charge", 2)).get());
    assertEquals("reservecharge", run(ORDER.retries(2)));
    assertEffects("reserve", "charge", "charge", "charge");
  }

  @Test
  void aFailureThatIsThrownAgainAfterACompensationEndsTheTask() {
    deploy(steps -> {
      try {
        return steps.start(failing("charge", 1)).get();
      } finally {
        effect(steps, "release");
      }
    });
    assertEquals("charge is down", error(kit.submit(ORDER.retries(5))));
    assertEffects("charge", "release");
  }

  @Test
  void aCaughtFailureOfAChildStaysAlthoughTheChildIsRetried() {
    handle("pay", steps -> steps.start(failing("charge", 1)).get());
    deploy(steps -> {
      try {
        return text(steps.run(Task.of("pay")));
      } catch (TasksException e) {
        steps.sleep(DAY);
        return e.code();
      }
    });
    begin();
    kit.retry("t:1");
    assertEquals("charge", result("t:1"));
    assertEquals("NOT_COMPLETED", result("t"));
  }

  @Test
  void aStepRetriesWithItsOwnBackoff() {
    Instant start = kit.now();
    deploy(steps ->
        steps.start(failing("charge", 3).retries(3).backoff(HOUR, HOUR.multipliedBy(3))).get());
    begin();
    assertContains("'charge': charge is down", kit.view("t").why().orElseThrow());
    assertEquals("charge", result("t"));
    assertEquals(Duration.ofHours(1 + 2 + 3), since(start));
  }

  @Test
  void aStepFailsWhenItsRetriesAreUsedUp() {
    deploy(steps -> steps.start(failing("charge", 9).retries(2)).get());
    assertEquals("charge is down", error(kit.submit(ORDER)));
    assertEffects("charge", "charge", "charge");
  }

  @Test
  void aPermanentFailureIsNeverRetried() {
    Step<String> charge =
        Step.of(
            "charge",
            String.class,
            () -> {
              effects.add("charge");
              throw new PermanentFailure("the card is stolen");
            });
    deploy(steps -> steps.start(charge.retries(5)).get());
    assertEquals("the card is stolen", error(kit.submit(ORDER.retries(5))));
    assertEffects("charge");
  }

  @Test
  void aFailedParallelStepDoesNotRunAgainAfterAWait() {
    deploy(steps -> {
      Pending<String> charge = steps.start(failing("charge", 1));
      steps.sleep(DAY);
      steps.sleep(DAY);
      return charge.get();
    });
    assertEquals("charge is down", error(kit.submit(ORDER)));
    assertEffects("charge");
    kit.retry("t");
    assertEquals("charge", result("t"));
  }

  @Test
  void aFailedParallelStepKeepsItsPlaceInARace() {
    deploy(steps -> {
      Pending<String> charge = steps.start(failing("charge", 1));
      Pending<Void> late = steps.timer("late", HOUR);
      steps.sleep(DAY);
      try {
        return steps.first("race", List.of(late, charge)).get();
      } catch (IOException e) {
        return "failed in time";
      }
    });
    assertEquals("failed in time", run(ORDER));
  }
}
