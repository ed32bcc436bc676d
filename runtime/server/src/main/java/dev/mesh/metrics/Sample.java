package dev.mesh.metrics;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A summary of the metric readings taken during one period. The reading of a counter is its growth
 * since the previous reading.
 *
 * @param firstMillis the time of the first reading, on the wall clock
 * @param lastMillis the time of the last reading
 */
record Sample(
    long firstMillis, long lastMillis, Map<Metric, Readings> metrics, List<KindPeak> peaks) {
  /** The readings of one metric. */
  record Readings(long count, double sum, double min, double max) {
    static Readings of(double value) {
      return new Readings(1, value, value, value);
    }

    Readings plus(Readings other) {
      return new Readings(
          count + other.count, sum + other.sum, Math.min(min, other.min), Math.max(max, other.max));
    }

    double mean() {
      return sum / count;
    }
  }

  Optional<Readings> find(Metric metric) {
    return Optional.ofNullable(metrics.get(metric));
  }

  Sample plus(Sample other) {
    Map<Metric, Readings> both = new TreeMap<>(metrics);
    other.metrics.forEach((metric, readings) -> both.merge(metric, readings, Readings::plus));
    return new Sample(
        Math.min(firstMillis, other.firstMillis),
        Math.max(lastMillis, other.lastMillis),
        both,
        KindPeak.highest(Stream.concat(peaks.stream(), other.peaks.stream())));
  }

  byte[] toBytes() {
    BinaryWriter out = new BinaryWriter(2048).i64(firstMillis).i64(lastMillis).i32(metrics.size());
    metrics.forEach((metric, it) ->
        out.text(metric.path())
            .i64(it.count())
            .i64(Double.doubleToLongBits(it.sum()))
            .i64(Double.doubleToLongBits(it.min()))
            .i64(Double.doubleToLongBits(it.max())));
    peaks.forEach(it -> it.write(out)); // last, where releases up to 0.5 do not look
    return out.done().toArray();
  }

  /** Reads a sample. Skips metrics that this version of the program does not know. */
  static Sample fromBytes(byte[] bytes) {
    BinaryReader in = new BinaryReader(Bytes.wrap(bytes));
    long firstMillis = in.i64();
    long lastMillis = in.i64();
    Map<String, Readings> byPath = new HashMap<>();
    for (int left = in.i32(); left > 0; left--) {
      byPath.put(in.text(), new Readings(in.i64(), number(in), number(in), number(in)));
    }
    Map<Metric, Readings> known = new EnumMap<>(Metric.class);
    for (Metric metric : Metric.values()) {
      known.computeIfAbsent(metric, it -> byPath.get(it.path()));
    }
    List<KindPeak> peaks = new ArrayList<>();
    while (in.hasMore()) {
      peaks.add(KindPeak.read(in));
    }
    return new Sample(firstMillis, lastMillis, known, peaks);
  }

  private static double number(BinaryReader in) {
    return Double.longBitsToDouble(in.i64());
  }
}
