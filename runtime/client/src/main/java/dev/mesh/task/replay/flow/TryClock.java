package dev.mesh.task.replay.flow;

import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.transfer.ChunkSources;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Watches the two time-outs of one try: that of its whole work, and that between its heartbeats.
 */
record TryClock(StepWork step, ChunkSources.Source source) {
  static boolean isNeededFor(StepWork step) {
    return step.timeout.isPresent() || step.heartbeatTimeout.isPresent();
  }

  /**
   * Returns the result of the work, or throws a {@link TimeoutException} that names the time-out.
   */
  byte[] await(Future<byte[]> work)
      throws InterruptedException, ExecutionException, TimeoutException {
    long startNanos = System.nanoTime();
    while (true) {
      long wholeNanos = nanosLeft(step.timeout, startNanos);
      long silenceNanos = nanosLeft(step.heartbeatTimeout, source.lastBeatNanos());
      try {
        return work.get(Math.min(wholeNanos, silenceNanos), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        if (wholeNanos <= silenceNanos) {
          throw new TimeoutException(
              "step '%s' has not ended within its time-out of %d ms"
                  .formatted(step.name, step.timeout.orElseThrow().toMillis()));
        } else if (silenceNanos <= 0) {
          throw new TimeoutException(
              "step '%s' has given no heartbeat for %d ms"
                  .formatted(step.name, step.heartbeatTimeout.orElseThrow().toMillis()));
        }
      }
    }
  }

  private static long nanosLeft(Optional<Duration> limit, long sinceNanos) {
    return limit.map(it -> it.toNanos() - (System.nanoTime() - sinceNanos)).orElse(Long.MAX_VALUE);
  }
}
