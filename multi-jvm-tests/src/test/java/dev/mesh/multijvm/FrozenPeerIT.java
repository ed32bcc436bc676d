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
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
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

  /** The reads race with the news of the next term, so there are many, and several rounds. */
  @MeshTest(peers = 3, settings = TestMesh.TASK_SETTINGS)
  void aResumedLeaderDoesNotDenyWhatItsSuccessorHasAccepted(MeshCluster mesh) {
    for (int round = 0; round < 5; round++) {
      mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
      TestPeer frozen =
          await("a leader of the ledger")
              .atMost(TestPeer.TIMEOUT)
              .until(
                  () -> mesh.peers().stream().filter(FrozenPeerIT::leadsLedger).findAny(),
                  Optional::isPresent)
              .orElseThrow();
      TestClient other = mesh.peer(frozen.equals(mesh.peer(0)) ? 1 : 0).client();
      String id = "t" + round;
      readOften(frozen.client(), id).forEach(it -> assertEquals(404, it.join()));

      frozen.freeze();
      TaskChecks.awaitAccepted(other, id);
      List<CompletableFuture<Integer>> reads = readOften(frozen.client(), id);
      TaskChecks.awaitCompleted(other, List.of(id));
      frozen.resume();

      reads.forEach(it -> assertTrue(Set.of(200, 503).contains(it.join()), id + ": " + it.join()));
    }
  }

  /** The ledger is the group with the highest number. */
  private static boolean leadsLedger(TestPeer peer) {
    int ledger = Collections.max(peer.client().voters().keySet());
    return peer.client().id().equals(peer.client().leaders().get(ledger));
  }

  private static List<CompletableFuture<Integer>> readOften(TestClient client, String id) {
    Executor threads = read -> new Thread(read).start();
    return Stream.generate(
            () -> CompletableFuture.supplyAsync(() -> client.task(id).status(), threads))
        .limit(32)
        .toList();
  }

  private static boolean hasEvent(TestClient client, String event, String field, String value) {
    return client.events().stream()
        .filter(shown -> shown.path("event").asText().equals(event))
        .anyMatch(shown -> shown.path(field).asText().equals(value));
  }
}
