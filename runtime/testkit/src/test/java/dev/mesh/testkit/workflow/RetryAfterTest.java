package dev.mesh.testkit.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.steps.RetryAfter;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("lane2")
class RetryAfterTest {
  private static final Kind<Void, Duration> CALL = Kind.of("call", Void.class, Duration.class);

  @Test
  void replacesTheBackOffAndUsesUpARetry() {
    WorkflowKit kit = WorkflowKit.replayingEveryStep();
    List<Instant> tries = new ArrayList<>();
    Step<Duration> busy =
        Step.of(
            "busy",
            Duration.class,
            () -> {
              tries.add(kit.now());
              throw new RetryAfter("busy", Duration.ofHours(tries.size()));
            });
    kit.workflows()
        .handle(
            CALL,
            (none, steps) -> {
              try {
                return steps.step(busy.retries(2));
              } catch (RetryAfter last) {
                steps.sleep(Duration.ofSeconds(1)); // the next run gets the stored exception
                return last.pause();
              }
            });

    assertEquals(Duration.ofHours(3), kit.workflows().start(CALL.task(null)).result());
    assertEquals(
        List.of(0L, 60L, 180L),
        tries.stream().map(it -> Duration.between(tries.get(0), it).toMinutes()).toList());
  }

  @Test
  void refusesAPauseOutOfRange() {
    assertThrows(IllegalArgumentException.class, () -> new RetryAfter("", Duration.ofMillis(-1)));
    assertThrows(IllegalArgumentException.class, () -> new RetryAfter("", Duration.ofDays(366)));
  }
}
