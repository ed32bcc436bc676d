package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.support.Gate;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Freezes a peer until the others have taken over its tasks, and then resumes it. */
@Tag("lane2")
class FrozenPeerIT {
  /** More tasks than two peers run at once. */
  private static final int TASKS = 36;

  @MeshTest(peers = 3, settings = TestMesh.TASK_SETTINGS)
  void aFrozenPeerLosesItsTasksAndRejoins(MeshCluster mesh, @TempDir Path folder) {
    TestClient client = mesh.peer(0).client();
    TestPeer frozen = mesh.peer(2);
    String frozenId = frozen.client().id();
    Gate gate = Gate.closed(folder);
    List<String> ids = TestTasks.submit(client, gate.tasks("t", TASKS));
    await("the peer runs tasks")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> !client.runningAt(frozenId).isEmpty());
    frozen.freeze();
    Set<String> lost = client.runningAt(frozenId);

    await("the others have noticed the failure")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> !"up".equals(client.peers().get(frozenId)));
    assertTrue(hasEvent(client, "peer-suspected", "peer", frozenId));
    gate.open();
    TaskChecks.awaitCompleted(client, ids);
    TaskChecks.assertAwardedAgain(client, lost);
    Map<String, JsonNode> before = client.tasks();

    frozen.resume();
    await("the others see the peer again")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> "up".equals(client.peers().get(frozenId)));
    frozen.awaitHealth("ok");
    await("the peer has the same tasks as the others")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() -> assertEquals(before, frozen.client().tasks()));
    TaskChecks.assertAcceptedOnce(mesh.peers(), client, ids);
    assertTrue(hasEvent(frozen.client(), "mode-changed", "mode", "ok"));
  }

  private static boolean hasEvent(TestClient client, String event, String field, String value) {
    return client.events().stream()
        .filter(shown -> shown.path("event").asText().equals(event))
        .anyMatch(shown -> shown.path(field).asText().equals(value));
  }
}
