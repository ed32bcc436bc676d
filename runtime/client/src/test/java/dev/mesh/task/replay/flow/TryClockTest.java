package dev.mesh.task.replay.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.steps.Step;
import dev.mesh.task.transfer.ChunkSources;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class TryClockTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void aHeartbeatGivesTheTryItsWholeTimeAgain() throws Exception {
    Step<byte[]> step = Step.of("scan", byte[].class, () -> new byte[0]).heartbeatTimeout(HOUR);
    ChunkSources.Source source = new ChunkSources.Source("scan");
    Future<byte[]> work =
        new CompletableFuture<>() {
          private boolean hasBeaten;

          @Override
          public byte[] get(long limit, TimeUnit unit) throws TimeoutException {
            if (!hasBeaten) {
              hasBeaten = true;
              source.beat();
              throw new TimeoutException("the first hour is over");
            }
            assertTrue(
                unit.toNanos(limit)
                    >= HOUR.toNanos() - (System.nanoTime() - source.lastBeatNanos()));
            return new byte[1];
          }
        };

    assertEquals(
        1,
        new TryClock(new StepWork("scan", step.work(), step, HandlerRules.UNTYPED), source)
            .await(work)
            .length);
  }
}
