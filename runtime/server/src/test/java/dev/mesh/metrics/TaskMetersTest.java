package dev.mesh.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.operator.Alerts;
import dev.mesh.http.FakeTasks;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.task.TaskCounts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TaskMetersTest {
  private static TaskCounts.Kind withQueued(int queued) {
    return new TaskCounts.Kind(
        "k" + queued,
        new TaskCounts.States(queued, 0, 0, 0, 0, 0),
        new TaskCounts.Totals(0, 0, 0, 7),
        Duration.ZERO,
        0,
        0);
  }

  private static Demand demand(String kind, String... capabilities) {
    return new Demand(kind, List.of(capabilities), 1, 2, false, 0, 1, 1, "");
  }

  @Test
  void addsUpTheLeastBusyKindsAndDropsOldSeries() {
    List<TaskCounts.Kind> kinds =
        IntStream.rangeClosed(1, 103).mapToObj(TaskMetersTest::withQueued).toList();
    try (Prometheus prometheus = new Prometheus()) {
      List<String> lines =
          prometheus
              .scrape(
                  new Measurement(
                      Map.of(),
                      Optional.of(List.of(demand("k1"), demand("k9"), demand("k9", "gpu")))),
                  Optional.of(new TaskCounts(kinds, FakeTasks.RETENTION)),
                  Optional.empty(),
                  Alerts.NONE)
              .lines()
              .toList();
      assertEquals(101, lines.stream().filter(it -> it.contains("state=\"queued\"")).count());
      assertTrue(lines.contains("mesh_kind_tasks{kind=\"(other)\",state=\"queued\"} 6.0"));
      assertTrue(
          lines.contains("mesh_kind_attempts_failed_total{kind=\"k4\",worker=\"outside\"} 7.0"));
      assertTrue(lines.contains("mesh_kind_slots_needed{kind=\"k9\"} 6.0"));
      assertTrue(lines.contains("mesh_kind_slots_needed{kind=\"k8\"} 0.0"));
      assertTrue(lines.contains("mesh_kind_slots_needed{kind=\"(other)\"} 3.0"));

      assertFalse(
          prometheus
              .scrape(Measurement.of(Map.of()), Optional.empty(), Optional.empty(), Alerts.NONE)
              .contains("mesh_kind_"));
    }
  }
}
