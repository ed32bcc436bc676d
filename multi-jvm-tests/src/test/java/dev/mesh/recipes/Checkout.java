package dev.mesh.recipes;

import dev.mesh.task.DurableSteps;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.ArrayDeque;
import java.util.Deque;

/** The recipe "Saga". */
class Checkout {
  record Order(String item, long cents) {}

  interface Shop {
    void reserve(String id, String item);

    void release(String id);

    String charge(String id, long cents);

    void refund(String id);
  }

  static final Kind<Order, String> BUY = Kind.of("buy", Order.class, String.class).exact();

  static void register(Workflows workflows, Shop shop) {
    workflows.handle(
        BUY,
        (order, steps) -> {
          String id = steps.id() + "/" + steps.uuid();
          Deque<DurableSteps.Action> undo = new ArrayDeque<>();
          try {
            undo.push(() -> steps.step("release", () -> shop.release(id)));
            steps.step("reserve", () -> shop.reserve(id, order.item()));
            undo.push(() -> steps.step("refund", () -> shop.refund(id)));
            return steps.step("charge", String.class, () -> shop.charge(id, order.cents()));
          } catch (Exception failedOrCancelled) {
            for (var compensation : undo) {
              steps.uncancellable(compensation);
            }
            throw failedOrCancelled;
          }
        });
  }
}
