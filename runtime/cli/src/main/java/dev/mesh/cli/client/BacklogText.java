package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Turns the field {@code tasks} of a status into the lines that {@code mesh status} prints. */
public final class BacklogText {
  private static final List<String> STATES = List.of("queued", "running", "completed", "failed");
  private static final int PERCENT = 100;

  private BacklogText() {}

  /** Returns the sums over all kinds, and how long ended tasks are kept. */
  public static List<String> summary(JsonNode tasks) {
    if (!tasks.isObject()) {
      return List.of("tasks   not counted: a ledger has not answered");
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        STATES.stream()
            .map(state -> tasks.path("all").path(state).asLong() + " " + state)
            .collect(Collectors.joining(", ", "tasks   ", "")));
    JsonNode retention = tasks.path("retention");
    lines.add("ids     protect from a second run for " + period(retention.path("ids")));
    for (String what : List.of("ended", "failed")) {
      if (isShortened(retention.path(what))) {
        lines.add(
            "kept    %s tasks for %s: mesh.tasks.max-ended-bytes is used up"
                .formatted(what, period(retention.path(what))));
      }
    }
    return lines;
  }

  /** Returns a table of the busiest kinds; no line at all if the mesh has no task. */
  public static List<String> kinds(JsonNode tasks) {
    if (tasks.path("kinds").isEmpty()) {
      return List.of();
    }
    Table table =
        new Table("kind", "queued", "running", "completed", "failed", "oldest wait", "disk share");
    for (JsonNode kind : tasks.path("kinds")) {
      Duration wait = duration(kind, "oldestWait");
      table.row(
          kind.path("kind").asText(),
          kind.path("queued"),
          kind.path("running"),
          kind.path("completed"),
          kind.path("failed"),
          wait.isZero() ? "-" : text(wait),
          (int) (PERCENT * kind.path("usedShare").asDouble()) + "%");
    }
    List<String> lines = new ArrayList<>(List.of(""));
    lines.addAll(table.lines());
    if (tasks.path("moreKinds").asInt() > 0) {
      lines.add("and %s more; GET /v1/counts has all kinds".formatted(tasks.path("moreKinds")));
    }
    return lines;
  }

  private static String period(JsonNode period) {
    return text(duration(period, "actual"))
        + (isShortened(period) ? " instead of " + text(duration(period, "configured")) : "");
  }

  private static boolean isShortened(JsonNode period) {
    return duration(period, "actual").compareTo(duration(period, "configured")) < 0;
  }

  private static Duration duration(JsonNode object, String field) {
    return Duration.parse(object.path(field).asText());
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
