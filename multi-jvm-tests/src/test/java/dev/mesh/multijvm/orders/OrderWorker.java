package dev.mesh.multijvm.orders;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Workflows;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;

/** Handles orders outside the mesh: {@code OrderWorker BOOKS URL...}. */
final class OrderWorker {
  private OrderWorker() {}

  public static void main(String[] args) {
    RemoteMesh mesh = RemoteMesh.at(Arrays.copyOfRange(args, 1, args.length));
    WorkerOptions options =
        WorkerOptions.DEFAULT.concurrency(4).sessionTimeout(Duration.ofSeconds(5));
    RemoteWorker worker = RemoteWorker.of(mesh, options);
    OrderHandler handler = new OrderHandler(new Books(Path.of(args[0])), "java");
    worker.handle(OrderHandler.KIND, Order.class, handler);
    worker.handle("java-order", Order.class, handler);
    Workflows workflows = RemoteWorkflows.of(mesh, options);
    handler.handleExact(workflows, OrderHandler.KIND);
    handler.handleExact(workflows, "java-order");
  }
}
