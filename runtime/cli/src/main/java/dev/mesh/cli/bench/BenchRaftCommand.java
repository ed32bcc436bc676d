package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.NoHttpOption;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench raft}: measures a counter that three peers replicate through the public API.
 * Each peer is a process of its own. The benchmark process is a closed-loop client: each answer
 * triggers the next command.
 */
@Command(
    name = "raft",
    description =
        "Measure the commands per second of a Raft group with three peers on this machine.")
public final class BenchRaftCommand implements Callable<Integer> {
  /** Short election time-outs, as in the benchmarks of other Raft implementations. */
  private static final String FAST_ELECTIONS =
      """
      mesh.replication.election-timeout = 150ms
      """;

  private static final int KILLS = 5;
  private static final int FAILOVER_WARM_UP_OUTSTANDING = 16;

  @Spec private CommandSpec spec;
  @Mixin private BenchOptions options;
  @Mixin NoHttpOption noHttp;

  @Option(
      names = "--failover",
      description =
          "Instead measure the time from a kill -9 of the leader to the next commit (median of 5).")
  private boolean failover;

  @Option(names = "--secure", description = "Use mutual TLS between the peers.")
  private boolean secure;

  @Override
  public Integer call() {
    options.check(spec);
    if (secure && failover) {
      throw CliException.wrongUsage("--failover does not support --secure; leave one of them out");
    }
    try (BenchMesh mesh = new BenchMesh(secure, failover ? FAST_ELECTIONS : "")) {
      mesh.start();
      return failover ? failover(mesh) : measure(mesh);
    }
  }

  private int measure(BenchMesh mesh) {
    String durability = "fsync at a majority of " + BenchMesh.REPLICAS;
    BenchReport report = new BenchReport(Console.of(spec), "raft", false, options, durability);
    SteadyRun.Outcome outcome = mesh.measure(mesh.awaitServingPorts(), report);
    report.print(outcome);
    return allApplied(outcome.counterBefore(), outcome.counted()) ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Checks that the state machine applied each acknowledged command exactly once. */
  private boolean allApplied(long counterBefore, Counted counted) {
    long applied = counted.lastCounter() - counterBefore;
    if (applied != counted.operations()) {
      Console.of(spec)
          .report("mesh: %d acknowledged but %d applied".formatted(counted.operations(), applied));
    }
    return applied == counted.operations();
  }

  private int failover(BenchMesh mesh) {
    mesh.warmUp(mesh.awaitServingPorts(), FAILOVER_WARM_UP_OUTSTANDING, options);
    List<Long> millis = new ArrayList<>();
    for (int kill = 0; kill < KILLS; kill++) {
      int leader = mesh.awaitServingPeer();
      millis.add(killAndCommit(mesh, leader));
      mesh.restart(leader);
    }
    List<Long> sorted = millis.stream().sorted().toList();
    Console console = Console.of(spec);
    if (options.json) {
      var json = Console.MAPPER.createObjectNode();
      json.put("bench", "raft-failover").put("medianMs", sorted.get(KILLS / 2));
      millis.forEach(json.putArray("ms")::add);
      json.put("electionTimeoutMs", "150-300");
      console.print(json);
    } else {
      console.print(
          ("raft failover: kill -9 of the leader to the next commit, median of %d: %d ms  %s"
                  + "  (election time-outs 150 to 300 ms)")
              .formatted(KILLS, sorted.get(KILLS / 2), millis));
    }
    return ExitCode.DONE;
  }

  private static long killAndCommit(BenchMesh mesh, int leader) {
    List<Integer> others = new ArrayList<>();
    for (int peer = 0; peer < BenchMesh.REPLICAS; peer++) {
      if (peer != leader) {
        others.add(mesh.port(peer).orElseThrow());
      }
    }
    long start = System.nanoTime();
    mesh.peers().kill(leader);
    while (others.stream().noneMatch(port -> BenchMesh.send(port, new byte[1]) > 0)) {
      Pause.millis(1);
    }
    return (System.nanoTime() - start) / 1_000_000;
  }
}
