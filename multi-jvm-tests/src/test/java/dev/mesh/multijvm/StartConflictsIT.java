package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.Ports;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.TestTasks;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts peers with options that do not fit: more peers than expected, or a folder or port that is
 * in use.
 */
@Tag("long")
class StartConflictsIT {
  private static final int FAILED = 1;

  @Test
  void fourPeersThatExpectThreeFormOneMesh(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.of("StartConflictsIT", folder, 4, 3).startAll()) {
      for (PeerProcess peer : mesh.peers()) {
        await()
            .atMost(TestPeer.TIMEOUT)
            .untilAsserted(() -> assertEquals(Set.of("up"), statuses(peer, 4)));
      }
      List<String> ids = new ArrayList<>();
      for (PeerProcess peer : mesh.peers()) {
        ids.addAll(TestTasks.submit(peer.client(), TestTasks.sleeping(peer.name(), 20, 10)));
      }
      TestClient any = mesh.peer(3).client();
      TaskChecks.awaitCompleted(any, ids);
      TaskChecks.assertAcceptedOnce(mesh.peers(), any, ids);
      for (PeerProcess peer : mesh.peers()) {
        await().atMost(TestPeer.TIMEOUT).untilAsserted(() -> assertAllAreNeighbours(peer, 4));
      }
    }
  }

  /**
   * Checks that all peers are neighbours, since there are so few, and that each has a reputation.
   */
  private static void assertAllAreNeighbours(PeerProcess peer, int count) {
    Map<String, JsonNode> shown = peer.client().peerDetails();
    for (Map.Entry<String, JsonNode> other : shown.entrySet()) {
      Set<String> neighbours = new TreeSet<>();
      other.getValue().path("neighbours").forEach(it -> neighbours.add(it.asText()));
      neighbours.add(other.getKey());
      assertEquals(shown.keySet(), neighbours, () -> peer.name() + " sees " + shown);
      assertTrue(other.getValue().path("reputation").isNumber(), () -> peer.name() + ": " + shown);
    }
    assertEquals(count, shown.size());
  }

  private static Set<String> statuses(PeerProcess peer, int count) {
    Map<String, String> peers = peer.client().peers();
    assertEquals(count, peers.size(), () -> peer.name() + " sees " + peers);
    return Set.copyOf(peers.values());
  }

  @Test
  void refusesToStartWithAFolderOrPortInUse(@TempDir Path folder) {
    try (TestMesh mesh = TestMesh.of("TakenIT", folder, 1, 1).startAll()) {
      PeerProcess first = mesh.peer(0);
      Path other = folder.resolve("other");
      String freePort = Integer.toString(Ports.free());
      String freeHttp = Integer.toString(Ports.free());

      assertRefused(folder, first, Map.of("--port", freePort, "--http", freeHttp), "p1");
      assertRefused(
          folder, first, Map.of("--data", other.toString(), "--http", freeHttp), "--port");
      assertRefused(
          folder, first, Map.of("--data", other.toString(), "--port", freePort), "--http");
      assertTrue(first.jvm().isAlive());
    }
  }

  /**
   * Starts a peer with the options of {@code first} except for {@code changed}, and checks that it
   * exits with an error that contains {@code expectedText}.
   */
  private static void assertRefused(
      Path folder, PeerProcess first, Map<String, String> changed, String expectedText) {
    List<String> arguments =
        first.arguments().stream()
            .map(argument -> {
              String option = argument.split("=", 2)[0];
              return changed.containsKey(option) ? option + "=" + changed.get(option) : argument;
            })
            .toList();
    assertNotEquals(first.arguments(), arguments);
    Path log = folder.resolve("second-" + changed.hashCode() + ".log");
    try (ChildJvm second = PeerProcess.startCommand("second", log, arguments)) {
      assertEquals(FAILED, second.awaitExit(TestPeer.TIMEOUT), second::logTail);
      assertTrue(second.logTail().contains(expectedText), second::logTail);
    }
  }
}
