package dev.mesh.multijvm.sagas;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import dev.mesh.testkit.sagas.Operator;
import dev.mesh.testkit.sagas.Order;
import dev.mesh.testkit.sagas.Orders;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/**
 * Runs random sagas with cancels and deadlines, while a worker stops and peers are cut off, killed
 * and stopped. {@code -Dmesh.sim.seed=N} draws other orders.
 */
@Tag("long")
@Timeout(900)
class SagasIT {
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);
  private static final int ORDERS_PER_FAULT = 25;

  private final SplittableRandom random = new SplittableRandom(SEED);
  private final Map<String, Operator> operators = new LinkedHashMap<>();
  private BankServer banks;
  private RemoteMesh mesh;
  private Workflows workflows;
  private int freed;

  @BeforeEach
  void open(MeshCluster cluster) throws IOException {
    banks = new BankServer(SEED);
    mesh = RemoteMesh.at(cluster.urls().split(","));
    workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    workflows.start(ShopAtPeer.ECHO.task(banks.url()).id(ShopAtPeer.ADDRESS)).result();
  }

  @AfterEach
  void close() {
    banks.close();
    workflows.close();
  }

  @MeshTest(peers = 3, application = ShopAtPeer.class)
  void booksBalance(MeshCluster cluster) {
    try (Workflows worker = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT)) {
      ShopAtPeer.handleAt(worker, banks.url());
      startOrders();
    }

    startOrders();
    cluster.isolate(0);
    await("the others give the peer up")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> cluster.client(1).peers().containsValue("failed"));
    cluster.heal();
    cluster.awaitHealthy();

    startOrders();
    cluster.kill(1);
    cluster.restart(1);
    cluster.awaitHealthy();

    startOrders();
    ((PeerProcess) cluster.peer(2)).stop();
    cluster.restart(2);
    cluster.awaitHealthy();

    awaitEnds();
    audit();
  }

  /** Returns while steps work. */
  private void startOrders() {
    List<String> toCancel = new ArrayList<>();
    for (int i = 0; i < ORDERS_PER_FAULT; i++) {
      Order order = Orders.draw(random, "o" + operators.size());
      TypedTask<String> task = Shop.taskOf(order).id(order.name());
      Instant deadline = Instant.now().plusMillis(1_000L + random.nextInt(5_000));
      String id = workflows.start(i % 5 == 0 ? task.with(it -> it.deadline(deadline)) : task).id();
      operators.put(id, new Operator(workflows, banks.bankOf(order.name()), order));
      if (i % 3 == 1) {
        toCancel.add(id);
      }
    }
    await("steps work").atMost(TestPeer.TIMEOUT).until(() -> banks.transfersUnderWay() > 0);
    toCancel.forEach(mesh::cancelIfOpen);
  }

  private void awaitEnds() {
    List<String> open = new ArrayList<>(operators.keySet());
    assertDoesNotThrow(
        () ->
            await("all orders end")
                .atMost(TestPeer.TIMEOUT.multipliedBy(2))
                .pollInterval(Duration.ofSeconds(1))
                .until(
                    () -> {
                      open.removeIf(this::helpToEnd);
                      return open.isEmpty() && banks.transfersUnderWay() == 0;
                    }),
        () ->
            open.stream()
                .map(it -> operators.get(it).describe())
                .collect(Collectors.joining("\n")));
  }

  /** Returns whether an order has ended for good. */
  private boolean helpToEnd(String id) {
    Operator operator = operators.get(id);
    for (TaskView stuck : operator.stuckTasks()) {
      operator.free(stuck, mesh::retry);
      freed++;
    }
    operator.tasksToSkip().forEach(mesh::skip);
    TaskView task = mesh.task(id);
    return task.status().terminal() && !task.isStuck();
  }

  private void audit() {
    Map<TaskStatus, Long> ends =
        operators.keySet().stream()
            .collect(Collectors.groupingBy(it -> mesh.task(it).status(), Collectors.counting()));
    System.out.printf("Orders: %s; stuck tasks that were freed: %d%n", ends, freed);
    assertAll(
        operators.entrySet().stream()
            .map(
                it ->
                    () ->
                        assertDoesNotThrow(
                            () -> it.getValue().audit(it.getKey()), it.getValue()::describe)));
    assertTrue(
        ends.keySet().containsAll(List.of(TaskStatus.COMPLETED, TaskStatus.CANCELLED)),
        ends::toString);
  }
}
