package dev.mesh.cli.bench;

import dev.mesh.cli.bench.BenchClient.Counted;
import dev.mesh.cli.client.Pause;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntSupplier;

/** Measures peers after a warm-up, because a JVM reaches full speed only after JIT compilation. */
final class SteadyRun {
  private static final int STEP_SECONDS = 5;
  private static final int MAX_STEPS = 24;

  /**
   * The peers are warm after this many consecutive warm-up steps without an improvement. An
   * improvement means that the throughput or the 99th-percentile latency got better by the factor
   * {@link #BETTER}.
   */
  private static final int STEADY_STEPS = 3;

  private static final double BETTER = 1.05;
  private static final double TAIL = 0.99;

  /** The client's measurements, and the resources that the peers used during the run. */
  record Outcome(Counted counted, long counterBefore, Map<String, Double> costs) {
    BenchResult result(String bench, BenchOptions options, String durability) {
      return new BenchResult(
          bench,
          options,
          counted.operations(),
          counted.seconds(),
          counted.latencies(),
          durability,
          counted.errors(),
          costs);
    }
  }

  private final BenchMesh mesh;
  private final IntSupplier port;
  private final int payloadBytes;

  /**
   * @param port the supplier of the {@link BenchServer}'s port; it is called again after errors
   */
  SteadyRun(BenchMesh mesh, IntSupplier port, int payloadBytes) {
    this.mesh = mesh;
    this.port = port;
    this.payloadBytes = payloadBytes;
  }

  /** Warms the peers up, and returns the number of warm-up steps. */
  int warmUp(int outstanding) {
    Warm warm = warm(outstanding);
    warm.client().close();
    return warm.steps();
  }

  Outcome measure(int outstanding, Duration duration) {
    Warm warm = warm(outstanding);
    try (BenchClient client = warm.client()) {
      Duration busyBefore = mesh.peers().processorTime();
      long syncsBefore = mesh.syncs();
      long counterBefore = client.take().lastCounter();
      Pause.millis(duration.toMillis());
      Counted counted = client.take();
      Duration busy = mesh.peers().processorTime().minus(busyBefore);
      Map<String, Double> costs = new LinkedHashMap<>();
      costs.put("fsyncsPerSecond", (mesh.syncs() - syncsBefore) / counted.seconds());
      costs.put("serverCpuMicrosPerOp", busy.toNanos() / 1e3 / counted.operations());
      costs.put("warmUpSeconds", (double) warm.steps() * STEP_SECONDS);
      return new Outcome(counted, counterBefore, costs);
    }
  }

  /** The result of a warm-up: the connected client, and the number of steps taken. */
  private record Warm(BenchClient client, int steps) {}

  private Warm warm(int outstanding) {
    BenchClient client = connect(outstanding);
    double bestRate = 0;
    double bestTail = Double.MAX_VALUE;
    int steadyFor = 0;
    for (int step = 1; ; step++) {
      Pause.millis(Duration.ofSeconds(STEP_SECONDS).toMillis());
      Counted counted = client.take();
      if (counted.errors() > 0) { // another peer has become the leader
        client.close();
        client = connect(outstanding);
      }
      double rate = counted.perSecond();
      double tail = counted.latencies().percentileMillis(TAIL);
      boolean better = rate > bestRate * BETTER || tail * BETTER < bestTail;
      steadyFor = better ? 0 : steadyFor + 1;
      bestRate = Math.max(bestRate, rate);
      bestTail = Math.min(bestTail, tail);
      if (steadyFor == STEADY_STEPS || step == MAX_STEPS) {
        return new Warm(client, step);
      }
    }
  }

  private BenchClient connect(int outstanding) {
    return new BenchClient(port.getAsInt(), outstanding, payloadBytes);
  }
}
