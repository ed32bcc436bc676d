package dev.mesh.cli.demo;

import static dev.mesh.cli.demo.Story.await;
import static dev.mesh.cli.demo.Story.awaitValue;
import static dev.mesh.cli.demo.Story.check;
import static java.util.stream.Collectors.toMap;

import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.demo.orders.Booking;
import dev.mesh.cli.demo.orders.Deploy;
import dev.mesh.cli.demo.orders.OrderSaga;
import dev.mesh.cli.demo.orders.OrderSaga.Order;
import dev.mesh.cli.demo.orders.OrderSaga.Receipt;
import dev.mesh.cli.demo.orders.Partner;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.json.MeshJson;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * {@code mesh demo --orders}: sagas outlast a killed peer, a declined card and a bad deploy. The
 * peers run the {@link OrderSaga}, and this process plays the bank and the warehouse.
 */
final class OrdersScene implements Scene {
  private static final int PEERS = 3;
  private static final int TEAPOT_EUROS = 24;
  private static final List<Order> ORDERS =
      IntStream.rangeClosed(1, 30).mapToObj(OrdersScene::order).toList();
  private static final Order DECLINED = order(7);
  private static final Order INTERRUPTED = order(20);
  private static final List<Order> PAID =
      ORDERS.stream().filter(it -> !it.equals(DECLINED)).toList();

  /** The scene should not wait 10 s until the others notice the killed peer. */
  private static final String SETTINGS = "mesh.heartbeat { interval = 500ms, timeout = 3s }";

  record Facts(
      int orders,
      int completed,
      String declined,
      String killed,
      int repeatedCharges,
      String alert,
      int euros,
      int teapots) {}

  private final CompletableFuture<String> killed = new CompletableFuture<>();

  private static Order order(int number) {
    int teapots = number % 3 + 1;
    return new Order("order-" + number, teapots, teapots * TEAPOT_EUROS);
  }

  @Override
  public LocalMesh prepare(Path folder) {
    return Scene.peers(DemoPeer.command(folder), folder, PEERS, SETTINGS);
  }

  @Override
  public Facts play(LocalMesh mesh, Story story) {
    try (Partner warehouse = new Partner(any -> false, any -> {});
        Partner bank =
            new Partner(it -> it.order().equals(DECLINED.id()), it -> killCaller(mesh, it))) {
      RemoteMesh remote =
          new RemoteMesh(new MeshClient(mesh.urls(), Credentials.NONE, Story.PATIENCE));
      return new Play(mesh, remote, story, warehouse, bank).run();
    }
  }

  /** Kills a peer at the worst moment: the bank has the money, but the mesh does not know it. */
  private void killCaller(LocalMesh mesh, Booking charge) {
    if (charge.order().equals(INTERRUPTED.id()) && !killed.isDone()) {
      IntStream.range(0, PEERS)
          .filter(it -> mesh.name(it).equals(charge.caller()))
          .forEach(it -> killed.complete(mesh.kill(it)));
    }
  }

  /** The acts of the scene, with the running peers and partners. */
  private final class Play {
    private final LocalMesh mesh;
    private final RemoteMesh remote;
    private final Story story;
    private final Partner warehouse;
    private final Partner bank;

    Play(LocalMesh mesh, RemoteMesh remote, Story story, Partner warehouse, Partner bank) {
      this.mesh = mesh;
      this.remote = remote;
      this.story = story;
      this.warehouse = warehouse;
      this.bank = bank;
    }

    Facts run() {
      placeOrders();
      outlastTheKill();
      undoTheDeclinedOrder();
      String alert = deployATypo();
      List<Order> sold = rollBack();
      compareBooks(sold);
      return new Facts(
          ORDERS.size(),
          sold.size(),
          DECLINED.id(),
          killed.join(),
          bank.repeats().size(),
          alert,
          sum(bank.standing()),
          sum(warehouse.standing()));
    }

    private void placeOrders() {
      deploy(false);
      story.tell(
          """
          The peers run a shop for teapots. Its warehouse and its bank are outside the mesh.
          Each order is a saga: reserve the goods, charge the card, and wait for the parcel.
          %d orders come in.
          """
              .formatted(ORDERS.size()));
      Map<String, ?> refused =
          remote.submitAll(
              ORDERS.stream().map(it -> OrderSaga.KIND.task(it).id(it.id()).untyped()).toList());
      check(refused.isEmpty(), "the mesh has refused " + refused);
    }

    private void outlastTheKill() {
      await("the bank has charged " + INTERRUPTED.id(), killed::isDone);
      story.tell(
          """

          1. A crash. The bank takes %d EUR for %s. Before it can answer: kill -9 %s
          """
              .formatted(INTERRUPTED.euros(), INTERRUPTED.id(), killed.join()));
      Booking repeat =
          awaitValue(
              "another peer repeats the charge with its key",
              () ->
                  bank.repeats().stream()
                      .filter(it -> it.order().equals(INTERRUPTED.id()))
                      .findFirst());
      story.tell(
          """
             %s takes the order over, and repeats the charge with the same idempotency key.
             The bank knows that key, and takes nothing more. Two peers carry on.
          """
              .formatted(repeat.caller()));
    }

    private void undoTheDeclinedOrder() {
      TaskView task = remote.await(DECLINED.id(), Story.PATIENCE);
      check(task.status() == TaskStatus.FAILED, DECLINED.id() + " is " + task.status());
      check(
          warehouse.cancelled().equals(Map.of(DECLINED.id(), DECLINED.teapots())),
          "the warehouse has released " + warehouse.cancelled());
      story.tell(
          """

          2. A declined card. The bank refuses to charge %s, so that order fails.
             Its undo gives %d teapots back to the warehouse.
          """
              .formatted(DECLINED.id(), DECLINED.teapots()));
    }

    /** Returns the text of the alert. */
    private String deployATypo() {
      await("all other orders are paid", () -> bank.standing().size() == PAID.size());
      deploy(true);
      story.tell(
          """

          3. A bad deploy. The peers get code with a typo, and then the %d parcels leave.
          """
              .formatted(PAID.size()));
      for (int i = 0; i < PAID.size(); i++) {
        remote.signal(PAID.get(i).id(), OrderSaga.SHIPPED.name(), MeshJson.write("#" + (1001 + i)));
      }
      String alert = awaitValue("an alert counts all paid orders", this::alertOfAll);
      check(bank.cancelled().isEmpty(), "the bank has refunded " + bank.cancelled());
      story.tell(
          """
             Each order throws an exception, but none fails, and none is refunded. The mesh alerts:
             %s
          """
              .formatted(alert));
      return alert;
    }

    private Optional<String> alertOfAll() {
      return new RemoteOperator(remote.client())
          .status().value().alerts().listed().stream()
              .filter(it -> it.type().equals(Alert.WAITING_FOR_FIX))
              .map(Alert::what)
              .filter(it -> it.startsWith(PAID.size() + " "))
              .findFirst();
    }

    /** Returns the orders that the receipts name. */
    private List<Order> rollBack() {
      story.tell("\n4. A rollback. The peers get the old code again.");
      deploy(false);
      List<Order> sold =
          PAID.stream()
              .map(it -> remote.result(it.id(), Story.PATIENCE).as(Receipt.class).order())
              .toList();
      story.tell("   All %d orders go on by themselves, and complete.".formatted(sold.size()));
      return sold;
    }

    private void compareBooks(List<Order> sold) {
      story.tell(
          "\n5. The books. The shop's receipts are compared with the partners' own records.");
      Table table = new Table("partner", "in the receipts", "at the partner");
      compare(table, "bank (EUR)", sold, Order::euros, bank);
      compare(table, "warehouse (teapots)", sold, Order::teapots, warehouse);
      story.show(table);
      story.tell("The books agree for each order: nothing was lost, and nobody has paid twice.");
    }

    private void deploy(boolean hasTypo) {
      DemoPeer.deploy(mesh, new Deploy(warehouse.url(), bank.url(), hasTypo));
    }
  }

  private static void compare(
      Table table,
      String name,
      List<Order> sold,
      Function<Order, Integer> amount,
      Partner partner) {
    Map<String, Integer> ours = sold.stream().collect(toMap(Order::id, amount));
    Map<String, Integer> theirs = partner.standing();
    check(
        ours.equals(theirs),
        "the receipts say %s, but the %s has %s".formatted(ours, name, theirs));
    table.row(name, sum(ours), sum(theirs));
  }

  private static int sum(Map<String, Integer> amounts) {
    return amounts.values().stream().mapToInt(Integer::intValue).sum();
  }
}
