// A program that is not a peer. It needs only dev.mesh:mesh-client. With a running peer:
//   java -cp 'runtime/cli/target/lib/*' runtime/examples/Remote.java http://127.0.0.1:7070
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.time.Duration;

public class Remote {
  public record Order(String customer, int cents) {}

  static final Kind<Order, String> ORDER = Kind.workflow("order", Order.class, String.class);
  static final Signal<String> ADDRESS = Signal.of("address", String.class);

  static String ship(Order order, Steps steps) throws Exception {
    String payment =
        steps.step("charge", String.class, () -> charge(steps.idempotencyKey(), order.cents()));
    String address = steps.signal(ADDRESS);
    steps.step("ship", () -> send(steps.idempotencyKey(), address));
    return order.customer() + " has paid " + payment;
  }

  // These two stand for other systems, which would ignore a key that they have seen before.

  static String charge(String key, int cents) {
    System.out.println("charging with key " + key);
    return cents + " cents";
  }

  static void send(String key, String address) {
    System.out.println("shipping to " + address + " with key " + key);
  }

  public static void main(String[] urls) {
    RemoteMesh mesh = RemoteMesh.at(urls);
    if (mesh.get("hashes", "hello").isEmpty()) {
      String task = mesh.submit("sha256", "hello".getBytes(UTF_8));
      mesh.put("hashes", "hello", mesh.awaitResult(task, Duration.ofMinutes(1)));
    }
    System.out.println(new String(mesh.get("hashes", "hello").orElseThrow(), UTF_8));

    try (Workflows workflows = RemoteWorkflows.at(urls)) {
      workflows.handle(ORDER, Remote::ship);
      TaskHandle<String> order = workflows.start(ORDER.task(new Order("Ada", 4200)));
      order.signal(ADDRESS, "London");
      System.out.println(order.result());
    }
  }
}
