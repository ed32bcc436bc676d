package dev.mesh.metrics;

import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One reading of the metrics.
 *
 * @param demands the load by kind and capabilities; empty if the ledgers have not told it
 */
public record Measurement(Map<Metric, Double> values, Optional<List<Demand>> demands) {
  /** Returns a reading of only those values that a peer knows by itself. */
  public static Measurement of(Map<Metric, Double> own) {
    return new Measurement(own, Optional.empty());
  }

  /**
   * Adds what the ledgers' leaders know. A drained worker has only the slots that it still uses.
   */
  public Measurement with(Answer.Workers known) {
    List<WorkerView> outside =
        known.workers().stream()
            .filter(it -> it.id().isOutside() && it.isPresent())
            .filter(it -> it.running() > 0 || it.silentMillis() == 0)
            .toList();
    double running = outside.stream().mapToDouble(WorkerView::running).sum();
    double slots =
        outside.stream()
            .mapToDouble(it -> Math.max(it.running(), it.isDrained() ? 0 : it.slots()))
            .sum();
    Map<Metric, Double> all = new EnumMap<>(Metric.class);
    all.put(Metric.OUTSIDE_WORKERS, (double) outside.size());
    all.put(Metric.OUTSIDE_SLOTS, slots);
    all.put(Metric.OUTSIDE_RUNNING, running);
    if (slots > 0) {
      all.put(Metric.OUTSIDE_UTILISATION, 100 * running / slots);
    }
    all.put(Metric.DUE, known.demands().stream().mapToDouble(Demand::due).sum());
    all.putAll(values);
    return new Measurement(all, Optional.of(known.demands()));
  }
}
