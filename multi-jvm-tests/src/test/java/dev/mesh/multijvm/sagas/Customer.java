package dev.mesh.multijvm.sagas;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.ClientException;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.multijvm.sagas.Errand.Action;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.testkit.TestPeer;
import dev.mesh.testkit.sagas.Operator;
import dev.mesh.testkit.sagas.Order;
import dev.mesh.testkit.sagas.Orders;
import dev.mesh.testkit.sagas.Shop;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Places orders at the {@link ShopAtPeer}, and audits them. A random order may end in any way, with
 * an operator's help, but its books must balance. The orders of a {@link Pair} must also come to a
 * known end by themselves. Used by one thread.
 */
public final class Customer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Customer.class);
  private static final Duration PATIENCE = TestPeer.TIMEOUT.multipliedBy(2);

  private final String name;
  private final RemoteMesh mesh;
  private final Workflows workflows;
  private final BankServer banks;
  private final SplittableRandom random;
  private final List<Placed> openRandomOrders = new ArrayList<>();
  private final List<Operator> audited = new ArrayList<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private int randomOrders;
  private int safeOrders;

  private record Placed(String id, Order order, Operator operator) {}

  /**
   * @param name begins the names of the orders, and has no hyphen
   */
  public Customer(String name, RemoteMesh mesh, BankServer banks, long seed) {
    this.name = name;
    this.mesh = mesh;
    this.workflows = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT);
    this.banks = banks;
    this.random = new SplittableRandom(seed);
  }

  /** Two listening orders that stay open until one is completed, and the other is cancelled. */
  public final class Pair {
    private final Consumer<Errand> client;
    private final Placed kept;
    private final Placed cancelled;

    private Pair(Consumer<Errand> client) {
      this.client = client;
      this.kept = startSafeOrder(client);
      this.cancelled = startSafeOrder(client);
    }

    private Pair awaitListeners() {
      for (Placed it : List.of(kept, cancelled)) {
        String extra = it.order().extras().get(0);
        awaitFor(List.of(it), "a listener books", () -> banks.bankOf(extra).hasHeardOf(extra));
      }
      return this;
    }

    /** Sends the last signal and the cancel. */
    public void decide() {
      client.accept(new Errand(Action.COMPLETE, kept.order()));
      client.accept(new Errand(Action.CANCEL, cancelled.order()));
    }

    /** Waits for the ends of a decided pair, and audits them. */
    public void check() {
      checkEnd(kept, TaskStatus.COMPLETED);
      checkEnd(cancelled, TaskStatus.CANCELLED);
      String items = workflows.task(Shop.EXACT, kept.id()).result();
      assertTrue(kept.order().extras().stream().allMatch(items::contains), items);
    }
  }

  /** Starts a pair and this many random orders, of which it cancels a third while steps work. */
  public Pair order(int count) {
    Pair pair = new Pair(errand -> errand.run(workflows, Shop.EXACT));
    List<String> toCancel = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String id = startRandomOrder(++randomOrders);
      if (randomOrders % 3 == 1) {
        toCancel.add(id);
      }
    }
    pair.awaitListeners();
    toCancel.forEach(mesh::cancelIfOpen);
    return pair;
  }

  /** Starts a pair whose client and worker is a branch. */
  public Pair orderAt(Branch branch) {
    return new Pair(errand ->
        assertDoesNotThrow(() -> workflows.start(branch.errands().task(errand)).result(PATIENCE)))
        .awaitListeners();
  }

  private Placed startSafeOrder(Consumer<Errand> client) {
    Order order = Orders.drawSafe(random, name + "safe" + ++safeOrders);
    banks.spare(order.name());
    client.accept(new Errand(Action.OPEN, order));
    return withOperator(order.name(), order);
  }

  private String startRandomOrder(int number) {
    boolean listens = number % 4 == 0;
    Order order =
        listens ? Orders.drawListening(random, name + number) : Orders.draw(random, name + number);
    TypedTask<String> task = Shop.taskOf(order).id(order.name());
    Instant deadline = Instant.now().plusMillis(1_000L + random.nextInt(5_000));
    String id = number % 5 == 0 ? startWithDeadline(task, deadline) : workflows.start(task).id();
    openRandomOrders.add(withOperator(id, order));
    attempt(() -> sendExtras(id, listens ? 1 : 0));
    return id;
  }

  /** An election may outlast the deadline. The mesh then refuses it, and the order gets none. */
  private String startWithDeadline(TypedTask<String> task, Instant deadline) {
    try {
      return workflows.start(task.with(it -> it.deadline(deadline))).id();
    } catch (TasksException refused) {
      if (refused.code() != TasksException.Code.INVALID || Instant.now().isBefore(deadline)) {
        throw refused;
      }
      counts.merge("deadlines refused", 1L, Long::sum);
      return workflows.start(task).id();
    }
  }

  private Placed withOperator(String id, Order order) {
    return new Placed(id, order, new Operator(workflows, banks.bankOf(order.name()), order));
  }

  private void sendExtras(String id, int count) {
    for (int number = 0; number < count; number++) {
      Errand.sendExtra(workflows.task(Shop.EXACT, id), number);
    }
  }

  /** Helps the random orders to their ends, and audits them. */
  public void endRandomOrders() {
    List<Placed> all = List.copyOf(openRandomOrders);
    List<Placed> open = new ArrayList<>(all);
    openRandomOrders.clear();
    awaitFor(
        open,
        "all orders end",
        () -> {
          open.removeIf(this::hasEndedForGood);
          open.forEach(it -> attempt(() -> help(it)));
          return open.isEmpty();
        });
    all.forEach(this::audit);
  }

  private boolean hasEndedForGood(Placed placed) {
    TaskView task = mesh.task(placed.id());
    return task.status().terminal() && !task.isStuck();
  }

  private void help(Placed placed) {
    for (TaskView stuck : placed.operator().stuckTasks()) {
      placed.operator().free(stuck, mesh::retry);
      counts.merge("stuck tasks freed", 1L, Long::sum);
    }
    placed.operator().tasksToSkip().forEach(mesh::skip);
    sendExtras(placed.id(), placed.order().extras().size());
  }

  /** Makes calls that the order may overtake. They are repeated for as long as it stays open. */
  private static void attempt(Runnable calls) {
    try {
      calls.run();
    } catch (TasksException | ClientException refused) {
      LOG.info("A call was refused: {}", refused.getMessage());
    }
  }

  private void checkEnd(Placed placed, TaskStatus expected) {
    assertEquals(expected, mesh.await(placed.id(), PATIENCE).status(), placed.operator()::describe);
    audit(placed);
  }

  private void audit(Placed placed) {
    assertDoesNotThrow(() -> placed.operator().audit(placed.id()), placed.operator()::describe);
    audited.add(placed.operator());
    counts.merge("sagas " + mesh.task(placed.id()).status().text(), 1L, Long::sum);
  }

  /**
   * Checks that all orders were audited, and that their books still balance. Returns the counts of
   * their ends.
   */
  public Map<String, Long> closeBooks() {
    awaitFor(List.of(), "the bank is idle", () -> banks.transfersUnderWay() == 0);
    audited.forEach(Operator::auditAgain);
    assertEquals(randomOrders + safeOrders, audited.size(), "audited orders");
    return counts;
  }

  private static void awaitFor(List<Placed> orders, String what, Callable<Boolean> condition) {
    assertDoesNotThrow(
        () ->
            await(what)
                .atMost(PATIENCE)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(ShopAtPeer.TICK.multipliedBy(2))
                .until(condition),
        () ->
            orders.stream().map(it -> it.operator().describe()).collect(Collectors.joining("\n")));
  }

  @Override
  public void close() {
    workflows.close();
  }
}
