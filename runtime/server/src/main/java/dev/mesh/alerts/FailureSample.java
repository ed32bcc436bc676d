package dev.mesh.alerts;

import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A bounded part of the failed tasks: the 500 that were submitted last. If there are more, the
 * sample also has the last {@value #OF_OTHER_KIND} of up to {@value #OTHER_KINDS} other kinds, so
 * that a flood of one kind does not hide the others.
 *
 * @param failedByKind how many failed tasks the mesh keeps of each kind that has any. A team lacks
 *     this number for the kinds of others
 */
public record FailureSample(List<FailedTask> tasks, Map<String, Long> failedByKind) {
  private static final int OTHER_KINDS = 20;
  private static final int OF_OTHER_KIND = 10;
  private static final TaskSearch NEWEST = TaskSearch.all().status(TaskStatus.FAILED).newestFirst();

  /** Reads the sample, given the counts of the whole mesh. */
  public static CompletionStage<FailureSample> read(Tasks tasks, TaskCounts counts, Sight sight) {
    Map<String, Long> failed =
        sight.narrow(counts).kinds().stream()
            .filter(kind -> kind.states().failed() > 0)
            .collect(Collectors.toMap(TaskCounts.Kind::name, kind -> kind.states().failed()));
    FailureSample none = new FailureSample(List.of(), failed);
    return counts.kinds().stream().allMatch(kind -> kind.states().failed() == 0)
        ? CompletableFuture.completedStage(none)
        : sight
            .search(tasks, NEWEST.limit(Tasks.MAX_LIST))
            .thenCompose(page ->
                page.next().isPresent()
                    ? none.plus(page).withOtherKinds(tasks)
                    : CompletableFuture.completedStage(none.plus(page)));
  }

  private CompletionStage<FailureSample> withOtherKinds(Tasks mesh) {
    Set<String> seen = tasks.stream().map(FailedTask::kind).collect(Collectors.toSet());
    List<String> others = new ArrayList<>(failedByKind.keySet());
    others.removeAll(seen);
    others.sort(
        Comparator.comparingLong((String it) -> -failedByKind.get(it)).thenComparing(it -> it));
    CompletionStage<FailureSample> all = CompletableFuture.completedStage(this);
    for (String kind : others.subList(0, Math.min(OTHER_KINDS, others.size()))) {
      all =
          all.thenCombine(mesh.search(NEWEST.kind(kind).limit(OF_OTHER_KIND)), FailureSample::plus);
    }
    return all;
  }

  private FailureSample plus(TaskPage page) {
    return new FailureSample(
        Stream.concat(tasks.stream(), page.tasks().stream().map(FailedTask::of)).toList(),
        failedByKind);
  }

  boolean hasAllOf(String kind) {
    return tasks.size() < Tasks.MAX_LIST
        || tasks.stream().filter(it -> it.kind().equals(kind)).count()
            >= failedByKind.getOrDefault(kind, Long.MAX_VALUE);
  }

  /** Returns the number of failed tasks that the mesh keeps. The counts may lag behind the list. */
  long failed() {
    long uncounted = tasks.stream().filter(it -> !failedByKind.containsKey(it.kind())).count();
    return Math.max(
        tasks.size(), uncounted + failedByKind.values().stream().mapToLong(it -> it).sum());
  }
}
