package dev.mesh.testkit.sagas;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.json.MeshJson;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.testkit.sagas.Order.Way;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Looks after one order. It tells the mesh only what the bank confirms, and reads no warning. */
public final class Operator {
  private final Workflows workflows;
  private final Bank bank;
  private final Order order;

  /** The terminated orders, whose items the mesh no longer answers for. */
  private final List<String> writtenOff = new ArrayList<>();

  private List<String> audited = List.of();

  public Operator(Workflows workflows, Bank bank, Order order) {
    this.workflows = workflows;
    this.bank = bank;
    this.order = order;
  }

  private TaskHandle<String> task(String id) {
    return workflows.task(Shop.EXACT, id);
  }

  public List<TaskView> stuckTasks() {
    return bank.tasks().stream()
        .map(it -> task(it).view())
        .map(this::orCleanup)
        .filter(TaskView::isStuck)
        .toList();
  }

  private TaskView orCleanup(TaskView task) {
    return task.status() == TaskStatus.CANCELLED
            && task.kind().equals(Shop.OLD.name())
            && history(task.id()).containsKey("cleanup:")
        ? task(task.id() + ":cleanup").view()
        : task;
  }

  /** Such a clean-up has compensated, and has then thrown its task's failure. No retry helps. */
  public boolean isSpentCleanup(TaskView stuck) {
    return stuck.id().endsWith(":cleanup")
        && history(stuck.id()).keySet().containsAll(List.of("failed:book", "release"));
  }

  /** Returns the call whose unknown outcome a stuck task complains of. */
  public Optional<String> unknownCall(TaskView stuck) {
    Map<String, String> history = history(stuck.id());
    String error = stuck.error().orElseThrow();
    return history.keySet().stream()
        .filter(it ->
            it.startsWith("unknown:")
                || (it.startsWith("announced:") && history.get(it).endsWith("once")))
        .map(it -> it.split(":", 2)[1])
        .filter(it -> !history.containsKey(it) && !history.containsKey("supplied:" + it))
        .filter(it -> error.contains(itemOf(it) + "'") && !error.contains(" undo"))
        .findFirst();
  }

  private static String itemOf(String call) {
    return call.split("~", 2)[1];
  }

  /** Supplies the outcome that a stuck task lacks, or else retries it. */
  public void free(TaskView stuck, Consumer<String> retry) {
    bank.log("STUCK " + stuck.id() + ": " + stuck.error().orElseThrow());
    if (isSpentCleanup(stuck)) {
      task(stuck.id()).terminate();
      return;
    }
    unknownCall(stuck)
        .ifPresentOrElse(it -> supply(stuck.id(), it), () -> retryWithUndos(stuck.id(), retry));
  }

  /** The retry of a parent does not run a failed child again. */
  private void retryWithUndos(String id, Consumer<String> retry) {
    history(id).keySet().stream()
        .filter(it -> it.startsWith("ended:child:" + Shop.UNDO.name()))
        .map(it -> it.replace("ended:child", id))
        .filter(it -> task(it).view().status() == TaskStatus.FAILED)
        .forEach(retry);
    if (task(id).view().isStuck()) {
      retry.accept(id);
    }
  }

  private void supply(String id, String call) {
    boolean hasBooked =
        !call.startsWith("child:")
            && bank.inquire(history(id).get("announced:" + call).split(" ", 2)[0]);
    bank.log("SUPPLY " + call + " " + hasBooked);
    task(id)
        .repair(
            hasBooked
                ? TaskRepair.supply(call, MeshJson.write(itemOf(call)))
                : TaskRepair.supplyFailure(call, "nothing is booked"));
  }

  /** Returns the failed tasks that block a key although they have nothing left to undo. */
  public List<String> tasksToSkip() {
    return order.allKeys().stream()
        .map(workflows::key)
        .filter(KeyStatus::blocked)
        .flatMap(it -> it.head().stream())
        .filter(it -> !task(it).view().isStuck())
        .toList();
  }

  public void terminate(String id) {
    task(id).terminate();
    writtenOff.add(bank.orderOf(id) + "-");
  }

  /** Checks that the bank and the keys have exactly the items that the ended order accounts for. */
  public void audit(String id) {
    assertEquals(List.of(), bank.breaches());
    List<String> accounted = new ArrayList<>(bank.committed());
    accounted.addAll(bank.refunded());
    accounted.addAll(standing(Way.PAYOUT));
    if (task(id).view().status() == TaskStatus.COMPLETED) {
      accounted.addAll(OrderRun.itemsIn(task(id).result()));
    }
    audited = counted(accounted);
    assertEquals(audited, counted(bank.standing()), "the books do not balance");

    List<String> noted =
        order.allKeys().stream()
            .flatMap(it -> workflows.key(it).stateAs(String.class).stream())
            .flatMap(it -> OrderRun.itemsIn(it).stream())
            .toList();
    assertEquals(
        counted(standing(Way.PAYOUT, Way.CREDIT)),
        counted(noted),
        "the keys' states differ from the books");
  }

  /** Checks that no late request has changed the books since the audit. Does not call the mesh. */
  public void auditAgain() {
    assertEquals(List.of(), bank.breaches());
    assertEquals(audited, counted(bank.standing()), () -> "the books have changed:\n" + bank);
  }

  private List<String> standing(Way... ways) {
    return order
        .allLegs()
        .filter(it -> List.of(ways).contains(it.way()))
        .map(Order.Leg::item)
        .filter(bank.standing()::contains)
        .toList();
  }

  private List<String> counted(List<String> items) {
    return items.stream()
        .filter(it -> writtenOff.stream().noneMatch(it::startsWith))
        .sorted()
        .toList();
  }

  private Map<String, String> history(String id) {
    Map<String, String> entries = new LinkedHashMap<>();
    for (Optional<Integer> from = Optional.of(0); from.isPresent(); ) {
      TaskHistory page = task(id).history(from.get());
      page.entries().forEach(it -> entries.put(it.name(), it.value().asUtf8()));
      from = page.next();
    }
    return entries;
  }

  /** Returns the order, the bank's journal and all histories, for the report of a failure. */
  public String describe() {
    return bank.tasks().stream()
        .map(it -> task(it).view())
        .map(it ->
            "%s %s %s %s"
                .formatted(
                    it.id(),
                    it.status(),
                    it.why().or(it::error).orElse(""),
                    history(it.id()).keySet()))
        .collect(Collectors.joining("\n", order + "\n" + bank + "\n", ""));
  }
}
