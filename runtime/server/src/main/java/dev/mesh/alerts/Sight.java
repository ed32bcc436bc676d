package dev.mesh.alerts;

import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.activity.WorkerView;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.ledger.ListCursor;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * The part of the work that an overview shows: all of it, or one team's. A team sees the tasks with
 * its ids, and the tasks of its kinds. The ledgers count by kind, so a team's counts have only its
 * kinds.
 *
 * @param prefix the team's name and a dot; empty text for the whole mesh
 */
public record Sight(String prefix) {
  public static final Sight ALL = new Sight("");

  /** The most kinds of a team that are searched for failed tasks with the ids of others. */
  private static final int MAX_SEARCHED_KINDS = 30;

  public boolean isAll() {
    return prefix.isEmpty();
  }

  public boolean has(String name) {
    return name.startsWith(prefix) && name.length() > prefix.length();
  }

  public boolean hasTask(TaskDetails task) {
    return has(task.view().id()) || has(task.view().kind());
  }

  public TaskCounts narrow(TaskCounts all) {
    return new TaskCounts(
        all.kinds().stream().filter(it -> has(it.name())).toList(), all.retention());
  }

  /** Leaves out a worker's part in the kinds of others. */
  public WorkerView narrow(WorkerView all) {
    return new WorkerView(
        all.id(),
        all.capabilities(),
        all.slots(),
        all.running(),
        all.cpuPercent(),
        all.reputation(),
        all.silentMillis(),
        all.isPresent(),
        all.isDrained(),
        all.kinds().stream().filter(it -> has(it.kind())).toList());
  }

  /**
   * Reads a page of failed tasks. The ledgers select a team's tasks, so the failures of others
   * cannot fill the page.
   *
   * @param failed selects failed tasks of any kind and id, in the order of time
   */
  CompletionStage<TaskPage> search(Tasks tasks, TaskSearch failed) {
    return isAll()
        ? tasks.search(failed)
        : tasks
            .counts()
            .thenCompose(counts -> Stages.each(partsOf(failed, counts), tasks::search))
            .thenApply(pages -> merge(pages, failed));
  }

  private List<TaskSearch> partsOf(TaskSearch failed, TaskCounts counts) {
    Stream<TaskSearch> byKind =
        narrow(counts).kinds().stream()
            .filter(it -> it.states().failed() > 0)
            .sorted(Comparator.comparingLong(it -> -it.states().failed()))
            .limit(MAX_SEARCHED_KINDS)
            .map(it -> failed.kind(it.name()));
    return Stream.concat(Stream.of(failed.idPrefix(prefix)), byKind).toList();
  }

  private TaskPage merge(List<TaskPage> pages, TaskSearch search) {
    SortedMap<ListKey, TaskDetails> all =
        new TreeMap<>(ListCursor.filter(search, search.limit()).order());
    pages.forEach(page -> page.tasks().forEach(it -> all.put(placeOf(it), it)));
    List<TaskDetails> first = all.values().stream().limit(search.limit()).toList();
    boolean hasMore =
        all.size() > first.size() || pages.stream().anyMatch(it -> it.next().isPresent());
    return new TaskPage(
        first.stream().filter(this::hasTask).toList(),
        hasMore
            ? Optional.of(ListCursor.write(placeOf(first.get(first.size() - 1)), search))
            : Optional.empty());
  }

  private static ListKey placeOf(TaskDetails task) {
    return new ListKey(task.times().submitted().toEpochMilli(), task.view().id());
  }
}
