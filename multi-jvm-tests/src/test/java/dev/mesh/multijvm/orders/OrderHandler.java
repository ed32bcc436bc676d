package dev.mesh.multijvm.orders;

import dev.mesh.task.PermanentFailure;
import dev.mesh.task.TaskContext;
import dev.mesh.task.TypedHandler;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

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

  /** Handles the same orders with an exact kind, whose name is {@code exact-} and this one. */
  void handleExact(Workflows workflows, String kind) {
    workflows.handle(Kind.of("exact-" + kind, Order.class, String.class).exact(), this::runExact);
  }

  /** Leaves the compensation to undos, and the shipping to a listener. */
  private String runExact(Order order, Steps task) throws Exception {
    task.step(
        Step.of("reserve", () -> book(task, "reserve", order.items()))
            .undo(was -> step(task, "release", order.items())));
    try {
      task.step(Step.of("charge", () -> charge(task, order)).undo(was -> refund(task, order)));
    } catch (PermanentFailure declined) {
      task.sleep(Duration.ofMillis(100));
      task.unwind();
      return "declined";
    }
    AtomicBoolean isShipped = new AtomicBoolean();
    task.listen(
        Signal.of("approved", Boolean.class),
        approved -> {
          step(task, "ship", order.items());
          isShipped.set(true);
        });
    task.until(isShipped::get);
    return "shipped";
  }

  private void refund(TaskContext task, Order order) throws Exception {
    if (order.covered()) {
      step(task, "refund", order.cents());
    }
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
