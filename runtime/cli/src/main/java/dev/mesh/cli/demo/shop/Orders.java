package dev.mesh.cli.demo.shop;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;

/**
 * The workflow of an order: reserve the goods, wait for the payment, and pack. If the payment is
 * declined or the order is cancelled, an undo releases the goods.
 */
record Orders(ShopData data) {
  static final Kind<Order, Receipt> KIND = Kind.workflow("order", Order.class, Receipt.class);

  /** Tells whether the card was charged. */
  static final Signal<Boolean> PAYMENT = Signal.of("payment", Boolean.class);

  record Order(long number, String article, int quantity) {
    /** Makes up an order. */
    static Order numbered(long number) {
      return new Order(number, Offers.article(number), (int) (number % 3) + 1);
    }

    String id() {
      return "order-" + number;
    }
  }

  record Receipt(String order, int cents, String parcel) {}

  void register(Workflows workflows) {
    workflows.handle(KIND, this::run);
  }

  private Receipt run(Order order, Steps steps) throws Exception {
    steps.step(
        Step.of("reserve", () -> data.reserve(order.id(), order.quantity(), order.article()))
            .undo(was -> release(order, steps)));
    int cents = pay(order, steps);
    steps.publish("paid");
    String parcel = steps.start("pack", Services.PACK.task(order)).get();
    Receipt receipt = new Receipt(order.id(), cents, parcel);
    steps.step("hand-over", () -> data.deleteReservation(order.id()));
    steps.startDetached("mail", Services.mail(receipt, steps.now()));
    steps.publish("packed");
    return receipt;
  }

  private void release(Order order, Steps steps) throws Exception {
    steps.step("release", () -> data.deleteReservation(order.id()));
    steps.publish("released");
  }

  /** Asks the payment service, waits for its signal, and returns the amount in cents. */
  private int pay(Order order, Steps steps) throws Exception {
    int cents =
        steps.step("price", Integer.class, () -> order.quantity() * data.price(order.article()));
    steps.publish("waiting for the payment");
    steps.start("payment", Services.PAYMENT.task(order));
    if (!steps.signal(PAYMENT)) {
      throw new PermanentFailure("the card was declined");
    }
    return cents;
  }
}
