package shop;

import dev.mesh.spring.MeshHandler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import org.springframework.stereotype.Component;

@Component
class Orders {
  record Order(String item, int count) {}

  static final Kind<Order, String> ORDER = Kind.workflow("order", Order.class, String.class);
  static final Signal<Void> PAID = Signal.of("paid", Void.class);

  private final Warehouse warehouse;

  Orders(Warehouse warehouse) {
    this.warehouse = warehouse;
  }

  @MeshHandler(value = "order", workflow = true)
  String fulfil(Order order, Steps steps) throws Exception {
    String parcel =
        steps.step("pack", String.class, () -> warehouse.pack(steps.idempotencyKey(), order));
    steps.signal(PAID);
    return "shipped " + parcel;
  }

  @MeshHandler(value = "stocktake", schedule = "${shop.stocktake:0 3 * * *}", job = true)
  void stocktake() {
    warehouse.count();
  }
}
