package dev.mesh.remote;

import dev.mesh.Mesh;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Measures tasks whose steps all block at once, at an embedded peer, for benchmarks.md. The
 * arguments are a new folder, the number of tasks, and {@code on} or {@code off} for virtual
 * threads. Needs Linux.
 */
final class BlockingSteps {
  private BlockingSteps() {}

  public static void main(String[] arguments) throws Exception {
    int count = Integer.parseInt(arguments[1]);
    Mesh mesh =
        Mesh.builder(Path.of(arguments[0])).set("mesh.tasks.virtual-threads", arguments[2]).start();
    CountDownLatch blocked = new CountDownLatch(count);
    CountDownLatch release = new CountDownLatch(1);
    Kind<Integer, Boolean> kind = Kind.of("block", Integer.class, Boolean.class).concurrency(count);
    Step<Boolean> block =
        Step.of(
            "block",
            Boolean.class,
            () -> {
              blocked.countDown();
              return release.await(10, TimeUnit.MINUTES);
            });
    List<TaskHandle<Boolean>> runs = submit(mesh.workflows(), kind, count);

    long startNanos = System.nanoTime();
    mesh.workflows().handle(kind, (number, steps) -> steps.step(block));
    blocked.await(100, TimeUnit.SECONDS);
    System.out.printf(
        "%d block after %d ms%n", count - blocked.getCount(), millisSince(startNanos));
    printMemory();

    startNanos = System.nanoTime();
    release.countDown();
    runs.forEach(TaskHandle::result);
    System.out.printf("all have ended after another %d ms%n", millisSince(startNanos));
    int peak = ManagementFactory.getThreadMXBean().getPeakThreadCount();
    System.out.printf("at most %d platform threads%n", peak);
    mesh.workflows().close();
  }

  private static List<TaskHandle<Boolean>> submit(
      Workflows workflows, Kind<Integer, Boolean> kind, int count) {
    List<TaskHandle<Boolean>> runs = new ArrayList<>();
    while (runs.size() < count) {
      IntStream.range(runs.size(), Math.min(count, runs.size() + 500))
          .mapToObj(i -> workflows.startAsync(kind.task(i)).toCompletableFuture())
          .toList()
          .forEach(it -> runs.add(it.join()));
    }
    return runs;
  }

  private static void printMemory() throws Exception {
    ManagementFactory.getMemoryMXBean().gc();
    long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    System.out.printf("heap: %d MiB%n", heap >> 20);
    Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(it -> it.startsWith("VmRSS") || it.startsWith("Threads"))
        .forEach(System.out::println);
  }

  private static long millisSince(long startNanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
  }
}
