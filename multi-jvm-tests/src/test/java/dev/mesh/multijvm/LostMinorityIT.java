package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts two of five peers off. The other three must still run tasks. The log shows how long this
 * takes.
 */
@Tag("long")
class LostMinorityIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  @Test
  void theMajorityStillRunsTasks(@TempDir Path folder) {
    IsolatedRun.run("LostMinorityIT", Cut.class, List.of(), List.of(folder.toString()), TIMEOUT);
  }

  /** The part of the test that runs in its own network. */
  static final class Cut {
    private static final Logger LOG = LoggerFactory.getLogger(Cut.class);
    private static final int MAJORITY = 3;
    private static final int PEERS = 5;

    /** Enough tasks for every ledger to have some. */
    private static final int TASKS = 60;

    private final VirtualNetwork network;
    private final TestMesh mesh;
    private final List<String> ids = new ArrayList<>();

    private Cut(VirtualNetwork network, TestMesh mesh) {
      this.network = network;
      this.mesh = mesh;
    }

    /** Runs the test, and exits with a code other than 0 if it fails. */
    public static void main(String[] args) {
      IsolatedRun.runAndExit(
          () -> {
            try (VirtualNetwork network = VirtualNetwork.of(PEERS);
                TestMesh mesh =
                    TestMesh.onHosts("LostMinorityIT", Path.of(args[0]), network.hosts(), PEERS)) {
              long start = System.nanoTime();
              mesh.startAll();
              log("all peers are healthy", start);
              new Cut(network, mesh).run();
            }
          });
    }

    private void run() {
      runTasks("before the cut");
      forEachLink(network::cut);
      runTasks("after the cut");
      runTasks("later");
      forEachLink(network::heal);
      long healed = System.nanoTime();
      mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
      log("all peers are healthy again", healed);
      TaskChecks.assertAcceptedOnce(mesh.peers(), mesh.peer(PEERS - 1).client(), ids);
    }

    private void runTasks(String when) {
      long start = System.nanoTime();
      for (int task = 0; task < TASKS; task++) {
        String id = "t" + ids.size();
        TestClient client = mesh.peer(task % MAJORITY).client();
        await("a task is accepted " + when)
            .atMost(TestPeer.TIMEOUT)
            .until(() -> client.submit(TestClient.task(id, "echo", "x")).status() / 100 == 2);
        ids.add(id);
      }
      log(TASKS + " tasks accepted " + when, start);
      TaskChecks.awaitCompleted(mesh.peer(0).client(), ids);
      log(TASKS + " tasks completed " + when, start);
    }

    private static void log(String what, long start) {
      LOG.info("{}: {} ms", what, (System.nanoTime() - start) / 1_000_000);
    }

    private void forEachLink(Direction action) {
      for (int one = 0; one < MAJORITY; one++) {
        for (int other = MAJORITY; other < PEERS; other++) {
          action.between(one, other);
          action.between(other, one);
        }
      }
    }

    /** An action on one direction between two hosts. */
    private interface Direction {
      void between(int from, int to);
    }
  }
}
