package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.BenchClient;
import dev.mesh.cli.bench.load.BenchServer;
import dev.mesh.cli.bench.load.SteadyRun;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.protocols.directory.Directory;
import java.io.File;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Lets the backlog of a {@link BenchMesh} grow, and measures the mesh at each size. */
final class BacklogRun {
  private static final int OUTSTANDING = 64;
  private static final int NEW_TASK_BYTES = 256;
  private static final Duration MEASURED = Duration.ofSeconds(10);
  private static final SteadyRun.Bounds WARM_UP =
      new SteadyRun.Bounds(SteadyRun.FIRST, Duration.ofSeconds(30));

  /** The most tasks, and the most bytes, that are under way while the backlog grows. */
  private static final int FILL_TASKS = 2_000;

  private static final int FILL_BYTES = 4 << 20;
  private static final long POLL_MILLIS = 50;
  private static final int LIST_RUNS = 21;
  private static final List<String> LISTS =
      List.of(
          "",
          "status=queued&after=8",
          "status=completed&after=8",
          "status=failed",
          "newestFirst=true",
          "kind=backlog",
          "kind=nothing&newestFirst=true");

  /** The median time for a page of 100 tasks over HTTP. */
  record ListTime(String query, double millis) {}

  /**
   * The measurements at one size.
   *
   * @param diskBytes the size of the largest data folder
   * @param newLeaderSeconds from kill -9 of the ledger's leader until a new task has run
   * @param restartSeconds from the start of the killed peer until it accepts writes
   */
  record Figures(
      long tasks,
      double addedPerSecond,
      long diskBytes,
      double tasksPerSecond,
      ListTime slowestList,
      double newLeaderSeconds,
      double restartSeconds) {}

  private final BenchMesh mesh;
  private final LocalMesh peers;
  private final int payloadBytes;
  private final Consumer<String> progress;
  private long tasks;

  BacklogRun(BenchMesh mesh, int payloadBytes, Consumer<String> progress) {
    this.mesh = mesh;
    this.peers = mesh.peers();
    this.payloadBytes = payloadBytes;
    this.progress = progress;
  }

  Figures measureAt(long size) {
    double added = fill(size);
    double rate = rate();
    ListTime list =
        LISTS.stream()
            .map(this::time)
            .max(Comparator.comparingDouble(ListTime::millis))
            .orElseThrow();
    long diskBytes =
        IntStream.range(0, peers.size())
            .mapToLong(i -> bytesIn(peers.dataFolder(i).toFile()))
            .max()
            .orElseThrow();
    int leader = leader();
    long start = System.nanoTime();
    peers.kill(leader);
    awaitTask(mesh.awaitPort((leader + 1) % peers.size()));
    double newLeader = secondsSince(start);
    start = System.nanoTime();
    mesh.restart(leader);
    return new Figures(tasks, added, diskBytes, rate, list, newLeader, secondsSince(start));
  }

  /** Returns how many new tasks run in a second. They come from a peer that does not lead. */
  double rate() {
    int peer = (leader() + 1) % peers.size();
    return mesh.run(List.of(mesh.awaitPort(peer)), OUTSTANDING, NEW_TASK_BYTES)
        .measure(WARM_UP, MEASURED, first -> {})
        .counted()
        .perSecond();
  }

  /** Adds waiting tasks until there are at least so many, and returns the tasks per second. */
  private double fill(long size) {
    long before = tasks;
    long start = System.nanoTime();
    long movedAt = start;
    int port = mesh.awaitBacklogPort(leader());
    int outstanding = Math.min(FILL_TASKS, FILL_BYTES / payloadBytes);
    try (BenchClient load = new BenchClient(List.of(port), outstanding, payloadBytes)) {
      while (tasks < size) {
        Pause.millis(POLL_MILLIS);
        long more = load.take().operations();
        if ((tasks + more) * 10 / size > tasks * 10 / size) {
          progress.accept(
              "mesh: %d tasks wait after %.0f s".formatted(tasks + more, secondsSince(start)));
        }
        tasks += more;
        movedAt = more > 0 ? System.nanoTime() : movedAt;
        checkTime(movedAt, "the mesh takes no more tasks after " + tasks);
      }
    }
    return (tasks - before) / secondsSince(start);
  }

  private ListTime time(String query) {
    MeshClient client = clientOf((leader() + 1) % peers.size());
    double[] millis = new double[LIST_RUNS];
    for (int run = 0; run < LIST_RUNS; run++) {
      long start = System.nanoTime();
      client.read("/v1/tasks?limit=100" + (query.isEmpty() ? "" : "&" + query));
      millis[run] = 1e3 * secondsSince(start);
    }
    Arrays.sort(millis);
    return new ListTime(query.isEmpty() ? "all tasks" : query, millis[LIST_RUNS / 2]);
  }

  private MeshClient clientOf(int peer) {
    return new MeshClient(
        List.of(peers.urls().get(peer)), Credentials.NONE, BenchMesh.READY_TIMEOUT);
  }

  /** Waits until the ledger has a leader, and returns that peer. */
  private int leader() {
    for (long start = System.nanoTime(); ; Pause.millis(POLL_MILLIS)) {
      for (GroupInfo group :
          new RemoteOperator(clientOf(0)).groups().stream().map(Reply::value).toList()) {
        for (int peer = 0; peer < peers.size(); peer++) {
          if (group.name().orElse("").equals(Directory.LEDGER)
              && group.leader().orElse("").startsWith(peers.name(peer) + "-")) {
            return peer;
          }
        }
      }
      checkTime(start, "the ledger has no leader");
    }
  }

  private static void awaitTask(int port) {
    long start = System.nanoTime();
    while (BenchMesh.send(port, new byte[1]) == BenchServer.FAILED) {
      checkTime(start, "no task ran after the leader was killed");
      Pause.millis(POLL_MILLIS);
    }
  }

  private static void checkTime(long startNanos, String otherwise) {
    if (System.nanoTime() - startNanos > BenchMesh.READY_TIMEOUT.toNanos()) {
      throw new CliException(ExitCode.TIMED_OUT, otherwise);
    }
  }

  private static long bytesIn(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(BacklogRun::bytesIn).sum();
  }

  static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
