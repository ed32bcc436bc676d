package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.multijvm.support.Gate;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Kills a peer under load, and checks that the others complete its tasks. */
@Tag("lane2")
class KilledPeerIT {
  private static final int TASKS = 300;

  /** More tasks than two peers run at once. */
  private static final int GATED = 36;

  @MeshTest(peers = 3, settings = TestMesh.TASK_SETTINGS)
  void completesEachTaskOnceAfterAPeerIsKilled(MeshCluster mesh, @TempDir Path folder) {
    TestClient client = mesh.peer(0).client();
    TestPeer victim = mesh.peer(2);
    String victimId = victim.client().id();
    Gate gate = Gate.closed(folder);
    List<String> ids =
        new ArrayList<>(TestTasks.submit(client, TestTasks.sleeping("t", TASKS, 20)));
    List<String> gated = TestTasks.submit(client, gate.tasks("gated", GATED));
    ids.addAll(gated);

    await("some tasks have completed, and the victim runs gated tasks")
        .atMost(TestPeer.TIMEOUT)
        .until(() ->
            !client.idsOf("completed").isEmpty()
                && client.runningAt(victimId).stream().anyMatch(gated::contains));
    victim.kill();
    Set<String> lost = client.runningAt(victimId);
    lost.retainAll(gated);
    gate.open();

    TaskChecks.awaitCompleted(client, ids);
    TaskChecks.assertAcceptedOnce(mesh.peers(), client, ids);
    TaskChecks.assertAwardedAgain(client, lost);

    victim.start();
    victim.awaitHealth("ok");
    TaskChecks.awaitCompleted(victim.client(), ids);
    assertEquals(Set.copyOf(ids), victim.client().tasks().keySet());
  }
}
