package shop;

import dev.mesh.spring.MeshHandler;
import dev.mesh.task.DurableSteps;
import org.springframework.stereotype.Component;

@Component
class Orders {
  record Order(String item, int count) {}

  private final Warehouse warehouse;

  Orders(Warehouse warehouse) {
    this.warehouse = warehouse;
  }

  @MeshHandler(value = "order", stickyCancel = true)
  String fulfil(Order order, DurableSteps steps) throws Exception {
    String parcel = steps.step("pack", String.class, () -> warehouse.pack(order));
    steps.signal("paid");
    return "shipped " + parcel;
  }

  @MeshHandler(value = "stocktake", schedule = "${shop.stocktake:0 3 * * *}")
  void stocktake() {
    warehouse.count();
  }
}
