package dev.mesh.cli.demo.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;

import dev.mesh.task.DurableSteps;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import java.time.Instant;

/**
 * The workflow of an order: reserve the goods, wait for the payment, and pack. If the payment is
 * declined or the order is cancelled, a compensation releases the goods.
 */
record Orders(ShopData data) {
  static final String KIND = "order";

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

  void register(HandlerRegistry worker) {
    worker.handle(KIND, Order.class, input -> completedStage(run(input.payload(), input.task())));
  }

  private Receipt run(Order order, DurableSteps steps) throws Exception {
    Receipt receipt;
    try {
      steps.step("reserve", () -> data.reserve(order.id(), order.quantity(), order.article()));
      int cents = pay(order, steps);
      steps.publish("paid");
      Task pack = Task.of(Services.PACK, order).retries(3);
      receipt = new Receipt(order.id(), cents, steps.start("pack", pack).as(String.class).get());
    } catch (Exception e) { // a failure, or Cancelled
      steps.uncancellable(() -> steps.step("release", () -> data.deleteReservation(order.id())));
      steps.publish("released");
      throw e;
    }
    steps.step("hand-over", () -> data.deleteReservation(order.id()));
    Instant packed = steps.step("packed-at", Instant.class, Instant::now);
    steps.startDetached("mail", Services.mail(receipt, packed));
    steps.publish("packed");
    return receipt;
  }

  /** Asks the payment service, waits for its signal, and returns the amount in cents. */
  private int pay(Order order, DurableSteps steps) throws Exception {
    int cents =
        steps.step("price", Integer.class, () -> order.quantity() * data.price(order.article()));
    steps.publish("waiting for the payment");
    steps.start("payment", Task.of(Services.PAYMENT, order).retries(3));
    if (!new String(steps.signal(Services.PAYMENT), UTF_8).equals(Services.PAID)) {
      throw new PermanentFailure("the card was declined");
    }
    return cents;
  }
}
