package dev.mesh.cli.bench.load;

import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Pause;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * Measures a load twice: in its first seconds, and after a warm-up, because a JVM reaches full
 * speed only after JIT compilation. The first seconds are part of the warm-up.
 */
public final class SteadyRun {
  public static final Duration FIRST = Duration.ofSeconds(10);

  private static final Duration STEP = FIRST.dividedBy(2);

  /**
   * The peers are warm after this many consecutive warm-up steps without an improvement. An
   * improvement means that the throughput or the 99th-percentile latency got better by the factor
   * {@link #BETTER}. The rule looks only at the results, so it fits any choice of compilers.
   */
  private static final int STEADY_STEPS = 3;

  private static final double BETTER = 1.05;
  private static final double TAIL = 0.99;

  /** The bounds of a warm-up. Between them, the warm-up ends as soon as the peers are warm. */
  public record Bounds(Duration min, Duration max) {}

  /**
   * The result of a warm-up.
   *
   * @param first the measurements of the {@link #FIRST} seconds
   */
  public record WarmUp(Counted first, Duration duration) {}

  /** The load's measurements, and the resources that were used after the warm-up. */
  public record Outcome(
      WarmUp warmUp, Counted counted, long counterBefore, Map<String, Double> costs) {
    public int exitCode() {
      return counted.errors() == 0 && counted.operations() > 0 ? ExitCode.DONE : ExitCode.FAILED;
    }
  }

  /** The processor time of each peer, and the number of fsyncs of all peers, so far. */
  public record Usage(Supplier<List<Duration>> processorTimes, LongSupplier syncs) {}

  private final Usage usage;
  private final Consumer<Duration> pause;
  private final BenchLoad load;
  private boolean listsPeers;

  /** Takes over a load that has just started. Each run is used once, and closes its load. */
  public SteadyRun(BenchLoad load, Usage usage) {
    this(load, usage, duration -> Pause.millis(duration.toMillis()));
  }

  public SteadyRun(BenchLoad load, Usage usage, Consumer<Duration> pause) {
    this.load = load;
    this.usage = usage;
    this.pause = pause;
  }

  /** Makes the outcome list the processor time of each peer. */
  public SteadyRun listingPeers() {
    listsPeers = true;
    return this;
  }

  /** Only warms the peers up. */
  public void warmUp(Bounds bounds) {
    try {
      warm(bounds, first -> {});
    } finally {
      load.close();
    }
  }

  /** Measures the load, and gives the first seconds to {@code onFirst} as soon as they are over. */
  public Outcome measure(Bounds bounds, Duration duration, Consumer<Counted> onFirst) {
    try {
      WarmUp warmUp = warm(bounds, onFirst);
      long syncsBefore = usage.syncs().getAsLong();
      List<Duration> busyBefore = usage.processorTimes().get();
      long counterBefore = load.take().lastCounter();
      pause.accept(duration);
      Counted counted = load.take();
      List<Duration> busy = usage.processorTimes().get();
      Map<String, Double> costs = new LinkedHashMap<>();
      costs.put("fsyncsPerSecond", (usage.syncs().getAsLong() - syncsBefore) / counted.seconds());
      double[] micros =
          IntStream.range(0, busy.size())
              .mapToDouble(
                  i -> busy.get(i).minus(busyBefore.get(i)).toNanos() / 1e3 / counted.operations())
              .toArray();
      costs.put("serverCpuMicrosPerOp", DoubleStream.of(micros).sum());
      if (listsPeers) {
        costs.put("busiestPeerCpuMicrosPerOp", DoubleStream.of(micros).max().orElseThrow());
        for (int peer = 0; peer < micros.length; peer++) {
          costs.put("peer%dCpuMicrosPerOp".formatted(peer + 1), micros[peer]);
        }
      }
      return new Outcome(warmUp, counted, counterBefore, costs);
    } finally {
      load.close();
    }
  }

  private WarmUp warm(Bounds bounds, Consumer<Counted> onFirst) {
    Trend trend = new Trend();
    Counted first = step(STEP, trend).plus(step(STEP, trend));
    onFirst.accept(first);
    Duration elapsed = FIRST;
    while (true) {
      Duration left = (trend.isSteady() ? bounds.min() : bounds.max()).minus(elapsed);
      if (left.isNegative() || left.isZero()) {
        return new WarmUp(first, elapsed);
      }
      Duration next = left.compareTo(STEP) < 0 ? left : STEP;
      step(next, trend);
      elapsed = elapsed.plus(next);
    }
  }

  private Counted step(Duration duration, Trend trend) {
    pause.accept(duration);
    Counted counted = load.take();
    trend.add(counted);
    return counted;
  }

  /** The best results of a warm-up so far, and the number of steps since the last improvement. */
  private static final class Trend {
    private double bestRate;
    private double bestTail = Double.MAX_VALUE;
    private int steadyFor;

    void add(Counted counted) {
      if (counted.operations() == 0) { // peers that answer nothing are not warm
        steadyFor = 0;
        return;
      }
      double rate = counted.perSecond();
      double tail = counted.latencies().percentileMillis(TAIL);
      boolean better = rate > bestRate * BETTER || tail * BETTER < bestTail;
      steadyFor = better ? 0 : steadyFor + 1;
      bestRate = Math.max(bestRate, rate);
      bestTail = Math.min(bestTail, tail);
    }

    boolean isSteady() {
      return steadyFor >= STEADY_STEPS;
    }
  }
}
