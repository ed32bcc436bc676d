package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.spec.LedgerId;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench tasks}: measures how many tasks per second three peers take from submission to
 * result. Each peer is a separate process. With {@code --failover}, it measures how soon the tasks
 * of a killed or frozen peer run on another peer, with the settings of {@code config/fast.conf}.
 */
@Command(
    name = "tasks",
    description = "Measure the tasks per second of three peers on this machine.")
public final class BenchTasksCommand implements Callable<Integer> {
  private static final int PEERS = 3;
  private static final int MAX_PEERS = 32;
  private static final int RUNS = 5;
  private static final Kind<byte[], byte[]> OUTSIDE =
      Kind.of("outside", byte[].class, byte[].class);

  /**
   * The number of task slots of each peer. One peer can run all tasks of a {@link FailoverRun}, so
   * no task waits for a slot after a failure.
   */
  private static final int SLOTS = 2 * FailoverRun.TASKS;

  private static final String SETTINGS =
      """
      include file("%s")
      mesh.tasks.slots = %d
      """;

  @Spec private CommandSpec spec;

  @Option(
      names = "--failover",
      description =
          "Instead measure the time from the failure of a peer until all of the peer's tasks run"
              + " elsewhere (median of 5).")
  private boolean failover;

  @Option(
      names = "--freeze",
      description = "Freeze peers (SIGSTOP) instead of killing them (SIGKILL).")
  private boolean freeze;

  @Option(
      names = "--steps",
      paramLabel = "N",
      defaultValue = "0",
      description = "Number of durable steps of each task (0).")
  private int steps;

  @Option(
      names = "--peers",
      paramLabel = "N",
      description =
          "Number of peers (3). With this option or --ledgers, every peer submits tasks, and the"
              + " result lists the processor time of each peer.")
  private Optional<Integer> peers = Optional.empty();

  @Option(
      names = "--ledgers",
      paramLabel = "N",
      description = "Number of ledgers, each with three replicas (1).")
  private Optional<Integer> ledgers = Optional.empty();

  @Mixin private BenchOptions options;

  @Option(names = "--http", description = HttpRun.OPTION)
  private boolean http;

  @Option(
      names = "--remote",
      description =
          "Like --http, but the handler runs outside the mesh, in this process. It may have --steps.")
  private boolean remote;

  @Option(
      names = "--exact",
      description =
          "Like --remote, but with an exact kind: each step has an undo, a listener runs one more"
              + " step, and every second task is cancelled.")
  private boolean exact;

  @Option(names = "--secure", description = "Use mutual TLS between the peers, and for HTTP.")
  private boolean secure;

  @Override
  public Integer call() {
    if ((remote || exact) && (isSpread() || failover)) {
      throw CliException.wrongUsage(
          "%s does not support --peers, --ledgers and --failover; leave them out"
              .formatted(exact ? "--exact" : "--remote"));
    }
    if (isSpread() && (http || failover)) {
      throw CliException.wrongUsage(
          "%s does not support --peers and --ledgers; leave them out"
              .formatted(http ? "--http" : "--failover"));
    } else if (!failover) {
      return exact ? measureSagas() : measureRate();
    }
    if (http || options.warmUp.isPresent()) {
      throw CliException.wrongUsage(
          "--failover does not support %s; leave one of them out"
              .formatted(http ? "--http" : "--warm-up"));
    }
    String fast = LocalMesh.projectFolder().resolve("config/fast.conf").toString();
    try (LocalMesh mesh =
        new LocalMesh(
            LocalMesh.upCommand(),
            "",
            Folders.createTemporary("bench"),
            PEERS,
            SETTINGS.formatted(fast, SLOTS))) {
      mesh.onSignal(mesh::stop);
      mesh.startAll(BenchMesh.READY_TIMEOUT);
      return measure(mesh);
    }
  }

  private boolean isSpread() {
    return peers.isPresent() || ledgers.isPresent();
  }

  /** Measures the rate of tasks that run at all peers. */
  private int measureRate() {
    options.check(spec);
    checkRange(spec, "--steps", steps, 0, History.MAX);
    checkRange(spec, "--peers", peers.orElse(PEERS), PEERS, MAX_PEERS);
    checkRange(spec, "--ledgers", ledgers.orElse(1), 1, LedgerId.MAX_COUNT);
    if (http && !remote && steps > 0) {
      throw CliException.wrongUsage(
          "--http runs echo tasks, which have no steps; leave out --http or --steps " + steps);
    }
    String durability = "task and result each on disk at a majority of " + BenchMesh.REPLICAS;
    BenchReport report =
        new BenchReport(
            Console.of(spec),
            remote ? "tasks-remote" : "tasks",
            http || remote,
            options,
            durability);
    if (http || remote) {
      return new HttpRun(report, secure)
          .measure(
              remote ? this::handleOutside : none -> {},
              client ->
                  new HttpScripts.Tasks(
                      remote ? OUTSIDE.name() : "echo", client, options.payload, HttpScripts.WAIT),
              report::print);
    }
    String settings =
        "mesh.replication { ledgers = %d, ledger-replicas = %d }"
            .formatted(ledgers.orElse(1), BenchMesh.REPLICAS);
    try (BenchMesh mesh =
        new BenchMesh(
            new BenchMesh.Peers(peers.orElse(PEERS), ""),
            secure,
            settings,
            "--task-steps",
            Integer.toString(steps))) {
      mesh.start();
      SteadyRun.Outcome outcome =
          isSpread() ? mesh.measureAll(report) : mesh.measure(List.of(mesh.awaitPort(0)), report);
      report.print(outcome);
      return outcome.exitCode();
    }
  }

  private int measureSagas() {
    options.check(spec);
    checkRange(spec, "--steps", steps, 0, BenchSaga.MAX_STEPS);
    String durability = "each step, signal and undo on disk at a majority of " + BenchMesh.REPLICAS;
    BenchReport report =
        new BenchReport(Console.of(spec), "tasks-exact", true, options, durability);
    return new HttpRun(report, secure)
        .measure(
            worker -> BenchSaga.handleAt(worker, steps),
            client -> new HttpScripts.Sagas(client, options.payload, steps),
            report::print);
  }

  private void handleOutside(Workflows worker) {
    worker.handle(
        OUTSIDE,
        (payload, task) -> {
          for (int step = 0; step < steps; step++) {
            task.step("nothing", () -> {});
          }
          return payload;
        });
  }

  private int measure(LocalMesh mesh) {
    List<Double> seconds = new ArrayList<>();
    long acceptedTwice = 0;
    int moved = 0;
    for (int run = 0; run < RUNS; run++) {
      FailoverRun.Outcome outcome = new FailoverRun(mesh, run, freeze).measure();
      seconds.add(outcome.seconds());
      moved += outcome.moved();
      acceptedTwice += outcome.acceptedTwice();
    }
    double median = seconds.stream().sorted().toList().get(RUNS / 2);
    String fault = freeze ? "SIGSTOP" : "kill -9";
    Console console = Console.of(spec);
    if (options.json) {
      var figures = Console.MAPPER.createObjectNode();
      figures.put("bench", "tasks-failover").put("fault", fault).put("medianSeconds", median);
      seconds.forEach(figures.putArray("seconds")::add);
      console.print(figures.put("tasksMoved", moved).put("acceptedTwice", acceptedTwice));
    } else {
      console.print(
          String.format(
              Locale.ROOT,
              "tasks failover: from %s until all the peer's tasks run elsewhere, median of %d:"
                  + " %.1f s  %s  %d tasks moved, %d results accepted twice"
                  + "  (heartbeat time-out 2 s)",
              fault,
              RUNS,
              median,
              seconds.stream().map(s -> String.format(Locale.ROOT, "%.1f", s)).toList(),
              moved,
              acceptedTwice));
    }
    return acceptedTwice == 0 ? ExitCode.DONE : ExitCode.FAILED;
  }
}
