package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.multijvm.support.Gate;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.multijvm.support.Voters;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops all peers at once, and restarts only two of three at first. */
@Tag("lane2")
class AllStoppedIT {
  private static final int PEERS = 3;
  private static final int DONE = 50;

  /** More tasks than all peers run at once. */
  private static final int GATED = 20;

  @Test
  void twoOfThreePeersHaveAllTasksAfterARestart(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.of("AllStoppedIT", folder, PEERS, PEERS).startAll()) {
      TestClient first = mesh.peer(0).client();
      List<String> ids =
          new ArrayList<>(TestTasks.submit(first, TestTasks.sleeping("done", DONE, 10)));
      TaskChecks.awaitCompleted(first, ids);
      Gate gate = Gate.closed(folder);
      List<ObjectNode> unfinished = gate.tasks("gated", GATED);
      ids.addAll(TestTasks.submit(first, unfinished));
      for (int absent : List.of(2, 0)) {
        mesh.stopAll();
        List<PeerProcess> two = new ArrayList<>(mesh.peers());
        two.remove(absent);
        two.forEach(PeerProcess::start);
        two.forEach(peer -> peer.awaitHealth("ok"));
        TestClient client = two.get(0).client();
        assertEquals(Set.copyOf(ids), client.tasks().keySet());
        Voters.awaitCounts(client, PEERS);
        awaitTwoLeaders(client);
        mesh.peer(absent).start();
        mesh.peer(absent).awaitHealth("ok");
      }
      gate.open();
      TaskChecks.awaitCompleted(first, ids);
      TaskChecks.assertAcceptedOnce(mesh.peers(), first, ids);
    }
  }

  /** Waits until each of the two peers leads some groups. */
  private static void awaitTwoLeaders(TestClient client) {
    await("both peers lead groups")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .until(() -> new HashSet<>(client.leaders().values()).size() == 2);
  }
}
