package dev.mesh.cli.node;

import dev.mesh.peer.GracefulStop;
import dev.mesh.peer.Peer;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two ways to stop a node's actor system: at once, or by Pekko's coordinated shutdown. Both
 * methods block.
 */
final class SystemStop {
  private static final Logger LOG = LoggerFactory.getLogger(SystemStop.class);

  /** How long an actor system may take to terminate. Long, because the machine may be busy. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private SystemStop() {}

  /**
   * Terminates a system without leaving the cluster.
   *
   * @throws NodeException if the system does not terminate in time
   */
  static void terminate(ActorSystem<?> system) {
    system.terminate();
    try {
      system
          .getWhenTerminated()
          .toCompletableFuture()
          .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException | InterruptedException e) {
      LOG.error("The threads of this process:\n{}", threads());
      throw new NodeException("the old actor system did not terminate within " + TIMEOUT, e);
    }
  }

  private static String threads() {
    return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(true, true))
        .map(ThreadInfo::toString)
        .collect(Collectors.joining());
  }

  /**
   * Runs the coordinated shutdown, and with it the peer's {@link GracefulStop}.
   *
   * @param maxDelay the longest time that the peer may wait before it hands over
   * @param onHandOver stops the HTTP server; the shutdown goes on when its stage has completed
   */
  static void shutDown(
      ActorSystem<?> system, Duration maxDelay, Supplier<CompletionStage<Void>> onHandOver) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    CompletionStage<Void> finished = Peer.get(system).stop().finished();
    shutdown.addTask(
        GracefulStop.PHASE,
        "mesh-http",
        () -> finished.thenCompose(done -> onHandOver.get()).thenApply(done -> Done.getInstance()));
    Duration timeout = TIMEOUT.plus(maxDelay);
    try {
      shutdown
          .runAll(CoordinatedShutdown.unknownReason())
          .toCompletableFuture()
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException | InterruptedException e) {
      LOG.warn("The actor system did not terminate within {}: {}", timeout, e.toString());
    }
  }
}
