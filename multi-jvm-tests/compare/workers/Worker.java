import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;

/** The Java worker of cost.py. */
public final class Worker {
  record Order(String customer, int cents) {}

  private static final Kind<Order, Order> TASK = kind("task");
  private static final Kind<Order, Order> EXACT_TASK = kind("exact-task").exact();
  private static final Request<Integer, Order> QUOTE =
      Request.of("quote", Integer.class, Order.class);

  public static void main(String[] args) throws InterruptedException {
    var mesh = RemoteMesh.at(System.getenv("MESH_URL"));
    var workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT.concurrency(8));
    workflows.handle(TASK, (order, steps) -> addCent(order));
    workflows.handle(EXACT_TASK, (order, steps) -> addCent(order));
    workflows.handle(kind("workflow"), (order, steps) -> workflow(order, steps, TASK));
    workflows.handle(
        kind("exact-workflow").exact(), (order, steps) -> workflow(order, steps, EXACT_TASK));
    workflows.handle(kind("saga").exact(), Worker::saga);
    Thread.currentThread().join();
  }

  private static Order workflow(Order order, Steps steps, Kind<Order, Order> child)
      throws Exception {
    for (int i = 0; i < 5; i++) {
      Order before = order;
      order = steps.step("add-" + i, Order.class, () -> addCent(before));
    }
    return steps.start("child", child.task(order)).get();
  }

  private static Order saga(Order order, Steps steps) throws Exception {
    Order[] refunded = {order};
    Step<Order> add =
        Step.of("add", Order.class, () -> addCent(order))
            .undo(
                was -> {
                  refunded[0] = steps.step("refund", Order.class, () -> addCent(refunded[0]));
                  steps.publish(refunded[0]);
                });
    for (int i = 0; i < 5; i++) {
      steps.withId(i).step(add);
    }
    steps.listen(QUOTE, request -> request.reply(order));
    steps.until(() -> false);
    return order;
  }

  private static Order addCent(Order order) {
    return new Order(order.customer(), order.cents() + 1);
  }

  private static Kind<Order, Order> kind(String load) {
    return Kind.of("java-" + load, Order.class, Order.class);
  }
}
