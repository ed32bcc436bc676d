package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.multijvm.support.Voters;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts peers after the mesh has replaced them: a killed one, one that has left, and one without
 * its data.
 */
@Tag("long")
class ReturningPeersIT {
  private static final Duration REPLACE_AFTER = Duration.ofSeconds(3);
  private static final int PEERS = 4;
  private static final int VOTERS = 3;
  private static final int TASKS = 20;

  private final List<String> ids = new ArrayList<>();

  @Test
  void returningPeersGetReplicasAgain(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.growing("ReturningPeersIT", folder, PEERS, REPLACE_AFTER)) {
      mesh.peer(0).start();
      mesh.peer(0).awaitHealth("ok");
      List<PeerProcess> others = mesh.peers().subList(1, PEERS);
      others.forEach(PeerProcess::start);
      others.forEach(peer -> peer.awaitHealth("ok"));
      TestClient client = mesh.peer(0).client();
      Voters.awaitCounts(client, VOTERS);

      PeerProcess killed = mesh.peer(3);
      String killedId = killed.client().id();
      killed.kill();
      Voters.awaitReplaced(client, killedId, VOTERS);
      awaitStatus(client, killedId, "failed");
      bringBack(killed, client);
      assertEquals(killedId, killed.client().id());

      PeerProcess left = mesh.peer(2);
      String leftId = left.client().id();
      left.stop();
      Voters.awaitReplaced(client, leftId, VOTERS);
      bringBack(left, client);

      PeerProcess wiped = mesh.peer(1);
      String lostId = wiped.client().id();
      wiped.kill();
      TestFolders.delete(folder.resolve(wiped.name()));
      bringBack(wiped, client);
      assertNotEquals(lostId, wiped.client().id());
      Voters.awaitReplaced(client, lostId, VOTERS);

      TaskChecks.awaitCompleted(client, ids);
      TaskChecks.assertAcceptedOnce(mesh.peers(), client, ids);
    }
  }

  /** Starts a peer with its current folder, and checks that it gets replicas and runs tasks. */
  private void bringBack(PeerProcess peer, TestClient client) {
    peer.start();
    peer.awaitHealth("ok");
    String id = peer.client().id();
    awaitStatus(client, id, "up");
    Voters.awaitVoter(client, id);
    List<String> tasks =
        TestTasks.submit(
            peer.client(), TestTasks.sleeping(peer.name() + "-" + ids.size(), TASKS, 10));
    TaskChecks.awaitCompleted(peer.client(), tasks);
    ids.addAll(tasks);
  }

  private static void awaitStatus(TestClient client, String id, String status) {
    await(id + " is " + status)
        .atMost(TestPeer.TIMEOUT)
        .until(() -> status.equals(client.peers().get(id)));
  }
}
