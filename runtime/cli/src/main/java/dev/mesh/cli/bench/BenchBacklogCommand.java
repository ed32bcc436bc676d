package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench backlog}: measures what a backlog of waiting tasks does to three peers with a
 * small heap. {@link BacklogRun} has the measurements.
 */
@Command(
    name = "backlog",
    description = "Measure three peers with 512 MiB of heap each, while many tasks wait.")
public final class BenchBacklogCommand implements Callable<Integer> {
  private static final int MAX_TASKS = 1_000_000_000;

  @Spec private CommandSpec spec;

  @Option(
      names = "--tasks",
      paramLabel = "N",
      split = ",",
      defaultValue = "1000000",
      description = "Number of waiting tasks (1000000). With several numbers, measure at each.")
  private List<Integer> sizes;

  @Option(
      names = "--payload",
      paramLabel = "BYTES",
      defaultValue = "256",
      description = "Size of each waiting task's payload, which is random (256).")
  private int payload;

  @Option(
      names = "--sleeping",
      description = "Let workflows sleep for a day, instead of tasks that start tomorrow.")
  private boolean sleeping;

  @Option(names = "--json", description = "Print a JSON object for each number of tasks.")
  private boolean json;

  @Override
  public Integer call() {
    sizes.forEach(size -> checkRange(spec, "--tasks", size, 1, MAX_TASKS));
    checkRange(spec, "--payload", payload, 1, BenchOptions.MAX_PAYLOAD);
    String backlog = sleeping ? "SLEEPING" : "TOMORROW";
    try (BenchMesh mesh =
        new BenchMesh(
            new BenchMesh.Peers(BenchMesh.REPLICAS, "-Xmx512m"),
            false,
            "",
            "--task-steps=0",
            "--backlog=" + backlog)) {
      mesh.start();
      BacklogRun run = new BacklogRun(mesh, payload, Console.of(spec)::report);
      double emptyRate = run.rate();
      for (int size : sizes.stream().sorted().toList()) {
        print(run.measureAt(size), emptyRate);
      }
      return ExitCode.DONE;
    }
  }

  private void print(BacklogRun.Figures it, double emptyRate) {
    if (json) {
      ObjectNode figures = Console.MAPPER.valueToTree(it);
      Console.of(spec).print(figures.put("bench", "backlog").put("emptyTasksPerSecond", emptyRate));
      return;
    }
    Console.of(spec)
        .print(
            String.format(
                Locale.ROOT,
                "backlog  %,d %s of %,d bytes (added %,.0f a second; %,d MiB on each disk):"
                    + "  new tasks %,.0f a second, %.2f of the empty mesh's %,.0f"
                    + "  new leader %.1f s  restart %.1f s  slowest list %.0f ms (%s)"
                    + "  (64 outstanding, warm; on disk at a majority of 3)",
                it.tasks(),
                sleeping ? "sleeping workflows" : "tasks",
                payload,
                it.addedPerSecond(),
                it.diskBytes() >> 20,
                it.tasksPerSecond(),
                it.tasksPerSecond() / emptyRate,
                emptyRate,
                it.newLeaderSeconds(),
                it.restartSeconds(),
                it.slowestList().millis(),
                it.slowestList().query()));
  }
}
