package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Finds when a task was first submitted and started, and how long it has taken from that start to
 * its end. The JSON field {@code submitted} belongs to the latest retry by hand, and {@code
 * started} to the latest run. The page's task.js has the same rules.
 */
final class RunTimes {
  static final String RUN_TIME = "run time";
  static final String LAST_RUN = "last run";

  private RunTimes() {}

  /** Sets both fields to their first times, and adds the other two fields where they apply. */
  static void addTo(ObjectNode fields, TaskView task) {
    task.history().stream()
        .findFirst()
        .ifPresent(it -> fields.put("submitted", it.time().toString()));
    Optional<Instant> latest = time(fields, "started");
    Optional<Instant> first = latest;
    if (task.attempt() > 1 || latest.isEmpty()) {
      first = firstAward(task);
      latest.ifPresent(it -> fields.put(LAST_RUN, it.toString()));
    }
    fields.remove("started");
    first.ifPresent(it -> fields.put("started", it.toString()));
    first
        .flatMap(start -> time(fields, "ended").map(end -> Duration.between(start, end)))
        .ifPresent(it -> fields.put(RUN_TIME, text(it)));
  }

  private static Optional<Instant> firstAward(TaskView task) {
    boolean hasYetToStart = task.status() == TaskStatus.AWARDED && task.attempt() == 1;
    return task.history().stream()
        .filter(it -> it.status() == TaskStatus.AWARDED && !hasYetToStart)
        .map(TaskView.Entry::time)
        .findFirst();
  }

  private static Optional<Instant> time(ObjectNode fields, String name) {
    return Optional.ofNullable(fields.get(name)).map(it -> Instant.parse(it.asText()));
  }

  /** Two peers' clocks may have measured the two ends, so a negative time counts as zero. */
  private static String text(Duration time) {
    long millis = Math.max(0, time.toMillis());
    if (millis < 1_000) {
      return millis + " ms";
    } else if (time.toMinutes() == 0) {
      return PlainText.format("%.1f s", millis / 1_000.0);
    } else if (time.toHours() == 0) {
      return "%s min %s s".formatted(time.toMinutes(), time.toSecondsPart());
    }
    return "%s h %s min".formatted(time.toHours(), time.toMinutesPart());
  }
}
