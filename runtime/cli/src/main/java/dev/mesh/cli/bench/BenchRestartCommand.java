package dev.mesh.cli.bench;

import static dev.mesh.cli.bench.BacklogRun.secondsSince;
import static dev.mesh.cli.bench.BenchMesh.READY_TIMEOUT;
import static dev.mesh.cli.client.PlainText.format;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.bench.load.NoHttpOption;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.operator.RemoteOperator;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code mesh bench restart}: measures the longest time that a client waits during a rolling
 * restart. Restarts three peers in turn with SIGTERM, each as soon as {@code mesh status} reports
 * that a peer can safely stop. Meanwhile, clients send requests to the other two peers.
 */
@Command(
    name = "restart",
    description = "Measure the longest delay of a request during a rolling restart.")
public final class BenchRestartCommand implements Callable<Integer> {
  private static final int PEERS = 3;
  private static final long POLL_MILLIS = 200;
  private static final double MILLIS_PER_SECOND = 1e3;

  @Spec private CommandSpec spec;
  @Mixin NoHttpOption noHttp;

  @Option(
      names = "--rounds",
      defaultValue = "1",
      description = "How often to restart each peer (1).")
  private int rounds;

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      defaultValue = "10s",
      description = "How long the clients work before the first restart (10s).")
  private Duration warmUp;

  @Option(names = "--keep", description = "Keep the peers' data and log files.")
  private boolean keep;

  @Option(names = "--json", description = "Print a JSON object for each restart.")
  private boolean json;

  @Override
  public Integer call() {
    LocalMesh mesh =
        new LocalMesh(LocalMesh.upCommand(), "", Folders.createTemporary("bench"), PEERS, "");
    mesh.onSignal(mesh::killAll);
    try {
      mesh.startAll(READY_TIMEOUT);
      measure(mesh);
    } finally {
      mesh.killAll();
      if (keep) {
        Console.of(spec).report("mesh: the peers' files are kept in " + mesh.folder());
      } else {
        mesh.delete();
      }
    }
    return ExitCode.DONE;
  }

  private void measure(LocalMesh mesh) {
    try (RestartLoad load = new RestartLoad(mesh.urls())) {
      load.start();
      Pause.millis(warmUp.toMillis());
      for (int restart = 0; restart < rounds * PEERS; restart++) {
        restart(mesh, restart % PEERS, load);
      }
    }
  }

  private void restart(LocalMesh mesh, int peer, RestartLoad load) {
    load.useOnly(othersThan(mesh, peer));
    awaitSafeToStop(mesh, peer);
    for (RestartLoad.Kind kind : RestartLoad.Kind.values()) {
      load.take(kind);
    }
    long start = System.nanoTime();
    int exitCode = mesh.terminate(peer);
    double stopSeconds = secondsSince(start);
    start = System.nanoTime();
    mesh.start(peer);
    mesh.awaitReady(READY_TIMEOUT);
    print(new Restart(mesh.name(peer), exitCode, stopSeconds, secondsSince(start)), load);
  }

  /**
   * The restart of one peer.
   *
   * @param stopSeconds the time from SIGTERM to the end of the process
   * @param startSeconds the time from the start of the process until the peer accepts writes
   */
  private record Restart(String peer, int exitCode, double stopSeconds, double startSeconds) {}

  private static List<URI> othersThan(LocalMesh mesh, int peer) {
    List<URI> others = new ArrayList<>(mesh.urls());
    others.remove(peer);
    return others;
  }

  static void awaitSafeToStop(LocalMesh mesh, int peer) {
    RemoteOperator operator =
        new RemoteOperator(new MeshClient(othersThan(mesh, peer), Credentials.NONE, READY_TIMEOUT));
    if (!Pause.until(
        READY_TIMEOUT, POLL_MILLIS, () -> operator.status().value().findings().safeToStopOne())) {
      throw CliException.timedOut("it was not safe to stop a peer within " + READY_TIMEOUT);
    }
  }

  private void print(Restart restart, RestartLoad load) {
    ObjectNode result = Console.MAPPER.createObjectNode();
    result.put("bench", "restart").put("peer", restart.peer()).put("exitCode", restart.exitCode());
    result.put("stopSeconds", restart.stopSeconds()).put("backSeconds", restart.startSeconds());
    ArrayNode operations = result.putArray("operations");
    StringBuilder text = new StringBuilder();
    for (RestartLoad.Kind kind : RestartLoad.Kind.values()) {
      RestartLoad.Figures figures = load.take(kind);
      String name = kind.name().toLowerCase(Locale.ROOT);
      double longest = figures.longest().toNanos() / 1e9;
      operations
          .addObject()
          .put("kind", name)
          .put("operations", figures.operations())
          .put("failures", figures.failures())
          .put("longestMs", Math.round(longest * MILLIS_PER_SECOND));
      text.append(
          format(
              "  %s %.2f s (%d, %d failed)",
              name, longest, figures.operations(), figures.failures()));
    }
    if (json) {
      Console.of(spec).print(result);
    } else {
      Console.of(spec)
          .print(
              format(
                  "%s  stopped in %.1f s (exit code %d), ready again in %.1f s; longest delays:%s",
                  restart.peer(),
                  restart.stopSeconds(),
                  restart.exitCode(),
                  restart.startSeconds(),
                  text));
    }
  }
}
