package dev.mesh.task;

import java.time.Instant;
import java.util.Optional;

/**
 * Selects the tasks for {@link Tasks#search}. Immutable.
 *
 * <pre>{@code
 * TaskSearch failed = TaskSearch.all().kind("mail").status(TaskStatus.FAILED).newestFirst();
 * mesh.tasks().search(failed).thenAccept(page -> {
 *   page.tasks().forEach(task -> System.out.println(task.view().id()));
 *   page.next().ifPresent(cursor -> mesh.tasks().search(failed.after(cursor)));
 * });
 * }</pre>
 *
 * <p>A search with a kind, a time or {@link #newestFirst} is ordered by the time of submission. Any
 * other search is ordered by id. An invalid value throws an {@link InvalidTaskException}.
 */
public record TaskSearch(
    Optional<TaskStatus> status,
    Optional<String> kind,
    Optional<String> group,
    Optional<Instant> since,
    Optional<Instant> until,
    boolean isNewestFirst,
    int limit,
    Optional<String> after) {

  private static final int DEFAULT_LIMIT = 100;

  public TaskSearch {
    kind.ifPresent(Task::checkKind);
    group.ifPresent(Task::checkGroup);
    TaskChecks.checkTime("since", since);
    TaskChecks.checkTime("until", until);
    TaskChecks.checkRange("limit", limit, 1, Tasks.MAX_LIST);
    if (since.isPresent() && until.isPresent() && since.get().isAfter(until.get())) {
      throw new InvalidTaskException(
          "since %s is later than until %s; swap them".formatted(since.get(), until.get()));
    }
  }

  /** Selects all tasks, 100 on each page. */
  public static TaskSearch all() {
    return new TaskSearch(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        DEFAULT_LIMIT,
        Optional.empty());
  }

  /** Selects only tasks with this status. */
  public TaskSearch status(TaskStatus wanted) {
    return new TaskSearch(
        Optional.of(wanted), kind, group, since, until, isNewestFirst, limit, after);
  }

  /** Selects only tasks of this kind. */
  public TaskSearch kind(String name) {
    return new TaskSearch(
        status, Optional.of(name), group, since, until, isNewestFirst, limit, after);
  }

  /** Selects only tasks of this group. */
  public TaskSearch group(String name) {
    return new TaskSearch(
        status, kind, Optional.of(name), since, until, isNewestFirst, limit, after);
  }

  /** Selects only tasks that were submitted at this time or later. */
  public TaskSearch since(Instant time) {
    return new TaskSearch(
        status, kind, group, Optional.of(time), until, isNewestFirst, limit, after);
  }

  /** Selects only tasks that were submitted before this time. */
  public TaskSearch until(Instant time) {
    return new TaskSearch(
        status, kind, group, since, Optional.of(time), isNewestFirst, limit, after);
  }

  /** Begins with the task that was submitted last. */
  public TaskSearch newestFirst() {
    return new TaskSearch(status, kind, group, since, until, true, limit, after);
  }

  /** Sets the most tasks on a page: 1 to {@link Tasks#MAX_LIST}. */
  public TaskSearch limit(int tasks) {
    return new TaskSearch(status, kind, group, since, until, isNewestFirst, tasks, after);
  }

  /**
   * Continues at {@link TaskPage#next} of the same search. In the order of ids, any id is a cursor.
   */
  public TaskSearch after(String cursor) {
    return new TaskSearch(
        status, kind, group, since, until, isNewestFirst, limit, Optional.of(cursor));
  }

  /** Returns whether the tasks are ordered by the time of submission, and not by id. */
  public boolean isOrderedByTime() {
    return kind.isPresent() || since.isPresent() || until.isPresent() || isNewestFirst;
  }
}
