package dev.mesh.recipes;

import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;

/** The recipe "Saga". */
class Checkout {
  record Order(String item, long cents) {}

  interface Shop {
    String reserve(String key, String item);

    void release(String key);

    String charge(String key, long cents);

    void refund(String key);
  }

  static final Kind<Order, String> BUY = Kind.workflow("buy", Order.class, String.class);

  static void register(Workflows workflows, Shop shop) {
    workflows.handle(
        BUY,
        (order, steps) -> {
          steps.step(
              Step.of(
                      "reserve",
                      String.class,
                      () -> shop.reserve(steps.idempotencyKey(), order.item()))
                  .undo(was -> steps.step("release", () -> shop.release(was.key()))));
          return steps.step(
              Step.of(
                      "charge",
                      String.class,
                      () -> shop.charge(steps.idempotencyKey(), order.cents()))
                  .undo(was -> steps.step("refund", () -> shop.refund(was.key()))));
        });
  }
}
