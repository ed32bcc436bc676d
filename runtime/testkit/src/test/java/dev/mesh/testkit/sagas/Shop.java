package dev.mesh.testkit.sagas;

import dev.mesh.testkit.sagas.Order.Sort;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;

/**
 * The kinds of the sagas. An order returns the items that it keeps, separated by spaces.
 *
 * @param tick the unit of all waits
 */
public record Shop(Outside outside, Duration tick) {
  public static final Duration RUN_TIME_OUT = Duration.ofMinutes(10);

  /** Makes a listening order book one of its {@link Order#extras}: first 0, then 1. */
  public static final Signal<Integer> EXTRA = Signal.of("extra", Integer.class);

  public static final Kind<Order, String> EXACT = exactKind("exact-order");

  /** Never runs out of attempts, because nothing would compensate then. */
  static final Kind<Order, String> OLD =
      Kind.of("old-order", Order.class, String.class).retries(100);

  static final Kind<Transfer, Void> UNDO =
      Kind.of("undo-transfer", Transfer.class, Void.class).exact().retries(100);

  /** Returns a kind for {@link #runExact}. */
  public static Kind<Order, String> exactKind(String name) {
    return Kind.of(name, Order.class, String.class).exact().retries(1).timeout(RUN_TIME_OUT);
  }

  public static TypedTask<String> taskOf(Order order) {
    TypedTask<String> task = (order.sort() == Sort.OLD ? OLD : EXACT).task(order);
    if (order.sort() == Sort.LIMITED) {
      task = task.with(it -> it.limit(rootOf(order.name()), 1));
    }
    return order.key().isEmpty() ? task : task.key(order.key());
  }

  /** Returns the name of the first order, from that of a descendant, an item or a scope. */
  public static String rootOf(String name) {
    return name.split("-", 2)[0];
  }

  public void handleAt(Workflows workflows, int keptRuns) {
    workflows.handle(EXACT.keepAlive(keptRuns), this::runExact);
    workflows.handle(OLD, this::runOld);
    workflows.handle(
        UNDO,
        (transfer, steps) -> {
          steps.step("send", () -> outside.send(transfer));
          return null;
        });
  }

  public String runExact(Order order, Steps steps) throws Exception {
    return new OrderRun(this, order, steps).run();
  }

  private String runOld(Order order, Steps steps) throws Exception {
    outside.visit(new Outside.Visit(steps.id(), order.name(), List.of()));
    Order.Leg leg = order.legs().get(0);
    String item = leg.item();
    Transfer.Origin origin = new Transfer.Origin(steps.id(), false, item, 0);
    steps.sleep(tick); // a task that is lost in its very first step gets no clean-up
    try {
      steps.step(
          "book",
          () -> outside.send(new Transfer(Transfer.Type.BOOK, origin, item, List.of(item))));
      if (leg.ticks() > 1) {
        steps.sleep(tick);
      }
      return item;
    } catch (Exception failedOrCancelled) {
      Transfer release = new Transfer(Transfer.Type.RELEASE, origin, item, List.of(item));
      steps.uncancellable(() -> steps.step("release", () -> outside.send(release)));
      throw failedOrCancelled;
    }
  }
}
