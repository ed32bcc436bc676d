package dev.mesh.multijvm.chaos.soak;

import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.multijvm.sagas.BankServer;
import dev.mesh.multijvm.sagas.Customer;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps sagas of exact kinds running, with undos, listeners and cancels. Each is audited soon after
 * its end, while the mesh still has it, and again after the last fault. Used by one thread.
 */
final class SagaLoad {
  private static final int RANDOM_ORDERS = 3;
  private static final Duration PAUSE = Duration.ofSeconds(4);

  private final Findings findings;
  private final BankServer banks;
  private final Clients clients;
  private final List<Customer> customers = new ArrayList<>();

  /**
   * Starts the customers. They call the peer that no fault hits, because an audit needs fresh
   * reads.
   */
  SagaLoad(SoakMesh mesh, Findings findings, long seed) throws IOException {
    List<URI> spared = List.of(mesh.addresses().get(0).base());
    RemoteMesh remote = new RemoteMesh(new MeshClient(spared, Credentials.NONE, Caller.PATIENCE));
    this.findings = findings;
    this.banks = new BankServer(remote, seed);
    this.clients = new Clients(findings);
    for (String name : List.of("ada", "bob")) {
      Customer customer = new Customer(name, remote, banks, seed + customers.size());
      customers.add(customer);
      clients.repeat("sagas", PAUSE, () -> shop(customer));
    }
  }

  private static void shop(Customer customer) {
    Customer.Pair pair = customer.order(RANDOM_ORDERS);
    customer.endRandomOrders();
    pair.decide();
    pair.check();
  }

  /** Waits for the open orders, and checks the books of all. */
  void finish() throws InterruptedException {
    try (banks) {
      clients.stop();
      customers.forEach(it -> it.closeBooks().forEach(findings::count));
    } finally {
      customers.forEach(Customer::close);
    }
  }
}
