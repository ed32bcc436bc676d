// A program that is not a peer. It needs only dev.mesh:mesh-client. With a running peer:
//   java -cp 'runtime/cli/target/lib/*' runtime/examples/Remote.java http://127.0.0.1:7070
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;

import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorker;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import java.time.Duration;

public class Remote {
  public record Order(String customer, int cents) {}

  static String ship(Order order, TaskContext steps) throws Exception {
    String payment = steps.step("charge", String.class, () -> order.cents() + " cents");
    String address = new String(steps.signal("address"), UTF_8);
    steps.step("ship", () -> System.out.println("shipping to " + address));
    return order.customer() + " has paid " + payment;
  }

  public static void main(String[] urls) {
    RemoteMesh mesh = RemoteMesh.at(urls);
    if (mesh.get("hashes", "hello").isEmpty()) {
      String task = mesh.submit("sha256", "hello".getBytes(UTF_8));
      mesh.put("hashes", "hello", mesh.awaitResult(task, Duration.ofMinutes(1)));
    }
    System.out.println(new String(mesh.get("hashes", "hello").orElseThrow(), UTF_8));

    try (RemoteWorker worker = RemoteWorker.of(mesh)) {
      worker.handle("order", Order.class, in -> completedStage(ship(in.payload(), in.task())));
      String id = mesh.submit(Task.of("order", new Order("Ada", 4200)).retries(3));
      mesh.signal(id, "address", "London".getBytes(UTF_8));
      System.out.println(mesh.result(id, Duration.ofMinutes(1)).as(String.class));
    }
  }
}
