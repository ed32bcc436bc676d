package dev.mesh.metrics;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.Plural;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A peer's measurements over a period, with the peak load and the number of peers that this load
 * needs, and with the slots that the busiest kinds needed.
 */
public final class Report {
  /** The share of the task slots that should stay free at peak load. */
  private static final double HEADROOM = 0.25;

  private static final int PERCENT = 100;

  /** The history has at most this many points for each metric. */
  private static final int MAX_POINTS = 144;

  private final String peer;
  private final List<Sample> samples;
  private final Optional<Sample> whole;
  private final Optional<Sample> peak;

  Report(String peer, List<Sample> samples) {
    this.peer = peer;
    this.samples = List.copyOf(samples);
    this.whole = samples.stream().reduce(Sample::plus);
    this.peak =
        samples.stream()
            .filter(it -> it.find(Metric.RUNNING).isPresent())
            .max(Comparator.comparingDouble(it -> max(it, Metric.RUNNING)));
  }

  private static double max(Sample sample, Metric metric) {
    return sample.find(metric).orElseThrow().max();
  }

  /**
   * Writes the report.
   *
   * @param isDetailed whether to add the mean, minimum and maximum of each gauge, and the growth of
   *     each counter
   */
  public ObjectNode json(boolean isDetailed) {
    ObjectNode json =
        JsonNodeFactory.instance.objectNode().put("peer", peer).put("summary", summary());
    whole.ifPresent(it -> putTimes(json, it));
    peak.ifPresent(it ->
        putTimes(json.putObject("peakLoad"), it)
            .put("running", (int) max(it, Metric.RUNNING))
            .put("slots", (int) max(it, Metric.SLOTS))
            .put("peersNeeded", peersNeeded(it))
            .put("saturated", isSaturated(it)));
    kinds().forEach(it -> it.put(json.withArrayProperty("kinds").addObject()));
    if (isDetailed) {
      ObjectNode metrics = json.putObject("metrics");
      whole.ifPresent(it ->
          it.metrics().forEach((metric, readings) -> metric.put(metrics, write(metric, readings))));
    }
    return json;
  }

  /**
   * Writes each metric as a series of (time, value) points. The value is a gauge's mean, or a
   * counter's growth, within one step.
   */
  public ObjectNode history() {
    long minuteMillis = TimeUnit.MINUTES.toMillis(1);
    long spanMillis = whole.map(it -> it.lastMillis() - it.firstMillis()).orElse(0L);
    long stepMillis = minuteMillis * (1 + spanMillis / minuteMillis / MAX_POINTS);
    SortedMap<Long, Sample> steps = new TreeMap<>();
    samples.forEach(
        it -> steps.merge(it.firstMillis() / stepMillis * stepMillis, it, Sample::plus));
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("peer", peer)
            .put("step", Duration.ofMillis(stepMillis).toString());
    ArrayNode all = json.putArray("metrics");
    for (Metric metric : whole.map(it -> it.metrics().keySet()).orElse(Set.of())) {
      ArrayNode points =
          all.addObject()
              .put("name", metric.path())
              .put("help", metric.help)
              .put("counter", metric.isCounter())
              .putArray("points");
      steps.forEach((millis, sample) ->
          sample
              .find(metric)
              .ifPresent(it ->
                  points
                      .addArray()
                      .add(Instant.ofEpochMilli(millis).toString())
                      .add(metric.isCounter() ? it.sum() : it.mean())));
    }
    return json;
  }

  private static ObjectNode putTimes(ObjectNode json, Sample sample) {
    return json.put("from", Instant.ofEpochMilli(sample.firstMillis()).toString())
        .put("to", Instant.ofEpochMilli(sample.lastMillis()).toString());
  }

  private static ObjectNode write(Metric metric, Sample.Readings readings) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    return metric.isCounter()
        ? json.put("total", readings.sum())
        : json.put("mean", readings.mean()).put("min", readings.min()).put("max", readings.max());
  }

  private static int peersNeeded(Sample peak) {
    double slotsOfAPeer = max(peak, Metric.SLOTS) / max(peak, Metric.PEERS);
    return (int)
        Math.max(1, Math.ceil(max(peak, Metric.RUNNING) / (slotsOfAPeer * (1 - HEADROOM))));
  }

  private static boolean isSaturated(Sample peak) {
    return max(peak, Metric.RESOURCE_UTILISATION) >= PERCENT;
  }

  private List<KindPeak> kinds() {
    return whole.map(Sample::peaks).orElse(List.of());
  }

  /** Begins with the highest demand that lacked slots, because idle peers say nothing of that. */
  private String summary() {
    List<String> parts = new ArrayList<>();
    kinds().stream()
        .filter(KindPeak::isSaturated)
        .findFirst()
        .ifPresent(it -> parts.add(it.summary()));
    whole
        .flatMap(it -> it.find(Metric.OUTSIDE_RUNNING))
        .filter(it -> it.max() > 0)
        .ifPresent(it ->
            parts.add(
                "outside workers ran up to %s at once"
                    .formatted(Plural.of((long) it.max(), "task"))));
    peak.ifPresent(it -> parts.add((parts.isEmpty() ? "" : "among the peers, ") + summary(it)));
    return parts.isEmpty()
        ? "this peer has measured no load in that time"
        : String.join("; ", parts);
  }

  private static String summary(Sample peak) {
    return "at the highest reading, %.0f of %.0f slots were busy; peers needed for that with %.0f%% headroom: %d%s"
        .formatted(
            max(peak, Metric.RUNNING),
            max(peak, Metric.SLOTS),
            PERCENT * HEADROOM,
            peersNeeded(peak),
            isSaturated(peak) ? " or more, because further tasks may have waited" : "");
  }
}
