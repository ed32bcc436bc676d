package dev.mesh.multijvm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.multijvm.support.Voters;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Adds and removes peers while tasks are submitted and run, and checks that replicas move
 * accordingly.
 */
@Tag("lane2")
class GrowAndShrinkIT {
  private static final int BATCH = 20;
  private static final int TASK_MILLIS = 100;
  private static final Duration REPLACE_AFTER = Duration.ofMinutes(10);

  /** The message that a leaving peer logs if other peers have taken over its replicas in time. */
  private static final String LEFT = "This peer has left the mesh";

  @Test
  void losesNoTaskWhileTheMeshGrowsToFivePeersAndShrinksToOne(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.growing("GrowAndShrinkIT", folder, 5, REPLACE_AFTER)) {
      start(mesh, 0);
      Set<String> acknowledged = ConcurrentHashMap.newKeySet();
      AtomicBoolean done = new AtomicBoolean();
      TestClient client = mesh.peer(0).client();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> submitUntil(done, client, acknowledged));

      start(mesh, 1, 2);
      Voters.awaitCounts(client, 3);
      start(mesh, 3, 4);
      Voters.awaitCounts(client, 5);
      leave(mesh.peer(3), client);
      leave(mesh.peer(4), client);
      Voters.awaitCounts(client, 3);
      stop(mesh.peer(1));
      stop(mesh.peer(2));
      Voters.awaitCounts(client, 1);
      done.set(true);
      load.join();

      TaskChecks.awaitCompleted(client, acknowledged);
      TaskChecks.assertAcceptedOnce(mesh.peers(), client, acknowledged);
    }
  }

  private static void start(TestMesh mesh, int... peers) {
    List<PeerProcess> started = IntStream.of(peers).mapToObj(mesh::peer).toList();
    started.forEach(PeerProcess::start);
    started.forEach(peer -> peer.awaitHealth("ok"));
  }

  /**
   * Removes a peer by a request to another peer, and checks that the removed peer's process ends.
   */
  private static void leave(PeerProcess peer, TestClient client) {
    client.leave(peer.client().id());
    assertEquals(0, peer.jvm().awaitExit(TestPeer.TIMEOUT));
    assertTrue(peer.jvm().logTail().contains(LEFT), peer.jvm()::logTail);
  }

  /** Stops a peer, and checks that it leaves the mesh, as its settings require. */
  private static void stop(PeerProcess peer) {
    assertEquals(0, peer.stop());
    assertTrue(peer.jvm().logTail().contains(LEFT), peer.jvm()::logTail);
  }

  /** Submits one batch after another, so that the mesh always has tasks but never a long queue. */
  private static void submitUntil(AtomicBoolean done, TestClient client, Set<String> acknowledged) {
    for (int batch = 0; !done.get(); batch++) {
      try {
        List<String> ids =
            TestTasks.acknowledged(
                client.submit(TestTasks.sleeping("b" + batch, BATCH, TASK_MILLIS)));
        acknowledged.addAll(ids);
        TaskChecks.awaitCompleted(client, ids);
      } catch (UncheckedIOException e) {
        // Tasks without an acknowledgement may be lost.
      }
    }
  }
}
