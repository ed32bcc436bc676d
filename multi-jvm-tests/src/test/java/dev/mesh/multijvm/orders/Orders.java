package dev.mesh.multijvm.orders;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.task.Task;
import dev.mesh.task.schedule.Schedule;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Handles orders at an embedded peer: {@code Orders FILE}, with the settings of this process in the
 * file. Clients and other workers use the peer's own HTTP server. On the schedule in the setting
 * {@code orders.report}, one of the processes adds a report to the books.
 */
final class Orders {
  private static final String REPORT = "report";
  private static final String WORKER = "embedded";

  private Orders() {}

  public static void main(String[] args) {
    Config config =
        ConfigFactory.parseFile(new File(args[0]))
            .withFallback(ConfigFactory.parseResources("orders.conf"))
            .withFallback(ConfigFactory.load());
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "orders", config);
    Mesh.get(system)
        .ready()
        .thenCompose(mesh -> start(mesh, config.getConfig("orders")))
        .whenComplete((started, failure) -> {
          if (failure != null) {
            system.log().error("The application cannot start", failure);
            system.terminate();
          }
        });
  }

  private static CompletionStage<?> start(Mesh mesh, Config settings) {
    Books books = new Books(Path.of(settings.getString("books")));
    OrderHandler handler = new OrderHandler(books, WORKER);
    mesh.tasks().handle(OrderHandler.KIND, Order.class, handler);
    handler.handleExact(mesh.workflows(), OrderHandler.KIND);
    mesh.tasks()
        .handle(
            REPORT,
            task -> {
              books.add(new Books.Entry(task.id(), REPORT, 0, WORKER));
              return CompletableFuture.completedStage(new byte[0]);
            });
    return mesh.schedules()
        .put(Schedule.of("nightly", settings.getString(REPORT), Task.of(REPORT).retries(3)));
  }
}
