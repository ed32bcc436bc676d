package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;

import dev.mesh.multijvm.support.IsolatedRun;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.VirtualNetwork;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts five peers apart for 40 seconds, and logs how soon after the repair each peer is healthy and
 * accepts a write. The cuts drop packets, so TCP waits ever longer between its retransmissions.
 */
@Tag("long")
class RepairedCutsIT {
  private static final Duration TIMEOUT = scaledSeconds(540);

  @Test
  void allPeersReturnAfterLongCuts(@TempDir Path folder) {
    IsolatedRun.run("RepairedCutsIT", Cuts.class, List.of(), List.of(folder.toString()), TIMEOUT);
  }

  /** The part of the test that runs in its own network. */
  static final class Cuts {
    private static final Logger LOG = LoggerFactory.getLogger(Cuts.class);
    private static final Duration CUT = Duration.ofSeconds(40);
    private static final Duration SETTLED = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final int PEERS = 5;

    /** Has a thread for each peer. */
    private static final ExecutorService CLIENTS = Executors.newCachedThreadPool();

    private final VirtualNetwork network;
    private final TestMesh mesh;
    private final List<String> ids = new ArrayList<>();

    private Cuts(VirtualNetwork network, TestMesh mesh) {
      this.network = network;
      this.mesh = mesh;
    }

    /** Runs the test, and exits with a code other than 0 if it fails. */
    public static void main(String[] args) {
      IsolatedRun.runAndExit(
          PEERS,
          hosts -> TestMesh.withFastDetection("RepairedCutsIT", Path.of(args[0]), hosts),
          (network, mesh) -> new Cuts(network, mesh).run());
    }

    private void run() {
      measureWrites("start");
      cutAndRepair("2-2-1", List.of(0, 0, 1, 1, 2));
      cutAndRepair("3-2", List.of(0, 0, 0, 1, 1));
      TaskChecks.awaitCompleted(mesh.peer(0).client(), ids);
    }

    /** Cuts the links between peers with different numbers in {@code sides}. */
    private void cutAndRepair(String name, List<Integer> sides) {
      await("a settled mesh")
          .atMost(TestPeer.TIMEOUT)
          .during(SETTLED)
          .pollInterval(POLL_INTERVAL)
          .until(() -> mesh.peers().stream().allMatch(peer -> hasHealth(peer, "ok")));
      LOG.info("{}: cut", name);
      betweenSides(sides, network::cut);
      await("the last peer stays read-only")
          .atMost(CUT.plus(TestPeer.TIMEOUT))
          .during(CUT.minusSeconds(2)) // about the time that the peer needs to notice the cut
          .pollInterval(POLL_INTERVAL)
          .until(() -> hasHealth(mesh.peer(PEERS - 1), "read-only"));
      betweenSides(sides, network::heal);
      LOG.info("{}: repaired", name);
      measureWrites(name);
    }

    private void measureWrites(String name) {
      long startNanos = System.nanoTime();
      List<CompletableFuture<Long>> writes = new ArrayList<>();
      for (PeerProcess peer : mesh.peers()) {
        String id = name + "-" + peer.name();
        ids.add(id);
        writes.add(CompletableFuture.supplyAsync(() -> awaitWrite(peer, id), CLIENTS));
      }
      LOG.info(
          "{}: the peers accept writes after {} ms",
          name,
          writes.stream().map(write -> (write.join() - startNanos) / 1_000_000).toList());
    }

    /** Returns when the peer was healthy and has accepted a task, by {@link System#nanoTime}. */
    private static long awaitWrite(PeerProcess peer, String id) {
      peer.awaitHealth("ok");
      TaskChecks.awaitAccepted(peer.client(), id);
      return System.nanoTime();
    }

    private static boolean hasHealth(PeerProcess peer, String health) {
      return peer.client().health().equals(Optional.of(health));
    }

    private static void betweenSides(List<Integer> sides, BiConsumer<Integer, Integer> action) {
      for (int from = 0; from < PEERS; from++) {
        for (int to = 0; to < PEERS; to++) {
          if (!sides.get(from).equals(sides.get(to))) {
            action.accept(from, to);
          }
        }
      }
    }
  }
}
