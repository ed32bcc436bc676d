package dev.mesh.task.schedule;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.Mesh;
import dev.mesh.MeshOfOne;
import dev.mesh.persistence.Stages;
import dev.mesh.task.Task;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** One peer keeps 100,000 schedules through a restart, and runs them all. Prints the times. */
@Tag("long")
@Isolated
@Timeout(600)
class ManySchedulesTest {
  private static final int COUNT = 100_000;
  private static final int AT_ONCE = 500;
  private static final Duration PREPARATION = Duration.ofSeconds(90);

  @TempDir private Path folder;
  private Instant stepStart;

  @Test
  void keepsAndRunsThemAll() throws InterruptedException {
    Instant due = Instant.ofEpochSecond(Instant.now().plus(PREPARATION).getEpochSecond());
    List<String> names = IntStream.range(0, COUNT).mapToObj("tenant-%06d"::formatted).toList();
    try (MeshOfOne application = MeshOfOne.start(folder, "")) {
      putAll(Stages.await(application.mesh().ready()).schedules(), names, due);
    }
    try (MeshOfOne application = MeshOfOne.start(folder, "")) {
      AtomicInteger runs = new AtomicInteger();
      Mesh mesh = Stages.await(application.mesh().ready());
      stepStart = Instant.now();
      mesh.tasks()
          .handle(
              "count",
              task -> {
                runs.incrementAndGet();
                return CompletableFuture.completedStage(new byte[0]);
              });
      Stages.await(mesh.schedules().page(Optional.empty(), Schedules.MAX_PAGE));
      report("from ready to the first page");
      assertEquals(
          names, Stages.await(mesh.schedules().list()).stream().map(Schedule::name).toList());
      report("listing all");
      System.gc();
      long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      System.out.printf(
          "heap: %d MiB, %s before the time%n", heap >> 20, Duration.between(Instant.now(), due));
      stepStart = due;
      await().atMost(scaledSeconds(300)).until(() -> runs.get() == COUNT);
      report("running all");
    }
  }

  /** An interval that is as long as the time since 1970 has its first time then. */
  private void putAll(Schedules schedules, List<String> names, Instant due)
      throws InterruptedException {
    String when = "every " + Duration.ofSeconds(due.getEpochSecond());
    stepStart = Instant.now();
    for (int first = 0; first < COUNT; first += AT_ONCE) {
      List<Instant> times =
          Stages.await(
              Stages.each(
                  names.subList(first, first + AT_ONCE),
                  name -> schedules.put(Schedule.of(name, when, Task.of("count").payload(name)))));
      assertEquals(due, times.get(AT_ONCE - 1), "this machine needs a longer preparation");
    }
    report("putting all");
  }

  private void report(String step) {
    System.out.printf("%s: %d ms%n", step, Duration.between(stepStart, Instant.now()).toMillis());
    stepStart = Instant.now();
  }
}
