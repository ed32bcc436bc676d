package orders;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.pekko.TaskOutcome;
import dev.mesh.testkit.MeshNodeSpec;
import dev.mesh.testkit.MultiNodeRun;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.cluster.Cluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three members in three JVMs, and cuts one of them off. The logs are in target/jvm-logs. */
class PartitionTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String SETTINGS =
      """
      # Each member gets one shard, and so one of the test's three orders.
      pekko.cluster { min-nr-of-members = 3, sharding.number-of-shards = 3 }
      # Members may pause on a busy machine.
      mesh { heartbeat.timeout = 20s, replication.election-timeout = 3s }
      pekko.cluster.failure-detector.acceptable-heartbeat-pause = 20s
      # The resolver decides sooner than usual.
      pekko.cluster.split-brain-resolver { stable-after = 5s, down-all-when-unstable = off }
      pekko.cluster.down-removal-margin = 1s
      """;

  @Test
  void ordersKeepTheirItemsWhenAMemberIsCutOff(@TempDir Path folder) {
    MultiNodeRun.of(Partition.class, List.of("a", "b", "c"))
        .configuration("application.conf")
        .settings(SETTINGS)
        .run(folder);
  }

  static class Partition extends MeshNodeSpec {
    @Override
    protected void test() throws Exception {
      Orders.start(mesh().ready().toCompletableFuture().get());
      barrier("started");
      if (is("a")) {
        addToEachOrder("tea", 1);
        isolate("c");
      }
      barrier("cut");
      if (is("c")) {
        await().atMost(TIMEOUT).until(() -> Cluster.get(system()).isTerminated());
      } else {
        await().atMost(TIMEOUT).until(() -> members() == 2);
        addToEachOrder("milk", 2);
      }
      barrier("done");
    }

    /** Repeats a call that fails while leaders change. The ids of the tasks make that safe. */
    private void addToEachOrder(String name, int position) {
      for (String order : List.of("order-1", "order-2", "order-3")) {
        var items = List.of(new Orders.Item(order, name));
        var expected = List.of(new TaskOutcome.Completed<>(order + "." + name, position));
        await()
            .atMost(TIMEOUT)
            .untilAsserted(
                () -> Orders.addAll(mesh(), items).toCompletableFuture().join(),
                outcomes -> assertEquals(expected, outcomes));
      }
    }
  }
}
