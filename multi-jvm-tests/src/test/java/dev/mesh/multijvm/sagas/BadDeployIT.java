package dev.mesh.multijvm.sagas;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.steps.Step;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/** Ships 1,000 paid orders of each of two shops while a deploy with a typo runs for ten minutes. */
@Tag("long")
@Timeout(1_500)
class BadDeployIT {
  private static final int ORDERS = 1_000;
  private static final int WORKERS = 3;
  private static final Duration BAD_TIME = Duration.ofMinutes(10);
  private static final Signal<String> SHIPPED = Signal.of("shipped", String.class);

  private final List<Workflows> opened = new ArrayList<>();

  @AfterEach
  void closeWorkers() {
    opened.forEach(Workflows::close);
  }

  @MeshTest
  void noOrderIsUndone(MeshCluster cluster) throws TimeoutException {
    RemoteMesh mesh = RemoteMesh.at(cluster.urls().split(",", -1));
    Shop one = new Shop(mesh, "one-is-bad");
    Shop all = new Shop(mesh, "all-are-bad");
    one.deploy(1, true);
    all.deploy(WORKERS, true);
    one.ship();
    all.ship();

    await("one alert counts all orders")
        .atMost(BAD_TIME)
        .until(() -> hasAlert(cluster, "1000 tasks of kind 'all-are-bad' wait for a fix"));
    List<Integer> histories = all.historySizes();
    await("nothing is refunded")
        .during(BAD_TIME)
        .atMost(BAD_TIME.multipliedBy(2))
        .until(() -> one.refunded.isEmpty() && all.refunded.isEmpty());
    assertEquals(histories, all.historySizes());
    assertEquals(ORDERS, one.mailed.size());
    assertTrue(all.mailed.isEmpty());

    Instant rolledBack = Instant.now();
    all.deploy(WORKERS, false);
    all.assertCompleted();
    System.out.println("all orders completed in " + Duration.between(rolledBack, Instant.now()));
    one.assertCompleted();
    assertFalse(hasAlert(cluster, "wait for a fix"));
  }

  private static boolean hasAlert(MeshCluster cluster, String text) {
    return cluster.client(0).get("/v1/status").body().toString().contains(text);
  }

  /** The workers of one kind, with their orders and their books. */
  private final class Shop {
    final Set<String> charged = ConcurrentHashMap.newKeySet();
    final Set<String> refunded = ConcurrentHashMap.newKeySet();
    final Set<String> mailed = ConcurrentHashMap.newKeySet();

    private final RemoteMesh mesh;
    private final Kind<String, String> kind;
    private final List<Workflows> workers = new ArrayList<>();
    private final List<TaskHandle<String>> orders;

    Shop(RemoteMesh mesh, String name) {
      this.mesh = mesh;
      kind = Kind.workflow(name, String.class, String.class);
      IntStream.range(0, WORKERS).forEach(it -> workers.add(startWorker(it, false)));
      Workflows client = open(WorkerOptions.DEFAULT);
      orders =
          IntStream.range(0, ORDERS).mapToObj(it -> client.start(kind.task("o" + it))).toList();
      await("all orders are paid").atMost(TestPeer.TIMEOUT).until(() -> charged.size() == ORDERS);
    }

    private Workflows open(WorkerOptions options) {
      Workflows next = RemoteWorkflows.of(mesh, options);
      opened.add(next);
      return next;
    }

    private Workflows startWorker(int index, boolean hasTypo) {
      Workflows worker = open(WorkerOptions.DEFAULT.name(kind.name() + "-" + index));
      worker.handle(
          kind,
          (order, steps) -> {
            steps.step(
                Step.of("charge", Boolean.class, () -> charged.add(order))
                    .undo(was -> steps.step("refund", Boolean.class, () -> refunded.add(order))));
            String parcel = steps.signal(SHIPPED);
            String label = parcel.substring(hasTypo ? -1 : 1);
            steps.step("mail", Boolean.class, () -> mailed.add(order));
            return label;
          });
      return worker;
    }

    /** Replaces the first workers, one at a time. */
    void deploy(int count, boolean hasTypo) {
      for (int i = 0; i < count; i++) {
        workers.get(i).close();
        workers.set(i, startWorker(i, hasTypo));
      }
    }

    void ship() {
      orders.forEach(it -> it.signal(SHIPPED, "#parcel"));
    }

    List<Integer> historySizes() {
      return orders.stream().map(it -> mesh.history(it.id(), 0).entries().size()).toList();
    }

    void assertCompleted() throws TimeoutException {
      for (TaskHandle<String> order : orders) {
        assertEquals("parcel", order.result(TestPeer.TIMEOUT));
      }
      assertEquals(charged, mailed);
      assertEquals(Set.of(), refunded);
    }
  }
}
