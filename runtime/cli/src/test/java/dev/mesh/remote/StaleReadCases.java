package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.http.FakePeer;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Steps read a task of which no peer has a fresh copy. {@link RemoteClientTest} runs these. */
abstract class StaleReadCases extends RemoteFixture {
  private static final Kind<String, String> ECHO = Kind.of("echo", String.class, String.class);

  private static String outcomeOf(Supplier<String> read) {
    try {
      return read.get();
    } catch (CompletionException | TasksException e) {
      return ((TasksException) (e instanceof TasksException ? e : e.getCause())).code().name();
    }
  }

  private static String readBothWays(TaskHandle<String> task) {
    return outcomeOf(task::result)
        + " "
        + outcomeOf(() -> task.resultAsync().toCompletableFuture().join());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyACallerOutsideAHandlerGetsAStaleResult(boolean isEmbedded) throws Exception {
    try (FakePeer cutOff = FakePeer.start();
        Workflows reader =
            RemoteWorkflows.of(
                new RemoteMesh(
                    new MeshClient(
                        List.of(URI.create(cutOff.url())), Credentials.NONE, Duration.ZERO)),
                WorkerOptions.DEFAULT);
        Workflows remote = RemoteWorkflows.at(url())) {
      TaskHandle<String> old = reader.start(ECHO.task("old"));
      cutOff.fakeTasks().answerStale();
      Workflows workflows = isEmbedded ? node.mesh().workflows() : remote;
      Kind<String, String> kind = Kind.of("stale-" + isEmbedded, String.class, String.class);
      workflows.handle(
          kind, (any, steps) -> steps.step("read", String.class, () -> readBothWays(old)));

      assertEquals("READ_ONLY READ_ONLY", workflows.start(kind.task("")).result(LONG));
      assertEquals("old old", readBothWays(old));
    }
  }
}
