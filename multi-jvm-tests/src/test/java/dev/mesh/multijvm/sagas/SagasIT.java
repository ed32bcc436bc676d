package dev.mesh.multijvm.sagas;

import static org.awaitility.Awaitility.await;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.PeerProcess;
import dev.mesh.testkit.TestPeer;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/**
 * Runs random sagas with listeners, cancels and deadlines, while a worker stops and peers are cut
 * off, killed and stopped. {@code -Dmesh.sim.seed=N} draws other orders.
 */
@Tag("lane2")
@Timeout(900)
class SagasIT {
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);
  private static final List<Consumer<MeshCluster>> FAULTS =
      List.of(SagasIT::cutOff, SagasIT::kill, SagasIT::stop);

  @MeshTest(application = ShopAtPeer.class)
  void booksBalance(MeshCluster cluster) throws IOException {
    runFaults(cluster, 5);
  }

  @Tag("long")
  @MeshTest(application = ShopAtPeer.class)
  void booksBalanceForManyOrders(MeshCluster cluster) throws IOException {
    runFaults(cluster, 35);
  }

  private static void runFaults(MeshCluster cluster, int ordersPerFault) throws IOException {
    RemoteMesh mesh = RemoteMesh.at(cluster.urls().split(","));
    try (BankServer banks = new BankServer(mesh, SEED);
        Customer customer = new Customer("o", mesh, banks, SEED)) {
      List<Customer.Pair> pairs = new ArrayList<>();
      try (Workflows worker = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT)) {
        ShopAtPeer.shopOf(mesh).handleAt(worker, ShopAtPeer.KEPT_RUNS);
        pairs.add(customer.order(ordersPerFault));
      }
      for (Consumer<MeshCluster> fault : FAULTS) {
        Customer.Pair earlier = pairs.get(pairs.size() - 1);
        pairs.add(customer.order(ordersPerFault));
        earlier.decide(); // so the fault meets its listener and its undos
        fault.accept(cluster);
        cluster.awaitHealthy();
      }
      pairs.get(pairs.size() - 1).decide();
      customer.endRandomOrders();
      pairs.forEach(Customer.Pair::check);
      System.out.println(customer.closeBooks());
    }
  }

  private static void kill(MeshCluster cluster) {
    cluster.kill(1);
    cluster.restart(1);
  }

  private static void cutOff(MeshCluster cluster) {
    cluster.isolate(0);
    await("the others give the peer up")
        .atMost(TestPeer.TIMEOUT)
        .until(() -> cluster.client(1).peers().containsValue("failed"));
    cluster.heal();
  }

  private static void stop(MeshCluster cluster) {
    ((PeerProcess) cluster.peer(2)).stop();
    cluster.restart(2);
  }
}
