package dev.mesh.multijvm.orders;

import static org.apache.pekko.http.javadsl.server.Directives.complete;
import static org.apache.pekko.http.javadsl.server.Directives.concat;
import static org.apache.pekko.http.javadsl.server.Directives.get;
import static org.apache.pekko.http.javadsl.server.Directives.onSuccess;
import static org.apache.pekko.http.javadsl.server.Directives.path;
import static org.apache.pekko.http.javadsl.server.Directives.post;
import static org.apache.pekko.http.javadsl.server.PathMatchers.integerSegment;
import static org.apache.pekko.http.javadsl.server.PathMatchers.segment;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.mesh.Mesh;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import dev.mesh.task.Tasks;
import dev.mesh.task.schedule.Schedule;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The main class of the application: {@code Orders FILE}, with the settings of this process in the
 * file.
 *
 * <ul>
 *   <li>{@code POST /orders/COUNT} accepts orders with the ids {@code order-0} to {@code
 *       order-(COUNT-1)}, and {@code POST /approvals/COUNT} approves them. Both can be repeated;
 *   <li>{@code GET /completed} returns the number of completed orders.
 * </ul>
 *
 * <p>Each step of an order appends a line {@code ORDER STEP} to the file named by the setting
 * {@code orders.journal}. On the schedule in the setting {@code orders.report}, one of the
 * processes appends the number of completed orders.
 */
final class Orders {
  private static final String KIND = "order";
  private static final String REPORT = "report";
  private static final String GROUP = "orders";

  private final Tasks tasks;
  private final Path journal;

  private Orders(Tasks tasks, Path journal) {
    this.tasks = tasks;
    this.journal = journal;
  }

  public static void main(String[] args) {
    Config config =
        ConfigFactory.parseFile(new File(args[0]))
            .withFallback(ConfigFactory.parseResources("orders.conf"))
            .withFallback(ConfigFactory.load());
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "orders", config);
    Mesh.get(system)
        .ready()
        .thenCompose(
            mesh -> {
              Path journal = Path.of(config.getString("orders.journal"));
              Orders orders = new Orders(mesh.tasks(), journal);
              mesh.tasks().handle(KIND, orders::handle);
              mesh.tasks().handle(REPORT, orders::report);
              String times = config.getString("orders.report");
              return mesh.schedules()
                  .put(Schedule.of("nightly", times, Task.of(REPORT).retries(3)))
                  .thenCompose(
                      next ->
                          Http.get(system)
                              .newServerAt("127.0.0.1", config.getInt("orders.port"))
                              .bind(orders.route()));
            })
        .whenComplete(
            (bound, failure) -> {
              if (failure != null) {
                system.log().error("The application cannot start", failure);
                system.terminate();
              }
            });
  }

  /** Handles an order. Each step runs once, unless its process dies before the step is stored. */
  private CompletionStage<byte[]> handle(TaskContext order) throws Exception {
    order.step("reserve", () -> append(order.id() + " reserve"));
    order.step("charge", () -> append(order.id() + " charge"));
    byte[] approval = order.signal("approved");
    for (String step : List.of("pack", "ship", "mail")) {
      order.step(step, () -> append(order.id() + " " + step));
    }
    return CompletableFuture.completedStage(approval);
  }

  private CompletionStage<byte[]> report(TaskContext report) {
    return completed()
        .thenApply(
            count -> {
              append(report.id() + " " + count);
              return new byte[0];
            });
  }

  private void append(String line) {
    try {
      Files.writeString(journal, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Route route() {
    return concat(
        path(
            segment("orders").slash(integerSegment()),
            count -> post(() -> onSuccess(accept(count), done -> complete("accepted")))),
        path(
            segment("approvals").slash(integerSegment()),
            count -> post(() -> onSuccess(approve(count), done -> complete("approved")))),
        path("completed", () -> get(() -> onSuccess(completed(), it -> complete(it.toString())))));
  }

  private CompletionStage<Void> accept(int count) {
    return all(count, id -> tasks.enqueue(Task.of(KIND).id(id).group(GROUP).retries(3)));
  }

  private CompletionStage<Void> approve(int count) {
    return all(count, id -> tasks.signal(id, "approved", new byte[] {1}));
  }

  private static CompletionStage<Void> all(int count, Function<String, CompletionStage<?>> call) {
    return CompletableFuture.allOf(
        IntStream.range(0, count)
            .mapToObj(i -> call.apply("order-" + i).toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  private CompletionStage<Integer> completed() {
    return tasks.group(GROUP).handle((group, failure) -> failure == null ? group.completed() : 0);
  }
}
