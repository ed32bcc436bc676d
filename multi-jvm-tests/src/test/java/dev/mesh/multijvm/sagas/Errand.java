package dev.mesh.multijvm.sagas;

import dev.mesh.testkit.sagas.Order;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;

/**
 * A client's calls for a listening order. An errand is data, so that a {@link Branch} can run it.
 */
record Errand(Action action, Order order) {
  enum Action {
    OPEN,
    COMPLETE,
    CANCEL
  }

  /** Makes the calls, which are safe to repeat. */
  void run(Workflows client, Kind<Order, String> kind) {
    TaskHandle<String> task = client.task(kind, order.name());
    switch (action) {
      case OPEN -> sendExtra(client.start(kind.task(order).id(order.name())), 0);
      case COMPLETE -> sendExtra(task, 1);
      case CANCEL -> task.cancelIfOpen();
    }
  }

  static void sendExtra(TaskHandle<String> task, int number) {
    task.signal(Shop.EXTRA, number, "extra-" + number);
  }
}
