package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.support.IsolatedRun;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.VirtualNetwork;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits a mesh of four peers: into a majority and one peer, into equal halves, and by a link that
 * flaps. Each peer has its own network interface, so a cut affects all connections.
 */
@Tag("long")
class SplitPeersIT {
  private static final Duration TIMEOUT = scaledSeconds(540);

  @Test
  void peersWithoutAMajorityAreReadOnlyUntilTheLinksAreRepaired(@TempDir Path folder) {
    IsolatedRun.run("SplitPeersIT", Split.class, List.of(), List.of(folder.toString()), TIMEOUT);
  }

  /** The part of the test that runs in its own network. */
  static final class Split {
    private static final Logger LOG = LoggerFactory.getLogger(Split.class);
    private static final Duration SETTLED = Duration.ofSeconds(3);
    private static final int PEERS = 4;
    private static final int FLAPS = 10;
    private static final int FIRST_TASKS = 12;

    /** Has a thread for each read. */
    private static final ExecutorService READERS = Executors.newCachedThreadPool();

    private final VirtualNetwork network;
    private final TestMesh mesh;
    private final List<String> ids = new ArrayList<>();

    private Split(VirtualNetwork network, TestMesh mesh) {
      this.network = network;
      this.mesh = mesh;
    }

    /** Runs the test, and exits with a code other than 0 if it fails. */
    public static void main(String[] args) {
      IsolatedRun.runAndExit(
          PEERS,
          hosts -> TestMesh.withFastDetection("SplitPeersIT", Path.of(args[0]), hosts),
          (network, mesh) -> new Split(network, mesh).run());
    }

    private void run() {
      for (int task = 0; task < FIRST_TASKS; task++) {
        submitThrough(0);
      }
      awaitSettled();
      isolateOnePeer();
      awaitSettled();
      splitIntoEqualHalves();
      flapOneLink();
      for (int peer = 0; peer < PEERS; peer++) {
        TaskChecks.awaitCompleted(client(peer), ids);
      }
      TaskChecks.assertAcceptedOnce(mesh.peers(), client(0), ids);
    }

    private void isolateOnePeer() {
      int isolated = peerWithTasks();
      List<Integer> majority =
          IntStream.range(0, PEERS).filter(peer -> peer != isolated).boxed().toList();
      network.cut(majority, List.of(isolated));
      awaitReadOnly(isolated);
      assertTrue(
          staleReads(isolated) > 0, "the isolated peer must answer reads from its own replica");
      submitThrough(0);
      await("a read at the majority that is not stale")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> !client(0).task(ids.get(ids.size() - 1)).stale());
      network.heal(majority, List.of(isolated));
      awaitWritable(isolated);
    }

    /**
     * Returns a peer with a replica of the task ledger, but never the first peer. The ledger is the
     * group with the highest number, and has replicas at three of the four peers.
     */
    private int peerWithTasks() {
      Set<String> holders = new TreeMap<>(client(0).voters()).lastEntry().getValue();
      return IntStream.range(1, PEERS)
          .filter(peer -> holders.contains(client(peer).id()))
          .findFirst()
          .orElseThrow();
    }

    /**
     * Reads all tasks through the isolated peer, and returns how many reads it answered. The peer's
     * replica may lack the latest tasks.
     */
    private long staleReads(int isolated) {
      // All at once, because the peer looks for other replicas for a while before it gives up.
      List<CompletableFuture<TestClient.Reply>> reads =
          ids.stream()
              .map(id -> CompletableFuture.supplyAsync(() -> client(isolated).task(id), READERS))
              .toList();
      long answered = 0;
      for (CompletableFuture<TestClient.Reply> next : reads) {
        TestClient.Reply read = next.join();
        if (read.status() == 200) {
          answered++;
          assertTrue(read.stale(), "a read without a majority must be marked as stale");
        } else {
          assertEquals(503, read.status(), () -> read.body().toString());
        }
      }
      return answered;
    }

    private void splitIntoEqualHalves() {
      for (int peer = 0; peer < PEERS; peer++) {
        mesh.peer(peer).awaitHealth("ok");
      }
      List<Integer> left = List.of(0, 1);
      List<Integer> right = List.of(2, 3);
      network.cut(left, right);
      for (int peer = 0; peer < PEERS; peer++) {
        awaitReadOnly(peer);
      }
      network.heal(left, right);
      for (int peer = 0; peer < PEERS; peer++) {
        awaitWritable(peer);
      }
    }

    /**
     * Cuts and restores one link repeatedly. A third peer must accept writes all the time, and all
     * peers must accept them at the end.
     */
    private void flapOneLink() {
      for (int flap = 0; flap < FLAPS; flap++) {
        network.cut(List.of(1), List.of(2));
        submitThrough(0);
        network.heal(List.of(1), List.of(2));
        submitThrough(0);
      }
      for (int peer = 0; peer < PEERS; peer++) {
        awaitWritable(peer);
      }
    }

    private void awaitReadOnly(int peer) {
      long start = System.nanoTime();
      mesh.peer(peer).awaitHealth("read-only");
      log(peer, "is read-only", start);
      TestClient.Reply refused =
          client(peer).submit(TestClient.task("refused-" + ids.size(), "echo", "x"));
      assertEquals(503, refused.status());
      String why = refused.body().path("message").asText();
      assertTrue(why.contains("registered peers"), why);
    }

    private void awaitWritable(int peer) {
      long start = System.nanoTime();
      submitThrough(peer);
      log(peer, "accepts writes", start);
      mesh.peer(peer).awaitHealth("ok");
    }

    private static void log(int peer, String what, long start) {
      LOG.info("p{} {} after {} ms", peer + 1, what, (System.nanoTime() - start) / 1_000_000);
    }

    private void submitThrough(int peer) {
      String id = "t" + ids.size();
      TaskChecks.awaitAccepted(client(peer), id);
      ids.add(id);
    }

    private TestClient client(int peer) {
      return mesh.peer(peer).client();
    }

    /**
     * Waits until every peer has been ready, and has hosted shards, for a while. On a busy machine,
     * a peer may lose its place while the mesh forms; cut off then, it would stay "starting".
     */
    private void awaitSettled() {
      await("a settled mesh")
          .atMost(TestPeer.TIMEOUT)
          .during(SETTLED)
          .pollInterval(SETTLED.dividedBy(6))
          .until(() -> IntStream.range(0, PEERS).allMatch(this::isSettled));
    }

    private boolean isSettled(int peer) {
      if (!client(peer).health().equals(Optional.of("ok"))) {
        return false;
      }
      List<JsonNode> hosted =
          client(peer).get("/v1/status").body().path("shards").findValues("hash");
      return hosted.stream().filter(shards -> shards.asInt() > 0).count() == PEERS;
    }
  }
}
