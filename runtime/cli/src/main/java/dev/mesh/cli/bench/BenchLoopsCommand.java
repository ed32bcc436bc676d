package dev.mesh.cli.bench;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench loops}: compares a turn of a long workflow with a turn of a short one. A turn
 * is a wait and a step. {@link LoopRun} has the measurement.
 */
@Command(name = "loops", description = "Measure what a turn costs in a short and a long workflow.")
final class BenchLoopsCommand implements Callable<Integer> {
  private static final int MAX_STEPS = 15_000;
  private static final int MAX_WORKFLOWS = 1_000;
  private static final int MAX_TURNS_EACH = 4_000;
  private static final Duration RETRY_TIME = Duration.ofMinutes(1);

  @Spec private CommandSpec spec;

  @Option(
      names = "--steps",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Number of earlier steps of each long workflow (10000).")
  private int steps;

  @Option(
      names = "--workflows",
      paramLabel = "N",
      defaultValue = "1",
      description = "Number of workflows that run side by side (1).")
  private int workflows;

  @Option(
      names = "--turns",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Least number of turns to measure at each length, and to warm up with (1000).")
  private int turns;

  @Option(names = "--keep-alive", description = "Keep the runs alive through their waits.")
  private boolean keepAlive;

  @Option(names = "--signals", description = "Let each turn wait for a request, and not sleep.")
  private boolean signals;

  @Option(names = "--remote", description = "Run the handler outside the mesh, in this process.")
  private boolean remote;

  @Option(names = "--json", description = "Print the results as a JSON object.")
  private boolean json;

  @Override
  public Integer call() {
    checkRange(spec, "--steps", steps, LoopRun.SHORT, MAX_STEPS);
    checkRange(spec, "--workflows", workflows, 1, MAX_WORKFLOWS);
    checkRange(spec, "--turns", turns, 1, workflows * MAX_TURNS_EACH);
    int kept = keepAlive ? workflows : 0;
    String[] options = remote ? new String[0] : new String[] {"--loops=" + kept};
    try (BenchMesh bench = new BenchMesh(false, "", options)) {
      bench.start();
      LocalMesh peers = bench.peers();
      IntStream.range(0, peers.size()).forEach(bench::awaitPort);
      RemoteMesh mesh =
          new RemoteMesh(new MeshClient(peers.urls(), peers.credentials(), RETRY_TIME));
      try (Workflows client = RemoteWorkflows.of(mesh, WorkerOptions.DEFAULT)) {
        if (remote) {
          BenchLoop.handle(client, kept);
        }
        measure(new LoopRun(client, processesOf(peers), workflows, signals));
      }
    }
    return ExitCode.DONE;
  }

  private static List<ProcessHandle> processesOf(LocalMesh peers) {
    return Stream.concat(
            IntStream.range(0, peers.size()).mapToObj(it -> peers.process(it).toHandle()),
            Stream.of(ProcessHandle.current()))
        .toList();
  }

  private void measure(LoopRun run) {
    int windows = 1 + (turns - 1) / (workflows * LoopRun.WINDOW);
    var _ = run.ofShort(windows); // the warm-up
    ProcessCost early = run.ofShort(windows);
    ProcessCost late = run.ofLong(steps, windows);
    Console console = Console.of(spec);
    if (json) {
      ObjectNode figures = Console.MAPPER.createObjectNode().put("bench", "loops");
      figures.put("steps", steps).put("workflows", workflows).putPOJO("shortTurn", early);
      console.print(figures.putPOJO("longTurn", late));
      return;
    }
    console.print(line(LoopRun.SHORT, early));
    console.print(line(steps, late));
    console.print(
        "(%,d workflows, %s %s; results of %d bytes, on disk at a majority of %d; all processes, warm)"
            .formatted(
                workflows,
                keepAlive ? "kept alive" : "replayed",
                remote ? "outside the mesh" : "in the peers",
                BenchLoop.RESULT_BYTES,
                BenchMesh.REPLICAS));
  }

  private static String line(int earlier, ProcessCost cost) {
    return String.format(
        Locale.ROOT,
        "loops  a turn after %,6d steps:  %.2f ms of processor time  %,d bytes sent or written  %,d to disk",
        earlier,
        cost.processorNanos() / 1e6,
        cost.outputBytes(),
        cost.diskBytes());
  }
}
