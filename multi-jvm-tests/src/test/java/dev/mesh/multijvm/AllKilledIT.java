package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;

import dev.mesh.multijvm.support.Gate;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills all peers at once while tasks are submitted and run, like a power failure. */
@Tag("long")
class AllKilledIT {
  private static final int BATCH = 20;
  private static final int MAX_BATCHES = 100;

  /** More tasks than all peers run at once. */
  private static final int GATED = 20;

  @Test
  void completesAcknowledgedTasksAfterAllPeersWereKilled(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.of("AllKilledIT", folder, 3, 3).startAll()) {
      Set<String> acknowledged = ConcurrentHashMap.newKeySet();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> submitUntilBroken(mesh.peer(0).client(), acknowledged));
      TestClient other = mesh.peer(1).client();
      await()
          .atMost(TestPeer.TIMEOUT)
          .until(() -> acknowledged.size() >= 10 * BATCH && !other.idsOf("completed").isEmpty());
      Gate gate = Gate.closed(folder);
      acknowledged.addAll(TestTasks.submit(other, gate.tasks("gated", GATED)));
      mesh.killAll();
      load.join();
      gate.open();

      mesh.startAll();
      TaskChecks.awaitCompleted(other, acknowledged);
      TaskChecks.assertAcceptedOnce(mesh.peers(), other, acknowledged);
    }
  }

  private static void submitUntilBroken(TestClient client, Set<String> acknowledged) {
    try {
      for (int batch = 0; batch < MAX_BATCHES; batch++) {
        acknowledged.addAll(
            TestTasks.acknowledged(client.submit(TestTasks.sleeping("b" + batch, BATCH, 50))));
      }
    } catch (UncheckedIOException e) {
      // The peer was killed. Tasks without an acknowledgement may be lost.
    }
  }
}
