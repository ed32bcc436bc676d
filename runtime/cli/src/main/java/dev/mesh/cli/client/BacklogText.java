package dev.mesh.cli.client;

import dev.mesh.client.operator.KeySpaceText;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.json.Answers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Turns the field {@code tasks} of a status into the lines that {@code mesh status} prints. */
public final class BacklogText {

  private static final int PERCENT = 100;

  private BacklogText() {}

  /** Returns the sums over all kinds, the space of the keys, and how long ended tasks are kept. */
  public static List<String> summary(Answers.Counts counts) {
    TaskCounts.States all = counts.all().states();
    TaskCounts.Retention retention = counts.shown().retention();
    List<String> lines = new ArrayList<>();
    lines.add(
        "tasks   %s queued, %s running, %s completed, %s failed"
            .formatted(all.queued(), all.running(), all.completed(), all.failed()));
    counts
        .keys()
        .filter(it -> it.states() > 0 || it.blocked() > 0 || it.counting())
        .ifPresent(it -> lines.add("keys    " + KeySpaceText.of(it)));
    lines.add("ids     protect from a second run for " + period(retention.ids()));
    addIfShortened("ended", retention.ended(), lines);
    addIfShortened("failed", retention.failed(), lines);
    return lines;
  }

  private static void addIfShortened(String what, TaskCounts.Period kept, List<String> lines) {
    if (kept.isShortened()) {
      lines.add(
          "kept    %s tasks for %s: mesh.tasks.max-ended-bytes is used up"
              .formatted(what, period(kept)));
    }
  }

  /** Returns a table of the busiest kinds; no line at all if the mesh has no task. */
  public static List<String> kinds(Answers.Counts counts) {
    if (counts.shown().kinds().isEmpty()) {
      return List.of();
    }
    Table table =
        new Table("kind", "queued", "running", "completed", "failed", "oldest wait", "disk share");
    for (TaskCounts.Kind kind : counts.shown().kinds()) {
      TaskCounts.States states = kind.states();
      table.row(
          kind.name(),
          states.queued(),
          states.running(),
          states.completed(),
          states.failed(),
          kind.oldestWait().isZero() ? "-" : text(kind.oldestWait()),
          (int) (PERCENT * kind.usedShare()) + "%");
    }
    List<String> lines = new ArrayList<>(List.of(""));
    lines.addAll(table.lines());
    counts
        .moreKinds()
        .filter(it -> it > 0)
        .ifPresent(it -> lines.add("and %s more; GET /v1/counts has all kinds".formatted(it)));
    return lines;
  }

  private static String period(TaskCounts.Period period) {
    return text(period.actual())
        + (period.isShortened() ? " instead of " + text(period.configured()) : "");
  }

  /** Writes a duration with its two largest units, like {@code 2h5m}. */
  private static String text(Duration time) {
    if (time.toDays() > 0) {
      return time.toDays() + "d" + unlessZero(time.toHoursPart(), "h");
    } else if (time.toHours() > 0) {
      return time.toHours() + "h" + unlessZero(time.toMinutesPart(), "m");
    } else if (time.toMinutes() > 0) {
      return time.toMinutes() + "m" + unlessZero(time.toSecondsPart(), "s");
    }
    return time.toSeconds() > 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
  }

  private static String unlessZero(int amount, String unit) {
    return amount == 0 ? "" : amount + unit;
  }
}
