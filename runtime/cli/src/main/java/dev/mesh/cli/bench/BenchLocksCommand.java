package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench locks}: measures how fast sessions acquire and release locks in a mesh of three
 * peers.
 */
@Command(
    name = "locks",
    description =
        "Measure how often sessions can acquire and release a lock, with three peers on this"
            + " machine.")
public final class BenchLocksCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private BenchOptions options;

  @Option(
      names = "--contended",
      description =
          "Let all sessions compete for the same lock, and measure the time from one holder to the"
              + " next.")
  private boolean contended;

  @Option(
      names = "--follower",
      description = "Send requests to a follower of the locks' Raft group instead of its leader.")
  private boolean follower;

  @Option(names = "--http", description = HttpRun.OPTION)
  private boolean http;

  @Override
  public Integer call() {
    options.check(spec);
    if (http && follower) {
      throw CliException.wrongUsage(
          "--http spreads the clients over all peers; leave out --http or --follower");
    }
    options.payload = 1; // an empty request would ask for the number of fsyncs
    String durability = "grant and release each on disk at a majority of " + BenchMesh.REPLICAS;
    BenchReport report = new BenchReport(Console.of(spec), "locks", http, options, durability);
    if (http) {
      return new HttpRun(report, false)
          .measure(
              client -> new HttpScripts.Locks("bench-" + (contended ? 0 : client)),
              outcome -> print(outcome, report));
    }
    String use = contended ? "CONTENDED" : "SEPARATE";
    String role = follower ? "FOLLOWER" : "LEADER";
    try (BenchMesh mesh = new BenchMesh(false, "", "--locks", use, "--lock-role", role)) {
      mesh.start();
      SteadyRun.Outcome outcome = mesh.measure(mesh.awaitServingPorts(), report);
      print(outcome, report);
      return outcome.exitCode();
    }
  }

  private void print(SteadyRun.Outcome outcome, BenchReport report) {
    if (contended) {
      outcome.costs().put("handOverMicros", 1e6 / outcome.counted().perSecond());
    }
    report.print(outcome);
  }
}
