package dev.mesh.cli.demo.shop;

import dev.mesh.client.RemoteMesh;
import dev.mesh.protocols.Plural;
import dev.mesh.task.Task;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the shop's work. A batch is a task group: some orders, a dispatch that waits for all the
 * orders, and a report that the agent writes after the dispatch.
 */
record Batches(RemoteMesh mesh, ShopData data, Duration beat) {
  static final Kind<Void, String> KIND = Kind.workflow("batch", Void.class, String.class);

  private static final Kind<Dispatch, String> DISPATCH =
      Kind.job("dispatch", Dispatch.class, String.class);
  private static final int ORDERS = 8;
  private static final int BEATS_BETWEEN_ORDERS = 3;

  record Dispatch(List<String> orders) {}

  void register(Workflows workflows) {
    workflows.handle(KIND, (none, steps) -> plan(steps));
    workflows.handleJob(DISPATCH, (it, job) -> dispatch(it));
  }

  private String plan(Steps steps) throws Exception {
    long number = steps.step("number", Long.class, () -> data.count("batches"));
    Instant start = steps.now();
    String group = "batch-" + number;
    steps.step("submit", () -> submit(number, group, start));
    return group;
  }

  /** Submits the same tasks under the same ids at each call, so a repeated step adds no task. */
  private void submit(long batch, String group, Instant start) {
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < ORDERS; i++) {
      Orders.Order order = Orders.Order.numbered((batch - 1) * ORDERS + i + 1);
      Instant arrival = start.plus(beat.multipliedBy((long) i * BEATS_BETWEEN_ORDERS));
      tasks.add(Orders.KIND.task(order).id(order.id()).untyped().notBefore(arrival));
    }
    List<String> orders = tasks.stream().map(Task::id).toList();
    String dispatch = "dispatch-" + batch;
    tasks.add(
        DISPATCH
            .task(new Dispatch(orders))
            .id(dispatch)
            .untyped()
            .afterAny(orders.toArray(String[]::new)));
    tasks.add(
        ScriptedAgent.edit("reports/" + group + ".txt").id("report-" + batch).after(dispatch));
    for (Task task : tasks) {
      mesh.submit(task.group(group).retries(3).deadline(start.plus(Shop.LIFETIME)));
    }
  }

  private String dispatch(Dispatch dispatch) {
    long parcels =
        dispatch.orders().stream().filter(id -> mesh.task(id).result().isPresent()).count();
    return Plural.of(parcels, "parcel") + " for " + Plural.of(dispatch.orders().size(), "order");
  }
}
