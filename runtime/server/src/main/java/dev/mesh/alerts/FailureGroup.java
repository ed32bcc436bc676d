package dev.mesh.alerts;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Failed tasks whose errors differ only in numbers, ids or paths.
 *
 * @param id follows from the errors alone, so it is the same at all peers and at all times
 * @param error the error of the task that has failed last
 * @param permanent how many of the tasks have failed permanently
 * @param kinds the kinds of the tasks, in alphabetical order
 * @param examples the ids of the last {@value #EXAMPLES} tasks that have failed
 */
public record FailureGroup(
    String id,
    String error,
    int count,
    int permanent,
    Instant latest,
    List<String> kinds,
    List<String> examples) {
  private static final int EXAMPLES = 3;

  /** Groups tasks. The largest group comes first. */
  static List<FailureGroup> allOf(List<FailedTask> tasks) {
    return tasks.stream()
        .sorted(Comparator.comparing(FailedTask::ended).reversed().thenComparing(FailedTask::id))
        .collect(Collectors.groupingBy(FailedTask::group))
        .values()
        .stream()
        .map(FailureGroup::of)
        .sorted(
            Comparator.comparingInt(FailureGroup::count).reversed().thenComparing(FailureGroup::id))
        .toList();
  }

  private static FailureGroup of(List<FailedTask> newestFirst) {
    FailedTask latest = newestFirst.get(0);
    return new FailureGroup(
        latest.group(),
        latest.error(),
        newestFirst.size(),
        (int) newestFirst.stream().filter(FailedTask::isPermanent).count(),
        latest.ended(),
        newestFirst.stream().map(FailedTask::kind).distinct().sorted().toList(),
        newestFirst.stream().map(FailedTask::id).limit(EXAMPLES).toList());
  }
}
