package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.HttpLoad;
import dev.mesh.cli.bench.load.HttpScript;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.bench.load.SteadyRun.Outcome;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.client.worker.WorkerOptions;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A benchmark with {@code --http}: starts fresh peers with {@code mesh up} and default settings,
 * and loads them over HTTP as soon as they are ready.
 */
final class HttpRun {
  static final String OPTION =
      "Start ordinary peers, and spread the clients over their HTTP ports, instead of using the"
          + " Java API.";

  /** Keeps a whole run, with the start of the peers, to about a minute. */
  private static final Duration MAX_WARM_UP = Duration.ofSeconds(30);

  private static final Duration DEADLINE = HttpScripts.WAIT.plusSeconds(5);

  private final BenchReport report;
  private final boolean secure;

  HttpRun(BenchReport report, boolean secure) {
    this.report = report;
    this.secure = secure;
  }

  /**
   * Runs the benchmark and returns its exit code. Any failed request fails the run, even during the
   * warm-up.
   *
   * @param scripts makes the script for a client's number
   * @param print prints the outcome
   */
  int measure(IntFunction<HttpScript> scripts, Consumer<Outcome> print) {
    return measure(worker -> {}, scripts, print);
  }

  /** Runs the benchmark with handlers in this process, outside the mesh. */
  int measure(
      Consumer<Workflows> handlers, IntFunction<HttpScript> scripts, Consumer<Outcome> print) {
    BenchMesh.Peers peers = new BenchMesh.Peers(BenchMesh.REPLICAS, "");
    try (LocalMesh mesh = BenchMesh.prepare(LocalMesh.upCommand(), peers, secure, "")) {
      mesh.startAll(BenchMesh.READY_TIMEOUT);
      RemoteMesh remote = new RemoteMesh(new MeshClient(mesh.urls(), mesh.credentials(), DEADLINE));
      try (Workflows worker = RemoteWorkflows.of(remote, WorkerOptions.DEFAULT)) {
        handlers.accept(worker);
        return load(mesh, scripts, print);
      }
    }
  }

  private int load(LocalMesh mesh, IntFunction<HttpScript> scripts, Consumer<Outcome> print) {
    BenchOptions options = report.options();
    List<MeshClient> peers =
        mesh.urls().stream()
            .map(url -> new MeshClient(List.of(url), mesh.credentials(), Duration.ZERO))
            .toList();
    SteadyRun.Usage usage = new SteadyRun.Usage(mesh::processorTimes, () -> syncs(peers));
    List<HttpScript> clients = IntStream.range(0, options.outstanding).mapToObj(scripts).toList();
    HttpLoad load = new HttpLoad(mesh.urls(), mesh.credentials().tls(), clients, DEADLINE);
    try {
      Outcome outcome =
          new SteadyRun(load, usage)
              .measure(options.warmUp(MAX_WARM_UP), options.duration(), report::printFirst);
      print.accept(outcome);
      return load.firstFailure().isPresent() ? ExitCode.FAILED : outcome.exitCode();
    } finally {
      load.firstFailure()
          .ifPresent(why -> report.console().report("mesh: the first failed request was " + why));
    }
  }

  private static long syncs(List<MeshClient> peers) {
    return peers.stream()
        .mapToLong(peer -> peer.get("/v1/metrics").at("/store/syncs").asLong())
        .sum();
  }
}
