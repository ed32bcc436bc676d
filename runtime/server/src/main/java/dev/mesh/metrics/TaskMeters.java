package dev.mesh.metrics;

import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.task.KeySpace;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskCounts.Kind;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/**
 * Exports the {@link TaskCounts}, the {@link Demand}s and the {@link KeySpace} of the mesh. The
 * {@value #MAX_KINDS} busiest kinds have series of their own, and the others are added up. Not
 * thread-safe.
 */
final class TaskMeters {
  static final int MAX_KINDS = 100;

  private static final String SCOPE =
      " Every peer reports the figure of the whole mesh: aggregate peers with max, not with sum.";

  /** The metrics. A name that ends with {@code _total} is a counter. */
  private enum Family {
    TASKS("mesh_kind_tasks", "Tasks that are open, or have ended and are still kept."),
    OLDEST_WAIT(
        "mesh_kind_oldest_wait_seconds",
        "How long the longest-waiting task has lacked only a worker or a permit."),
    OPEN_BYTES("mesh_kind_open_bytes", "Size of the tasks that wait or run."),
    USED_SHARE(
        "mesh_kind_disk_share_used_ratio",
        "Used part of the kind's share of the disk; at 1, its tasks are refused."),
    ENDED("mesh_kind_tasks_ended_total", "Tasks that have completed, or have failed for good."),
    FAILURES(
        "mesh_kind_attempts_failed_total",
        "Attempts that have failed at peers, or at workers outside the mesh."),
    SLOTS_NEEDED(
        "mesh_kind_slots_needed",
        "Slots with which no task of the kind would wait for a worker. Scale workers by this."),
    DEMAND_TASKS(
        "mesh_demand_tasks",
        "Tasks of a kind and a set of capabilities that run, or lack only a worker."),
    DEMAND_SLOTS(
        "mesh_demand_slots",
        "Slots of the workers that can run such tasks, and neither rest nor drain."),
    KEY_STATES("mesh_key_states", "Keys that have a state."),
    KEY_BYTES(
        "mesh_key_bytes", "Size of the states of keys, and of the failed tasks that block keys."),
    KEY_SHARE(
        "mesh_key_disk_share_used_ratio",
        "Both sizes as a part of the space for open tasks. They refuse no work, so it may exceed 1."),
    RETENTION(
        "mesh_task_retention_seconds",
        "How long ended tasks, failed tasks and the ids of ended tasks are really kept.");

    private final String exported;
    private final String help;

    Family(String exported, String help) {
      this.exported = exported;
      this.help = help + SCOPE;
    }
  }

  private record Series(Family family, Tags tags) {}

  private final MeterRegistry registry;
  private final Map<Series, Double> values = new HashMap<>();
  private final Map<Series, Meter> meters = new HashMap<>();

  TaskMeters(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Sets the values for the next scrape. Without counts, the scrape has none of these series. */
  void update(
      Optional<TaskCounts> counts, Optional<KeySpace> keys, Optional<List<Demand>> demands) {
    values.clear();
    counts.ifPresent(it -> add(it, demands));
    keys.ifPresent(this::addKeys);
    meters.forEach((series, meter) -> {
      if (!values.containsKey(series)) {
        registry.remove(meter);
      }
    });
    meters.keySet().retainAll(values.keySet());
    values.keySet().forEach(series -> meters.computeIfAbsent(series, this::register));
  }

  private void add(TaskCounts counts, Optional<List<Demand>> demands) {
    Backlog backlog = Backlog.of(counts, MAX_KINDS);
    backlog.busiest().forEach(this::addGauges);
    backlog.busiest().forEach(this::addCounters);
    demands.ifPresent(it -> addDemands(backlog, it));
    if (!backlog.others().isEmpty()) {
      // No counters: they would jump whenever a kind enters or leaves the sum.
      addGauges(Backlog.sum(backlog.others()));
    }
    put(Family.RETENTION, Tags.of("of", "ended"), seconds(counts.retention().ended().actual()));
    put(Family.RETENTION, Tags.of("of", "failed"), seconds(counts.retention().failed().actual()));
    put(Family.RETENTION, Tags.of("of", "ids"), seconds(counts.retention().ids().actual()));
  }

  /** An idle kind needs 0 slots, so that an autoscaler can tell it from a missing answer. */
  private void addDemands(Backlog backlog, List<Demand> demands) {
    Map<String, Long> needed = new HashMap<>();
    backlog.busiest().forEach(it -> needed.put(it.name(), 0L));
    for (Demand it : demands) {
      needed.merge(
          needed.containsKey(it.kind()) ? it.kind() : Backlog.OTHER, it.neededSlots(), Long::sum);
    }
    needed.forEach((kind, slots) -> put(Family.SLOTS_NEEDED, Tags.of("kind", kind), slots));
    demands.stream()
        .sorted(Comparator.comparingLong(it -> -it.neededSlots()))
        .limit(MAX_KINDS)
        .forEach(this::addDemand);
  }

  private void addDemand(Demand demand) {
    Tags tags =
        Tags.of("kind", demand.kind(), "capabilities", String.join(",", demand.capabilities()));
    put(Family.DEMAND_TASKS, tags.and("state", "running"), demand.running());
    put(Family.DEMAND_TASKS, tags.and("state", "due"), demand.due());
    put(Family.DEMAND_SLOTS, tags, demand.slots());
  }

  private void addKeys(KeySpace keys) {
    put(Family.KEY_STATES, Tags.empty(), keys.states());
    put(Family.KEY_BYTES, Tags.of("of", "states"), keys.stateBytes());
    put(Family.KEY_BYTES, Tags.of("of", "blocked"), keys.blockedBytes());
    put(Family.KEY_SHARE, Tags.empty(), keys.usedShare());
  }

  private void addGauges(Kind kind) {
    Tags tags = Tags.of("kind", kind.name());
    TaskCounts.States states = kind.states();
    put(Family.TASKS, tags.and("state", "queued"), states.queued());
    put(Family.TASKS, tags.and("state", "running"), states.running());
    put(Family.TASKS, tags.and("state", "completed"), states.completed());
    put(Family.TASKS, tags.and("state", "failed"), states.failed());
    put(Family.TASKS, tags.and("state", "cancelled"), states.cancelled());
    put(Family.TASKS, tags.and("state", "expired"), states.expired());
    put(Family.OLDEST_WAIT, tags, seconds(kind.oldestWait()));
    put(Family.OPEN_BYTES, tags, kind.openBytes());
    put(Family.USED_SHARE, tags, kind.usedShare());
  }

  private void addCounters(Kind kind) {
    Tags tags = Tags.of("kind", kind.name());
    put(Family.ENDED, tags.and("state", "completed"), kind.totals().completed());
    put(Family.ENDED, tags.and("state", "failed"), kind.totals().failed());
    put(Family.FAILURES, tags.and("worker", "peer"), kind.totals().peerFailures());
    put(Family.FAILURES, tags.and("worker", "outside"), kind.totals().outsideFailures());
  }

  private static double seconds(Duration duration) {
    return duration.toMillis() / 1e3;
  }

  private void put(Family family, Tags tags, Number value) {
    values.put(new Series(family, tags), value.doubleValue());
  }

  private Meter register(Series series) {
    Family family = series.family();
    ToDoubleFunction<TaskMeters> value = it -> it.values.get(series);
    return family.exported.endsWith("_total")
        ? FunctionCounter.builder(family.exported, this, value)
            .tags(series.tags())
            .description(family.help)
            .register(registry)
        : Gauge.builder(family.exported, this, value)
            .tags(series.tags())
            .description(family.help)
            .register(registry);
  }
}
