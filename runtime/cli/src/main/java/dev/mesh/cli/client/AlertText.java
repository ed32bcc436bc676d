package dev.mesh.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Turns the alerts of a status into the few lines that {@code mesh status} prints. */
public final class AlertText {
  private static final int MAX_OF_TYPE = 3;

  private AlertText() {}

  /** Returns the number of all alerts, listed or not. */
  public static int count(JsonNode status) {
    return status.path("alerts").size() + status.path("moreAlerts").asInt();
  }

  /**
   * Returns no line at all if there is nothing to say.
   *
   * @param hints completes the commands in a remedy
   */
  public static List<String> lines(JsonNode status, UnaryOperator<String> hints) {
    List<String> lines = new ArrayList<>();
    Map<String, Integer> seen = new HashMap<>();
    int more = count(status);
    List<String> problems = status.path("problems").findValuesAsText("what");
    for (JsonNode alert : status.path("alerts")) {
      if (problems.contains(alert.path("what").asText())) {
        more--; // printed as a problem
      } else if (seen.merge(alert.path("type").asText(), 1, Integer::sum) <= MAX_OF_TYPE) {
        lines.add("  " + alert.path("what").asText());
        lines.add("    -> " + hints.apply(alert.path("remedy").asText()));
        more--;
      }
    }
    if (more > 0) {
      lines.add("  and %d more; --json lists up to 25 of each type".formatted(more));
    }
    List<String> unchecked =
        status.path("uncheckedAlerts").valueStream().map(JsonNode::asText).toList();
    if (!unchecked.isEmpty() && status.has("tasks")) { // without counts, another line says so
      lines.add("  not checked, for lack of an answer: " + String.join(", ", unchecked));
    }
    if (!lines.isEmpty()) {
      lines.addAll(0, List.of("", "alerts"));
    }
    return lines;
  }
}
