package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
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
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs many tasks of mixed length on peers of unequal speed while one peer is killed, one is
 * frozen, one is cut off and one joins late. Each task must have one result. The log compares the
 * total time with the shortest time that the available slots would have allowed.
 */
@Tag("long")
@Isolated("it measures a time")
class MakespanIT {
  private static final Duration TIMEOUT = scaledSeconds(540);

  @Test
  void completesEachTaskOnceOnUnequalPeersWithFaults(@TempDir Path folder) {
    IsolatedRun.run("MakespanIT", Run.class, List.of(), List.of(folder.toString()), TIMEOUT);
  }

  /** The part of the test that runs in its own network. */
  static final class Run {
    private static final Logger LOG = LoggerFactory.getLogger(Run.class);
    private static final int TASKS = 20_000;
    private static final int BATCH = 1_000;
    private static final int MAX_MILLIS = 80;
    private static final String GROUP = "makespan";

    /** The tasks that each peer runs at once. The last peer joins late. */
    private static final List<Integer> SLOTS = List.of(2, 4, 6, 8, 4);

    private static final int KILLED = 1;
    private static final int FROZEN = 2;
    private static final int CUT_OFF = 3;
    private static final int LATE = 4;

    private final VirtualNetwork network;
    private final TestMesh mesh;
    private final Capacity capacity = new Capacity();
    private final List<String> ids = new ArrayList<>();
    private long workMillis;

    private Run(VirtualNetwork network, TestMesh mesh) {
      this.network = network;
      this.mesh = mesh;
    }

    /** Runs the test, and exits with a code other than 0 if it fails. */
    public static void main(String[] args) {
      IsolatedRun.runAndExit(() -> {
        try (VirtualNetwork network = VirtualNetwork.of(SLOTS.size());
            TestMesh mesh =
                TestMesh.unequal("MakespanIT", Path.of(args[0]), network.hosts(), SLOTS, LATE)) {
          new Run(network, mesh).run();
        }
      });
    }

    private void run() {
      for (int peer = 0; peer < LATE; peer++) {
        mesh.peer(peer).start();
      }
      for (int peer = 0; peer < LATE; peer++) {
        mesh.peer(peer).awaitHealth("ok");
        capacity.add(SLOTS.get(peer));
      }
      long start = System.nanoTime();
      submit();
      mesh.peer(LATE).start();
      becomesAvailable(LATE);
      mesh.peer(KILLED).kill();
      capacity.add(-SLOTS.get(KILLED));
      mesh.peer(KILLED).start();
      becomesAvailable(KILLED);
      String frozen = mesh.peer(FROZEN).client().id();
      mesh.peer(FROZEN).freeze();
      capacity.add(-SLOTS.get(FROZEN));
      await("the others declare the frozen peer failed")
          .atMost(TestPeer.TIMEOUT)
          .until(() -> client().peers().get(frozen).equals("failed"));
      mesh.peer(FROZEN).resume();
      becomesAvailable(FROZEN);
      cutOff(true);
      capacity.add(-SLOTS.get(CUT_OFF));
      mesh.peer(CUT_OFF).awaitHealth("read-only");
      cutOff(false);
      becomesAvailable(CUT_OFF);
      JsonNode group = client().awaitGroup(GROUP);
      report(start, System.nanoTime());
      assertEquals(TASKS, group.path("completed").asInt(), group::toString);
      TaskChecks.assertAcceptedOnce(mesh.peers(), client(), ids);
    }

    private void submit() {
      Random lengths = new Random(1);
      while (ids.size() < TASKS) {
        List<ObjectNode> batch = new ArrayList<>();
        while (batch.size() < BATCH) {
          int millis = 1 + lengths.nextInt(MAX_MILLIS);
          String id = "t" + ids.size();
          ids.add(id);
          workMillis += millis;
          batch.add(TestClient.task(id, "sleep", millis + "ms").put("group", GROUP));
        }
        client().submit(batch);
      }
    }

    private void becomesAvailable(int peer) {
      mesh.peer(peer).awaitHealth("ok");
      capacity.add(SLOTS.get(peer));
    }

    private void cutOff(boolean cut) {
      for (int other = 0; other < SLOTS.size(); other++) {
        if (other != CUT_OFF && cut) {
          network.cut(other, CUT_OFF);
          network.cut(CUT_OFF, other);
        } else if (other != CUT_OFF) {
          network.heal(other, CUT_OFF);
          network.heal(CUT_OFF, other);
        }
      }
    }

    private TestClient client() {
      return mesh.peer(0).client();
    }

    private void report(long startNanos, long endNanos) {
      double ideal = capacity.secondsFor(workMillis / 1e3, startNanos);
      double actual = (endNanos - startNanos) / 1e9;
      LOG.info(
          "{} tasks took {} s; ideal for the available slots: {} s; ratio {}",
          TASKS,
          "%.1f".formatted(actual),
          "%.1f".formatted(ideal),
          "%.2f".formatted(actual / ideal));
    }
  }

  /** The number of available slots over time. */
  private static final class Capacity {
    private record Change(long atNanos, int slots) {}

    private final List<Change> changes = new ArrayList<>();

    void add(int slots) {
      changes.add(new Change(System.nanoTime(), slots));
    }

    /**
     * Returns the shortest time for some work if all slots are always busy.
     *
     * @param workSeconds the time that one slot would need
     */
    double secondsFor(double workSeconds, long startNanos) {
      int slots = 0;
      long at = startNanos;
      double left = workSeconds;
      for (Change change : changes) {
        double seconds = Math.max(0, change.atNanos() - at) / 1e9;
        if (left <= slots * seconds) {
          break;
        }
        left -= slots * seconds;
        at = Math.max(at, change.atNanos());
        slots += change.slots();
      }
      return (at - startNanos) / 1e9 + left / slots;
    }
  }
}
