package dev.mesh.metrics;

import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Store;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The past metrics of a peer, in its store: one sample per minute, kept for 24 hours, and one per
 * hour, kept for 30 days. A new sample overwrites the oldest. A crash loses at most the last
 * minute. Not thread-safe. Methods may block on disk I/O.
 */
public final class History {
  public static final Duration LONGEST = Duration.ofDays(30);

  private static final Series MINUTES =
      new Series("metrics/minute/", Duration.ofMinutes(1), Duration.ofDays(1));
  private static final Series HOURS = new Series("metrics/hour/", Duration.ofHours(1), LONGEST);

  /** A ring buffer with one sample per {@code step}. */
  private record Series(String prefix, Duration step, Duration length) {
    long stepOf(Sample sample) {
      return sample.firstMillis() / step.toMillis();
    }

    byte[] keyOf(Sample sample) {
      return key(Long.toString(stepOf(sample) % (length.dividedBy(step) + 1)));
    }

    byte[] key(String suffix) {
      return (prefix + suffix).getBytes(StandardCharsets.UTF_8);
    }
  }

  private final Store store;
  private final Map<Metric, Double> counters = new EnumMap<>(Metric.class);

  /** The readings of the current minute that are not stored yet. */
  private Optional<Sample> pending = Optional.empty();

  public History(Store store) {
    this.store = store;
  }

  public void add(Instant now, Measurement measured) {
    Map<Metric, Sample.Readings> readings = new EnumMap<>(Metric.class);
    measured
        .values()
        .forEach((metric, value) ->
            readings.put(
                metric, Sample.Readings.of(metric.isCounter() ? growth(metric, value) : value)));
    List<KindPeak> peaks =
        KindPeak.highest(
            measured.demands().orElse(List.of()).stream().map(it -> KindPeak.of(it, now)));
    Sample sample = new Sample(now.toEpochMilli(), now.toEpochMilli(), readings, peaks);
    if (pending.filter(it -> MINUTES.stepOf(it) != MINUTES.stepOf(sample)).isPresent()) {
      flush();
    }
    pending = Optional.of(pending.map(sample::plus).orElse(sample));
  }

  /** Returns how much a counter has grown. Treats a decrease as a reset to 0. */
  private double growth(Metric counter, double value) {
    double before = counters.getOrDefault(counter, 0.0);
    counters.put(counter, value);
    return value < before ? value : value - before;
  }

  /** Stores the readings of the current minute. Drops them if the disk is full. */
  public void flush() {
    Optional<Sample> due = pending;
    pending = Optional.empty();
    if (due.isEmpty() || store.diskFullReason().isPresent()) {
      return;
    }
    Sample sample = due.get();
    Batch batch = new Batch();
    for (Series series : List.of(MINUTES, HOURS)) {
      byte[] key = series.keyOf(sample);
      Sample whole =
          Optional.ofNullable(store.get(Keyspace.META, key))
              .map(Sample::fromBytes)
              .filter(stored -> series.stepOf(stored) == series.stepOf(sample))
              .map(sample::plus)
              .orElse(sample);
      batch.put(Keyspace.META, key, whole.toBytes());
    }
    store.writeNow(batch);
  }

  /** Reports on the samples from {@code now - timeframe} to {@code now}. */
  public Report report(String peer, Instant now, Duration timeframe) {
    Series series = timeframe.compareTo(MINUTES.length()) <= 0 ? MINUTES : HOURS;
    long sinceMillis = now.minus(timeframe).toEpochMilli();
    List<Sample> samples = new ArrayList<>(pending.stream().toList());
    store.scan(
        Keyspace.META,
        series.key(""),
        series.key("~"),
        (key, value) -> samples.add(Sample.fromBytes(value)));
    samples.removeIf(it -> it.lastMillis() < sinceMillis);
    return new Report(peer, samples);
  }
}
