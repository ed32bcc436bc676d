package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Reads the JSON of a task, and prints it in human-readable form. */
public final class TaskText {
  private static final Set<String> ENDED = Set.of("completed", "failed", "cancelled", "expired");

  private TaskText() {}

  /** Returns whether the task is completed, failed, cancelled or expired. */
  public static boolean hasEnded(JsonNode task) {
    return ENDED.contains(status(task));
  }

  public static boolean isCompleted(JsonNode task) {
    return status(task).equals("completed");
  }

  public static String status(JsonNode task) {
    return task.path("status").asText();
  }

  /** Returns the result as text, or as base64 if it is not UTF-8. */
  public static String result(JsonNode task) {
    return task.path("result").asText(task.path("resultBase64").asText());
  }

  /** Returns why a task has no result. */
  public static String reason(JsonNode task) {
    return task.path("error").asText(task.path("why").asText(status(task)));
  }

  /** Returns the status of a task with its reason, in one line. */
  public static String explain(JsonNode task) {
    String place = task.has("peer") ? " at " + task.path("peer").asText() : "";
    String reason = task.path("why").asText(task.path("error").asText());
    String caveat =
        task.path("stale").asBoolean()
            ? " (may be out of date: this peer reaches no majority)"
            : "";
    return status(task) + place + (reason.isEmpty() ? "" : ": " + reason) + caveat;
  }

  /** Returns the attempt of a task or of an event. The wake-up of a workflow begins no new one. */
  public static String attempt(JsonNode task) {
    return String.valueOf(task.path("attempt").asInt() - task.path("wakeUps").asInt());
  }

  public static String orDash(JsonNode value) {
    String text = value.asText();
    return text.isEmpty() ? "-" : text;
  }

  /** Prints everything that is known about a task. */
  public static void print(Console console, JsonNode task) {
    List<String> fields =
        List.of(
            "id",
            "kind",
            "status",
            "peer",
            "attempt",
            "token",
            "why",
            "progress",
            "error",
            "group",
            "submitted",
            "notBefore",
            "deadline",
            "started",
            "ended");
    for (String field : fields) {
      if (task.has(field)) {
        String value = field.equals("attempt") ? attempt(task) : task.path(field).asText();
        console.print(String.format("%-9s %s", field, value));
      }
    }
    printInput(console, task);
    if (task.has("state")) {
      console.printData("state     " + task.path("state"));
    }
    if (!task.path("steps").isEmpty()) {
      List<String> steps = new ArrayList<>();
      task.path("steps").forEach(step -> steps.add(step.path("name").asText()));
      console.print("steps     " + String.join(", ", steps));
    }
    if (!task.path("history").isEmpty()) {
      Table history = new Table("time", "status", "peer", "attempt", "note");
      for (JsonNode step : task.path("history")) {
        history.row(
            step.path("time").asText(),
            status(step),
            orDash(step.path("peer")),
            attempt(step),
            step.path("note").asText());
      }
      console.print("");
      history.lines().forEach(console::print);
    }
    if (isCompleted(task)) {
      console.print("");
      console.printData(result(task));
    } else if (!task.path("output").asText().isEmpty()) {
      console.print("");
      console.printData(task.path("output").asText().stripTrailing());
    }
    if (task.path("stale").asBoolean()) {
      console.report("mesh: this peer reaches no majority, so this may be out of date");
    }
  }

  private static void printInput(Console console, JsonNode task) {
    for (String field : List.of("after", "awaitedBy")) {
      if (task.has(field)) {
        List<String> ids = task.path(field).valueStream().map(JsonNode::asText).toList();
        console.print(String.format("%-9s %s", field, String.join(", ", ids)));
      }
    }
    if (task.path("payloadDropped").asBoolean()) {
      console.print("payload   (no longer kept)");
    } else if (task.has("payloadBase64")) {
      console.print("payload   (base64) " + task.path("payloadBase64").asText());
    } else if (!task.path("payload").asText().isEmpty()) {
      console.printData("payload   " + task.path("payload").asText());
    }
  }
}
