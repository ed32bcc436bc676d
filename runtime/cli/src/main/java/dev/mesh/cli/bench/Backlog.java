package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.task.Task;
import dev.mesh.task.Tasks;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** The tasks that wait in {@code mesh bench backlog}. */
public enum Backlog {
  /** Tasks that start in a day. */
  TOMORROW,
  /** Workflows that have stored a step, and sleep for a day. */
  SLEEPING;

  /** The end of the name of the file with the port of a peer's {@link #service}. */
  public static final String PORT_SUFFIX = ".backlog";

  private static final String KIND = "backlog";
  private static final Duration DAY = Duration.ofDays(1);

  /** Returns a service that adds a task for each request, with as many random bytes as it has. */
  public BenchServer.Service service(Tasks tasks) {
    tasks.handle(
        KIND,
        context -> {
          if (context.payload().length > 0) {
            context.step("first", () -> new byte[16]);
            context.sleep(DAY);
          }
          return CompletableFuture.completedStage(new byte[0]);
        });
    AtomicLong added = new AtomicLong();
    return request -> {
      byte[] payload = new byte[request.length()];
      ThreadLocalRandom.current().nextBytes(payload);
      Task task = Task.of(KIND).payload(payload);
      if (this == TOMORROW) {
        return tasks.enqueue(task.notBefore(Instant.now().plus(DAY))).thenApply(done -> 1L);
      }
      // A task without a payload ends at once. Awaiting one now and then keeps the submissions
      // from running ahead of the handlers, so that the workflows really sleep.
      boolean waits = added.incrementAndGet() % 20 == 0;
      return tasks
          .enqueue(task)
          .thenCompose(done ->
              waits
                  ? tasks.submit(Task.of(KIND)).thenApply(ran -> 1L)
                  : CompletableFuture.completedStage(1L));
    };
  }
}
