package dev.mesh.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.operator.Alert;
import dev.mesh.client.operator.Alerts;
import dev.mesh.http.FakeTasks;
import dev.mesh.task.TaskCounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Holds the alert rules in {@code config} against a scrape that has every metric. */
class PrometheusRulesTest {
  private static final Path RULES = Path.of("../../config/prometheus-alerts.yml");

  /** The words of PromQL that the rules use, and the labels that Prometheus adds. */
  private static final Set<String> BUILT_IN =
      Set.of("min", "max", "count", "last_over_time", "unless", "d", "by", "job", "instance");

  private static final Alerts ALL =
      new Alerts(
          Alert.TYPES.stream().map(it -> new Alert(it, "mail", "", "")).toList(), 0, List.of());

  private static String scrape(Prometheus prometheus, Alerts alerts) {
    TaskCounts.Kind kind =
        new TaskCounts.Kind(
            "mail", TaskCounts.States.NONE, TaskCounts.Totals.NONE, Duration.ZERO, 0, 0);
    Map<Metric, Double> metrics =
        Stream.of(Metric.values()).collect(Collectors.toMap(it -> it, it -> 1.0));
    return prometheus.scrape(
        Measurement.of(metrics),
        Optional.of(new TaskCounts(List.of(kind), FakeTasks.RETENTION)),
        Optional.empty(),
        alerts);
  }

  private static List<String> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(it -> it.group(1)).toList();
  }

  @Test
  void theRulesNameOnlyMetricsAndLabelsThatExist() throws IOException {
    String scrape;
    try (Prometheus prometheus = new Prometheus()) {
      scrape = scrape(prometheus, ALL);
    }
    String file = Files.readString(RULES);
    List<String> rules = Stream.of(file.split("- alert:", -1)).skip(1).toList();
    assertFalse(rules.isEmpty());
    for (String rule : rules) {
      String expression = find("expr: (.*)", rule).get(0);
      String series =
          find("(mesh_\\w+)", expression).stream()
              .flatMap(name -> find("(?m)^(" + name + "[{ ].*)", scrape).stream())
              .collect(Collectors.joining("\n"));
      List<String> words = find("([a-z]\\w*(?:=\"[^\"]*\")?)", expression);
      Stream.concat(words.stream(), find("\\$labels\\.(\\w+)", rule).stream())
          .filter(word -> !BUILT_IN.contains(word))
          .forEach(word ->
              assertFalse(
                  find("(?m)(?:^|[{,])(" + Pattern.quote(word) + ")\\W", series).isEmpty(),
                  "no series of %s has %s".formatted(expression, word)));
    }
    assertEquals(Alert.TYPES, find("type=\"([^\"]+)\"", file));
  }

  @Test
  void anAlertThatIsOverLeavesTheScrape() {
    try (Prometheus prometheus = new Prometheus()) {
      assertTrue(scrape(prometheus, ALL).contains("mesh_alert_checked{type=\"backlog\"} 1.0"));
      String later = scrape(prometheus, Alerts.unknown(Alert.BACKLOG));
      assertFalse(later.contains("mesh_alert{"));
      assertTrue(later.contains("mesh_alert_checked{type=\"backlog\"} 0.0"));
    }
  }
}
