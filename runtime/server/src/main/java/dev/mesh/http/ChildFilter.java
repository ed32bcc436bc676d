package dev.mesh.http;

import dev.mesh.http.api.Problem;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.calls.BriefReads;
import dev.mesh.task.ledger.ListCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads one page of a list without children. A child has the id {@code PARENT:NAME}. Users may
 * choose such ids too, so a task counts as a child only while the mesh has the task {@code PARENT}.
 * A child with a key has an id of that key, so it stays in the list, and only its proxy is hidden.
 *
 * <p>The ledgers take no part in this rule, so it holds at every feature level. A request ends
 * after a bounded number of children. Its page is then short or empty, and has a cursor.
 */
final class ChildFilter {
  /** A request reads no further list after it has passed so many children. */
  static final int MAX_HIDDEN = 20_000;

  private final Tasks tasks;
  private final TaskSearch search;
  private final int maxHidden;

  /** Whether the mesh has a task, by its id. */
  private final Map<String, Boolean> exists = new ConcurrentHashMap<>();

  private final List<TaskDetails> found = new ArrayList<>();
  private int hidden;

  private ChildFilter(Tasks tasks, TaskSearch search, int maxHidden) {
    this.tasks = tasks;
    this.search = search;
    this.maxHidden = maxHidden;
  }

  static CompletionStage<TaskPage> search(Tasks tasks, TaskSearch search, int maxHidden) {
    return new ChildFilter(tasks, search, maxHidden)
        .read(search.limit(Math.min(Tasks.MAX_LIST, 2 * search.limit())));
  }

  private CompletionStage<TaskPage> read(TaskSearch part) {
    return tasks
        .search(part)
        .thenCompose(page -> findParents(page.tasks()).thenCompose(done -> add(page)));
  }

  private CompletionStage<?> findParents(List<TaskDetails> listed) {
    listed.forEach(it -> exists.put(it.view().id(), true));
    List<String> unknown =
        listed.stream()
            .flatMap(it -> parentOf(it).stream())
            .distinct()
            .filter(id -> !exists.containsKey(id))
            .toList();
    return Stages.each(unknown, id -> lookUp(id).thenAccept(it -> exists.put(id, it)));
  }

  private CompletionStage<Boolean> lookUp(String id) {
    return CompletableFuture.completedStage(id)
        .thenCompose(it -> BriefReads.glance(tasks, it))
        .handle((task, failure) -> {
          if (failure == null) {
            return true;
          }
          Problem problem = Problem.of(failure);
          if (problem.isAboutAbsence() || problem.status() == 400) {
            return false; // the start of a long id may be too long for an id without a colon
          }
          throw problem;
        });
  }

  private CompletionStage<TaskPage> add(TaskPage page) {
    for (TaskDetails task : page.tasks()) {
      if (parentOf(task).filter(exists::get).isPresent()) {
        hidden++;
      } else if (found.size() < search.limit()) {
        found.add(task);
      } else {
        return endWith(Optional.of(cursorAfter(found.get(found.size() - 1))));
      }
    }
    return page.next().isEmpty() || hidden >= maxHidden
        ? endWith(page.next())
        : read(search.limit(Tasks.MAX_LIST).after(page.next().get()));
  }

  private CompletionStage<TaskPage> endWith(Optional<String> next) {
    return CompletableFuture.completedStage(new TaskPage(found, next));
  }

  private String cursorAfter(TaskDetails task) {
    return ListCursor.write(
        new ListKey(task.times().submitted().toEpochMilli(), task.view().id()), search);
  }

  private static Optional<String> parentOf(TaskDetails task) {
    String id = task.view().id();
    int colon = id.lastIndexOf(':');
    return colon > 0 && colon < id.length() - 1
        ? Optional.of(id.substring(0, colon))
        : Optional.empty();
  }
}
