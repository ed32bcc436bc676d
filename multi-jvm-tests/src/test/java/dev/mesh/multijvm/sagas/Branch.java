package dev.mesh.multijvm.sagas;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.testkit.sagas.Order;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.Arrays;

/**
 * A program outside the mesh that is both the client and the worker of its own kind of orders. The
 * peers run the children. A test can start it with the library of a release: {@code Branch NAME
 * URL...}.
 */
public record Branch(String name) {
  public static void main(String[] args) {
    new Branch(args[0]).open(RemoteMesh.at(Arrays.copyOfRange(args, 1, args.length)));
  }

  Kind<Errand, Void> errands() {
    return Kind.of(name + "-errand", Errand.class, Void.class);
  }

  /** Works until the result is closed. */
  public Workflows open(RemoteMesh mesh) {
    Kind<Order, String> orders = Shop.exactKind(name + "-order");
    Workflows workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    workflows.handle(orders, ShopAtPeer.shopOf(mesh)::runExact);
    workflows.handle(
        errands(),
        (errand, steps) -> {
          errand.run(workflows, orders);
          return null;
        });
    return workflows;
  }
}
