package dev.mesh.peer.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.FakeTasks;
import dev.mesh.protocols.directory.Diagnosis;
import dev.mesh.task.TaskCounts;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FullKindsTest {
  private static final Diagnosis HEALTHY =
      new Diagnosis(Diagnosis.Status.HEALTHY, List.of(), List.of(), Optional.empty(), Map.of());

  private static Diagnosis at(double usedShare) {
    TaskCounts.Kind kind =
        new TaskCounts.Kind(
            "mail", TaskCounts.States.NONE, TaskCounts.Totals.NONE, Duration.ZERO, 0, usedShare);
    return FullKinds.addTo(HEALTHY, new TaskCounts(List.of(kind), FakeTasks.RETENTION));
  }

  @Test
  void warnsAt80PercentAndDegradesWhenTasksAreRefused() {
    assertEquals(HEALTHY, at(0.79));
    assertTrue(at(0.8).warnings().get(0).what().contains("'mail' uses 80%"));
    assertEquals(Diagnosis.Status.HEALTHY, at(0.8).status());
    assertEquals(Diagnosis.Status.DEGRADED, at(1).status());
  }
}
