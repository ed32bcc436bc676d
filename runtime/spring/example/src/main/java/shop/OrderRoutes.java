package shop;

import dev.mesh.workflow.Workflows;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import shop.Orders.Order;

@RestController
class OrderRoutes {
  private final Workflows workflows;

  OrderRoutes(Workflows workflows) {
    this.workflows = workflows;
  }

  @PostMapping("/orders/{id}")
  String place(@PathVariable String id, @RequestBody Order order) {
    workflows.start(Orders.ORDER.task(order).id(id));
    return "placed";
  }

  @PostMapping("/orders/{id}/payment")
  String pay(@PathVariable String id) {
    workflows.task(Orders.ORDER, id).signal(Orders.PAID, null, "payment");
    return "paid";
  }
}
