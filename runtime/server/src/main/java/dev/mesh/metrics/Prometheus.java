package dev.mesh.metrics;

import dev.mesh.client.operator.Alerts;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Exports the {@link Metric}s, the counts of tasks, the alerts, the durations of HTTP requests and
 * the JVM's metrics to Prometheus, using Micrometer. Thread-safe.
 */
public final class Prometheus implements AutoCloseable {
  private static final Duration[] BUCKETS =
      LongStream.of(1, 5, 25, 100, 500, 2_500, 10_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics collections = new JvmGcMetrics();
  private final Map<Metric, Meter> meters = new EnumMap<>(Metric.class);
  private final TaskMeters tasks = new TaskMeters(registry);
  private final AlertMeters alerts = new AlertMeters(registry);
  private Map<Metric, Double> values = Map.of();

  public Prometheus() {
    Stream.of(
            collections,
            new JvmMemoryMetrics(),
            new JvmThreadMetrics(),
            new ProcessorMetrics(),
            new FileDescriptorMetrics(),
            new UptimeMetrics())
        .forEach(binder -> binder.bindTo(registry));
  }

  /**
   * Records how long an HTTP request took. Each new {@code route} creates new time series, so keep
   * the number of distinct routes small.
   */
  public void recordRequest(String route, String method, int status, long nanos) {
    Timer.builder("mesh.http.requests")
        .description("Time until the response begins, including requested waits.")
        .tags("route", route, "method", method, "status", Integer.toString(status))
        .serviceLevelObjectives(BUCKETS)
        .register(registry)
        .record(nanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Returns the metrics in Prometheus's text format. Omits any {@link Metric} that is not in {@code
   * latest}.
   */
  public synchronized String scrape(
      Measurement latest, Optional<TaskCounts> counts, Optional<KeySpace> keys, Alerts raised) {
    tasks.update(counts, keys, latest.demands());
    alerts.update(raised);
    values = latest.values();
    for (Metric metric : Metric.values()) {
      if (values.containsKey(metric)) {
        meters.computeIfAbsent(metric, this::register);
      } else if (meters.containsKey(metric)) {
        registry.remove(meters.remove(metric));
      }
    }
    return registry.scrape();
  }

  /** Returns only the series of some tasks and alerts, without those of the peer. */
  public static String scrapeWork(
      Optional<TaskCounts> counts, Optional<List<Demand>> demands, Alerts raised) {
    PrometheusMeterRegistry own = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    TaskMeters ofTasks = new TaskMeters(own);
    try {
      ofTasks.update(counts, Optional.empty(), demands);
      new AlertMeters(own).update(raised);
      return own.scrape();
    } finally {
      Reference.reachabilityFence(ofTasks); // its meters hold it only weakly
      own.close();
    }
  }

  private Meter register(Metric metric) {
    ToDoubleFunction<Metric> value = it -> it.inBaseUnit(values.get(it));
    return metric.isCounter()
        ? FunctionCounter.builder(metric.exported, metric, value)
            .description(metric.help)
            .register(registry)
        : Gauge.builder(metric.exported, metric, value).description(metric.help).register(registry);
  }

  @Override
  public void close() {
    collections.close();
    registry.close();
  }
}
