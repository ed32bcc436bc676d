package orders;

import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;

class Orders {
  record Order(String customer, int parcels) {}

  static final Kind<Order, String> ORDER = Kind.workflow("order", Order.class, String.class);

  String fulfil(Order order, Steps steps) throws Exception {
    String receipt =
        steps.step("charge", String.class, () -> charge(steps.idempotencyKey(), order.customer()));
    for (int i = 1; i <= order.parcels(); i++) {
      int parcel = i;
      steps.withId(parcel).step("pack", () -> pack(steps.idempotencyKey(), parcel));
    }
    return "shipped with " + receipt;
  }

  // These two stand for other systems, which would ignore a key that they have seen before.

  private String charge(String key, String customer) {
    System.out.println("charging " + customer + " with key " + key);
    return "a receipt for " + customer;
  }

  private void pack(String key, int parcel) throws InterruptedException {
    System.out.println("packing parcel " + parcel + " with key " + key);
    Thread.sleep(1000);
  }
}
