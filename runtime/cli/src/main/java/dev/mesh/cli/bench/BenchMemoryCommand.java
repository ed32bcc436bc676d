package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.Console;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mesh bench memory}: measures the writes to the shared memory of three peers. */
@Command(
    name = "memory",
    description =
        "Measure the writes per second to the shared memory of three peers on this machine.")
public final class BenchMemoryCommand implements Callable<Integer> {
  private static final int NAMESPACES = 16;
  private static final int KEYS = 1000;

  @Spec private CommandSpec spec;
  @Mixin private BenchOptions options;

  @Option(names = "--http", description = HttpRun.OPTION)
  private boolean http;

  @Option(names = "--secure", description = "Use mutual TLS between the peers, and for HTTP.")
  private boolean secure;

  /** Spreads writes over a fixed set of namespaces. */
  public static String namespace(long number) {
    return "bench-" + (number % NAMESPACES);
  }

  /** Spreads writes over a fixed set of keys, so that the memory does not grow. */
  public static String key(long number) {
    return "key-" + (number % KEYS);
  }

  @Override
  public Integer call() {
    options.check(spec);
    checkRange(spec, "--payload", options.payload, 1, BenchOptions.MAX_PAYLOAD);
    String durability = "value on disk at a majority of " + BenchMesh.REPLICAS;
    BenchReport report = new BenchReport(Console.of(spec), "memory", http, options, durability);
    if (http) {
      return new HttpRun(report, secure)
          .measure(client -> new HttpScripts.Puts(client, options.payload), report::print);
    }
    try (BenchMesh mesh = new BenchMesh(secure, "", "--puts")) {
      mesh.start();
      SteadyRun.Outcome outcome = mesh.measure(List.of(mesh.awaitPort(0)), report);
      report.print(outcome);
      return outcome.exitCode();
    }
  }
}
