package dev.mesh.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.metrics.Measurement;
import dev.mesh.metrics.Metric;
import dev.mesh.protocols.tasks.activity.Demand;
import dev.mesh.protocols.tasks.activity.WorkerName;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.Answer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KnownWorkersTest {
  private static final WorkerName DEAD = new WorkerName("ann", "0000dead", true);
  private static final WorkerName LIVE = new WorkerName("ann", "0000beef", true);

  private static WorkerView view(WorkerName id, int running, long silentMillis, String... offers) {
    WorkerView.Kind kind = new WorkerView.Kind("k", running, 0, 0, WorkerView.Health.WORKING, "");
    return new WorkerView(
        id, List.of(offers), 1, running, 0, 1, silentMillis, true, false, List.of(kind));
  }

  /** Corrects these views for an agent that is gone. */
  private static KnownWorkers known(List<Demand> demands, WorkerView... views) {
    return KnownWorkers.of(
        new Answer.Workers(0, List.of(views), demands, List.of(), false), List.of(DEAD));
  }

  @Test
  void theMetricsCountOnlyTheLiveNamesake() {
    Answer.Workers all = known(List.of(), view(DEAD, 1, 9_000), view(LIVE, 1, 9_000)).all();
    assertEquals(1, Measurement.of(Map.of()).with(all).values().get(Metric.OUTSIDE_WORKERS));
  }

  @Test
  void aDemandKeepsTheLiveWorkersThatHaveItsCapabilities() {
    List<Demand> demands =
        List.of(
            new Demand("k", List.of(), 0, 1, false, 0, 2, 2, "busy"),
            new Demand("k", List.of("gpu"), 1, 1, false, 0, 1, 1, "busy"));
    KnownWorkers known = known(demands, view(DEAD, 1, 9_000, "gpu"), view(LIVE, 0, 0));
    assertEquals(List.of(1, 0), known.all().demands().stream().map(Demand::workers).toList());
  }
}
