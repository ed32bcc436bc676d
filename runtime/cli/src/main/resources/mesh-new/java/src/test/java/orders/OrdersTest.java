package orders;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.testkit.workflow.WorkflowKit;
import dev.mesh.workflow.TaskHandle;
import org.junit.jupiter.api.Test;

class OrdersTest {
  @Test
  void shipsAnOrder() throws Exception {
    // Runs twice: straight through, and with a replay after each step.
    WorkflowKit.bothWays(kit -> {
      kit.workflows().handle(Orders.ORDER, new Orders()::fulfil);
      TaskHandle<String> order =
          kit.workflows().start(Orders.ORDER.task(new Orders.Order("Ada", 1)));
      assertEquals("shipped with a receipt for Ada", order.result());
    });
  }
}
