package shop;

import dev.mesh.Mesh;
import dev.mesh.task.Task;
import java.util.concurrent.CompletionStage;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import shop.Orders.Order;

@RestController
class OrderRoutes {
  private final Mesh mesh;

  OrderRoutes(Mesh mesh) {
    this.mesh = mesh;
  }

  @PostMapping("/orders/{id}")
  CompletionStage<String> place(@PathVariable String id, @RequestBody Order order) {
    return mesh.tasks().enqueue(Task.of("order", order).id(id)).thenApply(done -> "placed");
  }

  @PostMapping("/orders/{id}/payment")
  CompletionStage<String> pay(@PathVariable String id) {
    return mesh.tasks().signal(id, "paid", new byte[0]).thenApply(done -> "paid");
  }
}
