package dev.mesh.cli.demo.orders;

import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;

/**
 * The workflow of an order: reserve the goods, charge the card, and wait for the parcel. If the
 * order fails or is cancelled, the mesh runs the undos.
 *
 * @param hasTypo whether this is the code of the bad deploy
 */
public record OrderSaga(PartnerClient warehouse, PartnerClient bank, boolean hasTypo)
    implements Handler<OrderSaga.Order, OrderSaga.Receipt> {
  public static final Kind<Order, Receipt> KIND =
      Kind.workflow("order", Order.class, Receipt.class);
  public static final Signal<String> SHIPPED = Signal.of("shipped", String.class);

  public record Order(String id, int teapots, int euros) {}

  public record Receipt(Order order, int parcel) {}

  @Override
  public Receipt run(Order order, Steps steps) throws Exception {
    steps.step(
        Step.of("reserve", () -> warehouse.book(steps.idempotencyKey(), order.id, order.teapots))
            .undo(was -> steps.step("release", () -> warehouse.cancel(was.key()))));
    steps.step(
        Step.of("charge", () -> bank.book(steps.idempotencyKey(), order.id, order.euros))
            .undo(was -> steps.step("refund", () -> bank.cancel(was.key()))));
    String label = steps.signal(SHIPPED); // such as "#1042"
    return new Receipt(order, Integer.parseInt(label.substring(hasTypo ? 0 : 1)));
  }
}
