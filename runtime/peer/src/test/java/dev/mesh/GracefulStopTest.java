package dev.mesh;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.task.Task;
import dev.mesh.task.TaskResult;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Stops an embedded peer while one of its handlers runs. */
@Timeout(120)
class GracefulStopTest {
  private static final String LONG_GRACE = "5m";

  @TempDir private Path folder;
  private final CompletableFuture<byte[]> release = new CompletableFuture<>();
  private MeshOfOne application;
  private Mesh mesh;
  private CompletableFuture<TaskResult> running;

  private void startWithRunningTask(String gracePeriod) throws Exception {
    application =
        MeshOfOne.start(
            folder,
            "mesh { replication { groups = 1, call-timeout = 60s }, tasks.slots = 2, node.grace-period = %s }"
                .formatted(gracePeriod));
    mesh = application.mesh();
    CompletableFuture<Void> started = new CompletableFuture<>();
    mesh.tasks()
        .handle(
            "slow",
            task -> {
              started.complete(null);
              return release.copy();
            });
    mesh.ready().toCompletableFuture().get();
    running = mesh.tasks().submit(Task.of("slow")).toCompletableFuture();
    started.get();
  }

  @AfterEach
  void stop() {
    release.complete(new byte[0]);
    application.close();
  }

  @Test
  void finishesRunningTasksAndAnswersCallsButStartsNoTask() throws Exception {
    startWithRunningTask(LONG_GRACE);
    AtomicBoolean hasStartedAnother = new AtomicBoolean();
    mesh.tasks()
        .handle(
            "late",
            task -> {
              hasStartedAnother.set(true);
              return release.copy();
            });
    CompletableFuture<Void> isWaiting = new CompletableFuture<>();
    CoordinatedShutdown.get(mesh.system())
        .addTask(
            CoordinatedShutdown.PhaseBeforeClusterShutdown(),
            "tell-the-test",
            () -> signal(isWaiting));

    mesh.system().terminate();
    isWaiting.get();
    // A lone peer refuses to leave. Its answer shows that the guardian has heard of the stop.
    assertTrue(mesh.leave().toCompletableFuture().get().isPresent());
    mesh.memory("last").put("request", new byte[1]).toCompletableFuture().get();
    mesh.tasks().enqueue(Task.of("late")).toCompletableFuture().get();
    release.complete("42".getBytes(UTF_8));

    assertEquals(42, running.get().as(Integer.class));
    mesh.system().getWhenTerminated().toCompletableFuture().get();
    assertFalse(hasStartedAnother.get());
  }

  private static CompletionStage<Done> signal(CompletableFuture<Void> reached) {
    reached.complete(null);
    return CompletableFuture.completedStage(Done.getInstance());
  }

  @Test
  void stopsAfterTheGracePeriodThoughAHandlerStillRuns() throws Exception {
    startWithRunningTask("200ms");
    mesh.system().terminate();
    mesh.system().getWhenTerminated().toCompletableFuture().get();
    assertThrows(ExecutionException.class, running::get);
  }

  @Test
  void aStopDoesNotAskForANewActorSystem() throws Exception {
    startWithRunningTask("0s");
    CompletableFuture<String> replacement = mesh.mustBeReplaced().toCompletableFuture();
    application.close();
    assertThrows(ExecutionException.class, replacement::get);
  }

  @Test
  void aDownedMemberDoesNotWait() throws Exception {
    startWithRunningTask(LONG_GRACE);
    CoordinatedShutdown.get(mesh.system()).runAll(CoordinatedShutdown.clusterDowningReason());
    mesh.system().getWhenTerminated().toCompletableFuture().get();
    assertThrows(ExecutionException.class, running::get);
  }
}
