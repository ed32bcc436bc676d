package orders;

import dev.mesh.spring.MeshHandler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import org.springframework.stereotype.Component;

@Component
class Orders {
  record Order(String customer, int parcels) {}

  static final Kind<Order, String> ORDER = Kind.of("order", Order.class, String.class).exact();

  @MeshHandler(value = "order", exact = true)
  String fulfil(Order order, Steps steps) throws Exception {
    String receipt = steps.step("charge", String.class, () -> charge(order.customer()));
    for (int i = 1; i <= order.parcels(); i++) {
      int parcel = i;
      steps.withId(parcel).step("pack", () -> pack(parcel));
    }
    return "shipped with " + receipt;
  }

  private String charge(String customer) {
    System.out.println("charging " + customer);
    return "a receipt for " + customer;
  }

  private void pack(int parcel) throws InterruptedException {
    System.out.println("packing parcel " + parcel);
    Thread.sleep(1000);
  }
}
