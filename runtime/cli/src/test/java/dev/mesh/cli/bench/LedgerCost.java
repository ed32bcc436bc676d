package dev.mesh.cli.bench;

import dev.mesh.cli.bench.load.BenchClient;
import dev.mesh.cli.bench.load.BenchLoad;
import dev.mesh.cli.bench.load.Counted;
import dev.mesh.cli.bench.load.SpreadLoad;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.client.Pause;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Compares four ledgers with one, on three peers each, for benchmarks.md. Both meshes run side by
 * side, and get their load in turns. The argument is the number of steps of a task, and the
 * property {@code mesh.launcher} is the path of {@code bin/mesh}. Needs Linux.
 */
final class LedgerCost {
  private static final List<Integer> CLIENTS_PER_PEER = List.of(128, 8);
  private static final int ROUNDS = 5;
  private static final int PAYLOAD_BYTES = 256;
  private static final long WARM_UP_MILLIS = 15_000;
  private static final long IDLE_MILLIS = 20_000;
  private static final long RAMP_MILLIS = 1_000;
  private static final long TURN_MILLIS = 3_000;

  private record Turn(double perSecond, double processorMicros) {}

  private LedgerCost() {}

  public static void main(String[] arguments) throws IOException {
    try (BenchMesh one = prepare(1, arguments[0]);
        BenchMesh four = prepare(4, arguments[0])) {
      one.start();
      four.start();
      compareIdle(one, four);
      turn(one, CLIENTS_PER_PEER.get(0), WARM_UP_MILLIS);
      turn(four, CLIENTS_PER_PEER.get(0), WARM_UP_MILLIS);
      CLIENTS_PER_PEER.forEach(clients -> compareLoad(one, four, clients));
      System.out.printf("resident MiB at the end: %d, %d%n", residentMiB(one), residentMiB(four));
    }
  }

  private static BenchMesh prepare(int ledgers, String steps) {
    return new BenchMesh(
        new BenchMesh.Peers(BenchMesh.REPLICAS, LocalMesh.QUICK_COMPILER),
        false,
        "mesh.replication.ledgers = " + ledgers,
        "--task-steps",
        steps);
  }

  private static void compareIdle(BenchMesh one, BenchMesh four) throws IOException {
    Pause.millis(IDLE_MILLIS);
    double beforeOne = processorMicros(one);
    double beforeFour = processorMicros(four);
    Pause.millis(IDLE_MILLIS);
    double percent = 100.0 / (IDLE_MILLIS * 1_000 * BenchMesh.REPLICAS);
    System.out.printf(
        "an idle peer: %.1f%%, %.1f%% of a core; %d, %d MiB resident%n",
        (processorMicros(one) - beforeOne) * percent,
        (processorMicros(four) - beforeFour) * percent,
        residentMiB(one),
        residentMiB(four));
  }

  private static void compareLoad(BenchMesh one, BenchMesh four, int clients) {
    List<Turn> ofOne = new ArrayList<>();
    List<Turn> ofFour = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      for (BenchMesh mesh : round % 2 == 0 ? List.of(one, four) : List.of(four, one)) {
        (mesh.equals(one) ? ofOne : ofFour).add(turn(mesh, clients, TURN_MILLIS));
      }
    }
    print(clients + " clients at each peer, per second", ofOne, ofFour, Turn::perSecond);
    print("the same, processor microseconds", ofOne, ofFour, Turn::processorMicros);
  }

  private static Turn turn(BenchMesh mesh, int clients, long millis) {
    List<BenchLoad> loads = new ArrayList<>();
    for (int peer = 0; peer < BenchMesh.REPLICAS; peer++) {
      loads.add(new BenchClient(List.of(mesh.awaitPort(peer)), clients, PAYLOAD_BYTES));
    }
    try (BenchLoad load = new SpreadLoad(loads)) {
      Pause.millis(RAMP_MILLIS);
      load.take();
      double before = processorMicros(mesh);
      Pause.millis(millis);
      Counted counted = load.take();
      if (counted.errors() > 0) {
        System.out.println("errors in a turn: " + counted.errors());
      }
      return new Turn(counted.perSecond(), (processorMicros(mesh) - before) / counted.operations());
    }
  }

  private static void print(
      String what, List<Turn> one, List<Turn> four, ToDoubleFunction<Turn> figure) {
    double[] ratios =
        IntStream.range(0, ROUNDS)
            .mapToDouble(i -> figure.applyAsDouble(four.get(i)) / figure.applyAsDouble(one.get(i)))
            .sorted()
            .toArray();
    System.out.printf(
        "%s: %.0f, %.0f; ratio %.2f (%.2f to %.2f)%n",
        what,
        one.stream().mapToDouble(figure).sorted().toArray()[ROUNDS / 2],
        four.stream().mapToDouble(figure).sorted().toArray()[ROUNDS / 2],
        ratios[ROUNDS / 2],
        ratios[0],
        ratios[ROUNDS - 1]);
  }

  private static double processorMicros(BenchMesh mesh) {
    return mesh.peers().processorTimes().stream().mapToLong(Duration::toNanos).sum() / 1e3;
  }

  /** Returns the mean of the peers. */
  private static long residentMiB(BenchMesh mesh) throws IOException {
    long kibibytes = 0;
    for (int peer = 0; peer < BenchMesh.REPLICAS; peer++) {
      Path status = Path.of("/proc", Long.toString(mesh.peers().process(peer).pid()), "status");
      kibibytes +=
          Files.readAllLines(status).stream()
              .filter(line -> line.startsWith("VmRSS:"))
              .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
              .sum();
    }
    return kibibytes / 1024 / BenchMesh.REPLICAS;
  }
}
