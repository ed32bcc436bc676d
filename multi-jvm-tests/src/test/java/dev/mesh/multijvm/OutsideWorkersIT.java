package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.support.Programs;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Runs the workers in {@code runtime/examples}, which are programs in Python and shell. */
@Tag("lane2")
class OutsideWorkersIT {
  private static final Path EXAMPLES = Path.of("..", "runtime", "examples");

  private final List<Process> workers = new ArrayList<>();

  @AfterEach
  void stopWorkers() {
    workers.forEach(worker -> worker.descendants().forEach(ProcessHandle::destroyForcibly));
    workers.forEach(Process::destroyForcibly);
  }

  private void start(Path log, TestPeer peer, String... command) throws IOException {
    List<String> all = new ArrayList<>(List.of(command));
    all.add(peer.address().base().toString());
    workers.add(
        new ProcessBuilder(all).redirectErrorStream(true).redirectOutput(log.toFile()).start());
  }

  private static void submit(TestClient mesh, String id, String kind, String payload) {
    assertEquals(202, mesh.submit(TestClient.task(id, kind, payload)).status());
  }

  private static JsonNode awaitResult(TestClient mesh, String id) {
    return await(id + " has ended")
        .atMost(TestPeer.TIMEOUT)
        .until(
            () -> mesh.task(id).body(), task -> task.path("status").asText().equals("completed"));
  }

  @MeshTest(peers = 1)
  void programsInOtherLanguagesRunTasks(MeshCluster peers, @TempDir Path folder)
      throws IOException {
    assumeTrue(
        Stream.of("python3", "curl", "jq").map(Programs::find).allMatch(Optional::isPresent),
        "python3, curl or jq is not installed");
    TestClient mesh = peers.peer(0).client();
    submit(mesh, "held", "reverse", "abc");
    submit(mesh, "lost", "reverse", "abc");
    String claim = "{\"worker\": \"idle\", \"task\": \"%s\", \"lease\": \"%s\"}";
    assertEquals(1, mesh.post("/v1/work", claim.formatted("held", "5m")).body().size());
    assertEquals(0, mesh.post("/v1/work", claim.formatted("held", "5m")).body().size());
    JsonNode claimed = mesh.post("/v1/work", claim.formatted("lost", "1s")).body();
    assertEquals(1, claimed.size());

    start(
        folder.resolve("python.log"),
        peers.peer(0),
        "python3",
        EXAMPLES.resolve("worker.py").toString());
    start(
        folder.resolve("shell.log"), peers.peer(0), "sh", EXAMPLES.resolve("worker.sh").toString());
    submit(mesh, "reversed", "reverse", "drawer");
    submit(mesh, "shouted", "upper", "hello \"you\"");
    assertEquals("reward", awaitResult(mesh, "reversed").path("result").asText());
    assertEquals("HELLO \"YOU\"", awaitResult(mesh, "shouted").path("result").asText());

    JsonNode lost = awaitResult(mesh, "lost"); // its lease has ended
    assertEquals("cba", lost.path("result").asText());
    assertEquals("python", lost.path("peer").asText());
    String late =
        "{\"token\": %d, \"result\": \"late\"}".formatted(claimed.get(0).path("token").asLong());
    assertEquals(409, mesh.post("/v1/tasks/lost/result", late).status());
  }
}
