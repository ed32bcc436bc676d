package dev.mesh.multijvm.orders;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.steps.Cancelled;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reserves the items of an order, charges for them, and ships them after the signal "approved". A
 * declined charge or a cancel undoes what was done.
 *
 * @param worker the name of this process in the books
 */
record OrderHandler(Books books, String worker) implements TypedHandler<Order> {
  static final String KIND = "order";

  /** The time that the warehouse and the bank take to answer. */
  private static final long ANSWER_MILLIS = 10;

  @Override
  public CompletionStage<String> handle(Input<Order> input) throws Exception {
    TaskContext task = input.task();
    Order order = input.payload();
    try {
      step(task, "reserve", order.items());
      task.step("charge", () -> charge(task, order));
      task.signal("approved");
    } catch (PermanentFailure declined) {
      task.sleep(Duration.ofMillis(100)); // the next run, at any worker, must see the same failure
      step(task, "release", order.items());
      return CompletableFuture.completedStage("declined");
    } catch (Cancelled cancelled) {
      step(task, "refund", order.cents());
      step(task, "release", order.items());
      throw cancelled;
    }
    step(task, "ship", order.items());
    return CompletableFuture.completedStage("shipped");
  }

  private void charge(TaskContext task, Order order) throws IOException, InterruptedException {
    book(task, order.covered() ? "charge" : "decline", order.cents());
    if (!order.covered()) {
      throw new PermanentFailure("the bank has declined the charge");
    }
  }

  private void step(TaskContext task, String effect, int amount) throws Exception {
    task.step(effect, () -> book(task, effect, amount));
  }

  private void book(TaskContext task, String effect, int amount)
      throws IOException, InterruptedException {
    books.add(new Books.Entry(task.id(), effect, amount, worker));
    Thread.sleep(ANSWER_MILLIS);
  }
}
