package dev.mesh.cli.node;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;

import dev.mesh.cli.client.Ports;
import dev.mesh.peer.GracefulStop;
import dev.mesh.peer.Peer;
import dev.mesh.task.Task;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A signal ends a command while its peer stops, as when systemd signals a whole service. */
@Tag("long")
class SignalledCommandTest {
  @Test
  void theTaskRunsAgainWithoutRetries(@TempDir Path folder) throws Exception {
    String settings =
        """
        mesh.tasks.exec.allow = [sh]
        mesh.node.grace-period = 10m
        pekko.remote.artery.canonical.port = %d
        """
            .formatted(Ports.free());
    Path started = folder.resolve("started");
    String script =
        "test -e \"$0\" && exit; touch \"$0\"; until test -e \"$0.stop\"; do sleep 0.1; done; kill $$";
    Map<String, Object> payload =
        Map.of("command", List.of("sh", "-c", script, started.toString()));
    try (TestNode node = TestNode.start(folder.resolve("data"), settings)) {
      node.mesh()
          .tasks()
          .enqueue(Task.of("exec", payload).id("job").retries(0))
          .toCompletableFuture()
          .join();
      await().until(() -> Files.exists(started));
      GracefulStop stop = Peer.get(node.mesh().system()).stop();
      CompletableFuture<Void> closed = CompletableFuture.runAsync(node::close);
      await().until(stop::hasBegun);
      Files.createFile(folder.resolve("started.stop"));
      closed.join();
    }
    try (TestNode node = TestNode.start(folder.resolve("data"), settings)) {
      node.mesh();
      await().untilAsserted(() -> assertHas("completed", node.run(0, "task job")));
    }
  }
}
