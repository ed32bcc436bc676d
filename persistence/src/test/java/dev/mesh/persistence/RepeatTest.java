package dev.mesh.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RepeatTest {
  private final ActorSystem system = ActorSystem.create("repeat");
  private final OpenCalls calls = OpenCalls.get(system);
  private final AtomicInteger attempts = new AtomicInteger();

  @AfterEach
  void stop() {
    system.terminate();
  }

  private CompletionStage<Integer> count() {
    return completedStage(attempts.incrementAndGet());
  }

  private CompletionStage<Integer> fail() {
    return failedStage(new IllegalStateException("" + attempts.incrementAndGet()));
  }

  private static String failureOf(CompletionStage<?> call) {
    return assertThrows(IllegalStateException.class, () -> Stages.await(call)).getMessage();
  }

  @Test
  void endsWithTheLastOutcomeAtEachBound() throws InterruptedException {
    Repeat repeat = calls.repeat(Duration.ZERO);
    assertEquals(3, Stages.await(repeat.atMost(9).until(it -> it == 3, this::count)));
    assertEquals(5, Stages.await(repeat.atMost(2).until(it -> false, this::count)));
    assertEquals(
        "8",
        failureOf(
            repeat
                .unless(() -> attempts.get() == 8)
                .whileFailing(IllegalStateException.class::isInstance, this::fail)));
    assertEquals("9", failureOf(repeat.atMost(9).whileFailing(it -> false, this::fail)));
    assertEquals("10", failureOf(repeat.atMost(9).until(it -> false, this::fail)));
    Repeat slow = calls.repeat(Duration.ofHours(1)).within(Duration.ofMinutes(59));
    assertEquals("11", failureOf(slow.whileFailing(it -> true, this::fail)));
  }

  @Test
  void endsWithTheActorSystem() throws InterruptedException {
    CompletionStage<Integer> failing =
        calls.repeat(Duration.ofHours(1)).whileFailing(it -> true, this::fail);
    CompletionStage<Boolean> waiting = calls.repeat(Duration.ofHours(1)).until(() -> false);
    system.terminate();
    assertEquals("1", failureOf(failing));
    assertFalse(Stages.await(waiting));
  }

  @Test
  void takesNoStackForEachAttempt() throws InterruptedException {
    assertEquals(
        20_000, Stages.await(calls.repeat(Duration.ZERO).until(it -> it == 20_000, this::count)));
  }
}
