package dev.mesh.alerts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.http.FakeTasks;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.calls.NamedCalls;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class GroupRetryTest {
  private final List<String> runs = new ArrayList<>();
  private final FakeTasks tasks = new FakeTasks(Map.of("a", this::fail, "b", this::fail));

  private Bytes fail(Task task) {
    runs.add(task.id());
    throw new IllegalStateException(task.payload().asUtf8());
  }

  private void submit(Task task, String error) {
    join(tasks.enqueue(task.payload(Bytes.utf8(error).toArray())));
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static TaskCounts.Kind failed(String kind, int count) {
    TaskCounts.States states = new TaskCounts.States(0, 0, 0, count, 0, 0);
    return new TaskCounts.Kind(kind, states, TaskCounts.Totals.NONE, Duration.ZERO, 0, 0);
  }

  private FailureReport report(int failedOfA) {
    var counts =
        new TaskCounts(List.of(failed("a", failedOfA), failed("b", 1)), FakeTasks.RETENTION);
    return FailureReport.of(join(FailureSample.read(tasks, counts, Sight.ALL)));
  }

  private GroupRetry.Outcome retry(String group, Optional<String> after) {
    return join(
        GroupRetry.run(
            new NamedCalls(tasks, Optional.empty()),
            Sight.ALL,
            (id, kind) -> true,
            group,
            Instant.EPOCH.plusSeconds(1),
            after));
  }

  @Test
  void retriesOnlyTheGroupWithPredecessorsAndChildrenFirst() {
    submit(Task.of("a").id("fetch"), "disk 1 is full");
    submit(Task.of("b").id("fetch:1"), "disk 2 is full");
    submit(Task.of("a").id("build").after("fetch"), "disk 3 is full");
    submit(Task.of("a").id("other"), "no ink");
    FailureGroup largest = report(3).groups().get(0);
    assertEquals(List.of("a", "b"), largest.kinds());
    runs.clear();

    assertEquals(3, retry(largest.id(), Optional.empty()).retried());
    assertEquals(List.of("fetch:1", "fetch", "build"), runs);
  }

  @Test
  void aFloodHidesNoOtherKindAndIsRetriedInSeveralCalls() {
    for (int i = 0; i <= GroupRetry.MAX_EXAMINED; i++) {
      submit(Task.of("a").id("flood-" + i), "row " + i);
    }
    submit(Task.of("b").id("rare"), "no ink");
    FailureReport report = report(GroupRetry.MAX_EXAMINED + 1);
    assertEquals(List.of(500, 1), report.groups().stream().map(FailureGroup::count).toList());
    assertTrue(report.examined() < report.failed());

    String flood = report.groups().get(0).id();
    GroupRetry.Outcome first = retry(flood, Optional.empty());
    assertEquals(GroupRetry.MAX_EXAMINED, first.retried());
    assertEquals(
        new GroupRetry.Outcome(1, 0, Optional.empty(), 0, Optional.empty()),
        retry(flood, first.next()));
  }
}
