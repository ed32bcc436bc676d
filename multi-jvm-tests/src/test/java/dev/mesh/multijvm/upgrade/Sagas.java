package dev.mesh.multijvm.upgrade;

import dev.mesh.client.RemoteMesh;
import dev.mesh.multijvm.sagas.BankServer;
import dev.mesh.multijvm.sagas.Branch;
import dev.mesh.multijvm.sagas.Customer;
import dev.mesh.multijvm.sagas.Customer.Pair;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The exact sagas of an upgrade, with undos, listeners and cancels. They run at the peers, and at a
 * {@link Branch} of each build. Some stay open for one stage, and others until the level has risen.
 */
final class Sagas implements AutoCloseable {
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);
  private static final Branch RELEASED = new Branch("released");
  private static final Branch CURRENT = new Branch("current");

  private final BankServer banks;
  private final Customer customer;
  private final Workflows currentBranch;
  private final ChildJvm releasedBranch;
  private final List<Pair> brief = new ArrayList<>();
  private final List<Pair> lasting = new ArrayList<>();

  Sagas(UpgradedMesh mesh, Path release) throws IOException {
    RemoteMesh remote = RemoteMesh.at(mesh.urls().toArray(String[]::new));
    banks = new BankServer(remote, SEED);
    customer = new Customer("o", remote, banks, SEED);
    currentBranch = CURRENT.open(remote);
    releasedBranch = mesh.start(RELEASED, release);
  }

  /** Begins brief and lasting sagas, and returns while steps work. */
  void beginStage() {
    brief.addAll(orderEverywhere());
    lasting.add(customer.order(2));
  }

  /** Begins sagas that belong to no stage, and returns the action that ends them. */
  Runnable begin() {
    List<Pair> pairs = new ArrayList<>(orderEverywhere());
    return () -> end(pairs);
  }

  private List<Pair> orderEverywhere() {
    return List.of(customer.order(0), customer.orderAt(CURRENT), customer.orderAt(RELEASED));
  }

  void endStage() {
    end(brief);
  }

  void endLasting() {
    end(lasting);
    customer.endRandomOrders();
  }

  void closeBooks() {
    System.out.println(customer.closeBooks());
  }

  private static void end(List<Pair> pairs) {
    pairs.forEach(Pair::decide);
    pairs.forEach(Pair::check);
    pairs.clear();
  }

  @Override
  public void close() {
    releasedBranch.close();
    currentBranch.close();
    customer.close();
    banks.close();
  }
}
