package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.JournalBench;
import dev.mesh.cli.bench.load.NoHttpOption;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code mesh bench journal}: measures persistent actors on the local journal. */
@Command(
    name = "journal",
    description = "Measure persistent actors on the local journal, each with one event in flight.")
public final class BenchJournalCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private BenchOptions options;
  @Mixin NoHttpOption noHttp;

  @Override
  public Integer call() {
    options.check(spec);
    Path folder = Folders.createTemporary("bench");
    try {
      BenchReport report =
          new BenchReport(Console.of(spec), "journal", false, options, "fsync on one disk");
      Counted first = run(folder, SteadyRun.FIRST).counted();
      report.printFirst(first);
      Duration warmUp = options.warmUp.orElse(SteadyRun.FIRST);
      if (!warmUp.equals(SteadyRun.FIRST)) {
        run(folder, warmUp.minus(SteadyRun.FIRST));
      }
      long busyBefore = processorNanos();
      JournalBench.Result result = run(folder, options.duration());
      long busy = processorNanos() - busyBefore;
      report.print(
          new SteadyRun.Outcome(
              new SteadyRun.WarmUp(first, warmUp), result.counted(), 0, costs(result, busy)));
      return ExitCode.DONE;
    } finally {
      Folders.delete(folder);
    }
  }

  private JournalBench.Result run(Path folder, Duration duration) {
    return JournalBench.run(
        folder, new JournalBench.Load(options.outstanding, options.payload, duration));
  }

  private static Map<String, Double> costs(JournalBench.Result result, long busyNanos) {
    Map<String, Double> costs = new LinkedHashMap<>();
    costs.put("fsyncsPerSecond", result.syncs() / result.counted().seconds());
    costs.put("eventsPerFsync", (double) result.counted().operations() / result.syncs());
    costs.put("cpuMicrosPerOp", busyNanos / 1e3 / result.counted().operations());
    return costs;
  }

  private static long processorNanos() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }
}
