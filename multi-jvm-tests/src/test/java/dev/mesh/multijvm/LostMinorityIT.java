package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;

import dev.mesh.multijvm.support.IsolatedRun;
import dev.mesh.multijvm.support.TaskChecks;
import dev.mesh.multijvm.support.TestMesh;
import dev.mesh.multijvm.support.VirtualNetwork;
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
  private static final Duration TIMEOUT = scaledSeconds(240);

  @Test
  void theMajorityStillRunsTasks(@TempDir Path folder) {
    IsolatedRun.run("LostMinorityIT", Cut.class, List.of(), List.of(folder.toString()), TIMEOUT);
  }

  /** The part of the test that runs in its own network. */
  static final class Cut {
    private static final Logger LOG = LoggerFactory.getLogger(Cut.class);
    private static final List<Integer> MAJORITY = List.of(0, 1, 2);
    private static final List<Integer> MINORITY = List.of(3, 4);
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
          PEERS,
          hosts -> TestMesh.onHosts("LostMinorityIT", Path.of(args[0]), hosts, PEERS),
          (network, mesh) -> new Cut(network, mesh).run());
    }

    private void run() {
      runTasks("before the cut");
      network.cut(MAJORITY, MINORITY);
      runTasks("after the cut");
      runTasks("later");
      network.heal(MAJORITY, MINORITY);
      long healed = System.nanoTime();
      mesh.peers().forEach(peer -> peer.awaitHealth("ok"));
      log("all peers are healthy again", healed);
      TaskChecks.assertAcceptedOnce(mesh.peers(), mesh.peer(PEERS - 1).client(), ids);
    }

    private void runTasks(String when) {
      long start = System.nanoTime();
      for (int task = 0; task < TASKS; task++) {
        String id = "t" + ids.size();
        TaskChecks.awaitAccepted(mesh.peer(task % MAJORITY.size()).client(), id);
        ids.add(id);
      }
      log(TASKS + " tasks accepted " + when, start);
      TaskChecks.awaitCompleted(mesh.peer(0).client(), ids);
      log(TASKS + " tasks completed " + when, start);
    }

    private static void log(String what, long start) {
      LOG.info("{}: {} ms", what, (System.nanoTime() - start) / 1_000_000);
    }
  }
}
