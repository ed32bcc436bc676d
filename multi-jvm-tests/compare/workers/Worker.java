import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;

/** The Java worker of cost.py. */
public final class Worker {
  record Order(String customer, int cents) {}

  private static final Kind<Order, Order> TASK = kind("java-task");

  public static void main(String[] args) throws InterruptedException {
    var mesh = RemoteMesh.at(System.getenv("MESH_URL"));
    var workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT.concurrency(8));
    workflows.handle(TASK, (order, steps) -> addCent(order));
    workflows.handle(kind("java-workflow"), Worker::workflow);
    Thread.currentThread().join();
  }

  private static Order workflow(Order order, Steps steps) throws Exception {
    for (int i = 0; i < 5; i++) {
      Order before = order;
      order = steps.step("add-" + i, Order.class, () -> addCent(before));
    }
    return steps.start("child", TASK.task(order)).get();
  }

  private static Order addCent(Order order) {
    return new Order(order.customer(), order.cents() + 1);
  }

  /** Uses reflection, because this file is also compiled with releases that lack exact kinds. */
  @SuppressWarnings("unchecked")
  private static Kind<Order, Order> kind(String name) {
    Kind<Order, Order> kind = Kind.of(name, Order.class, Order.class);
    try {
      return System.getenv("EXACT").isEmpty()
          ? kind
          : (Kind<Order, Order>) Kind.class.getMethod("exact").invoke(kind);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this build has no exact kinds; leave out --exact", e);
    }
  }
}
