package dev.mesh.multijvm.growth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.node.MeshNode;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreExtension;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * A mesh of one peer in this JVM, which runs orders. An order is a saga with a tag, three steps
 * with undos, a child, and a signal that confirms it or lets it unwind.
 */
final class OrderPeer implements AutoCloseable {
  static final Kind<byte[], String> ORDER = Kind.of("order", byte[].class, String.class).exact();

  private static final Kind<String, String> SHIP =
      Kind.of("ship", String.class, String.class).exact();
  private static final Signal<Boolean> CONFIRMED = Signal.of("confirmed", Boolean.class);

  private final MeshNode node;
  private final Mesh mesh;
  private final Kind<byte[], String> order;

  /**
   * @param retention that of the orders and their children
   * @param settings in HOCON
   */
  OrderPeer(Path folder, Duration retention, String settings) {
    String own =
        """
        mesh { data-dir = "%s", http.port = 0, expect = 1 }
        pekko.remote.artery.canonical.port = %d
        """
            .formatted(folder, Ports.free());
    node = MeshNode.start(MeshNode.configuration(ConfigFactory.parseString(own + settings)));
    mesh = node.mesh().orElseThrow().ready().toCompletableFuture().join();
    order = ORDER.retention(retention);
    Kind<String, String> ship = SHIP.retention(retention);
    mesh.workflows().handle(ship, (item, steps) -> "parcel with " + item);
    mesh.workflows().handle(order, (payload, steps) -> run(steps, ship));
  }

  private static String run(Steps steps, Kind<String, String> ship) throws Exception {
    for (String name : List.of("reserve", "charge", "invoice")) {
      steps.step(
          Step.of(name, String.class, () -> steps.idempotencyKey())
              .undo(was -> steps.step("undo-" + name, () -> {})));
    }
    steps.run(ship.task("a book"));
    if (steps.signal(CONFIRMED)) {
      return "sold";
    }
    steps.unwind();
    return "undone";
  }

  static String idOf(int number) {
    return "order-" + number;
  }

  /** Starts an order whose payload cannot be compressed. */
  void start(int number, int payloadBytes) {
    byte[] payload = new byte[payloadBytes];
    new Random(number).nextBytes(payload);
    mesh.workflows().start(order.task(payload).id(idOf(number)).tag("customer", "c" + number));
  }

  /** Confirms two orders of three. */
  void decide(int number) {
    handleOf(number).signal(CONFIRMED, isConfirmed(number));
  }

  void awaitEnd(int number) {
    assertEquals(isConfirmed(number) ? "sold" : "undone", handleOf(number).result());
  }

  private static boolean isConfirmed(int number) {
    return number % 3 != 0;
  }

  private TaskHandle<String> handleOf(int number) {
    return mesh.workflows().task(order, idOf(number));
  }

  Store store() {
    return StoreExtension.get(mesh.system()).store();
  }

  @Override
  public void close() {
    node.close();
  }
}
