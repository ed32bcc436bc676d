package dev.mesh.task;

import java.time.Instant;
import java.util.Map;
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
 * <p>A search with a kind, a tag, a time or {@link #newestFirst} is ordered by the time of
 * submission. Any other search is ordered by id. An invalid value throws an {@link
 * InvalidTaskException}.
 */
public record TaskSearch(
    Optional<TaskStatus> status,
    Optional<String> kind,
    Optional<String> group,
    Optional<String> idPrefix,
    Span submitted,
    boolean isNewestFirst,
    int limit,
    Optional<String> after,
    Map<String, String> tags,
    boolean hasState) {

  private static final int DEFAULT_LIMIT = 100;

  public TaskSearch {
    kind.ifPresent(Task::checkKind);
    group.ifPresent(Task::checkGroup);
    idPrefix.ifPresent(TaskChecks::checkIdPrefix);
    TaskChecks.checkRange("limit", limit, 1, Tasks.MAX_LIST);
    tags = TaskChecks.checkTags(tags);
  }

  /** Creates a search for tasks with any tags. */
  public TaskSearch(
      Optional<TaskStatus> status,
      Optional<String> kind,
      Optional<String> group,
      Optional<String> idPrefix,
      Span submitted,
      boolean isNewestFirst,
      int limit,
      Optional<String> after) {
    this(status, kind, group, idPrefix, submitted, isNewestFirst, limit, after, Map.of(), false);
  }

  /** Creates a search for tasks with any ids. */
  public TaskSearch(
      Optional<TaskStatus> status,
      Optional<String> kind,
      Optional<String> group,
      Optional<Instant> since,
      Optional<Instant> until,
      boolean isNewestFirst,
      int limit,
      Optional<String> after) {
    this(
        status, kind, group, Optional.empty(), new Span(since, until), isNewestFirst, limit, after);
  }

  /** The times of submission from {@code since} until just before {@code until}. */
  public record Span(Optional<Instant> since, Optional<Instant> until) {
    private static final Span ALWAYS = new Span(Optional.empty(), Optional.empty());

    public Span {
      TaskChecks.checkTime("since", since);
      TaskChecks.checkTime("until", until);
      if (since.isPresent() && until.isPresent() && since.get().isAfter(until.get())) {
        throw new InvalidTaskException(
            "since %s is later than until %s; swap them".formatted(since.get(), until.get()));
      }
    }
  }

  /** Selects all tasks, 100 on each page. */
  public static TaskSearch all() {
    return new TaskSearch(
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Span.ALWAYS,
        false,
        DEFAULT_LIMIT,
        Optional.empty());
  }

  /** Selects only tasks with this status. */
  public TaskSearch status(TaskStatus wanted) {
    return new TaskSearch(
        Optional.of(wanted),
        kind,
        group,
        idPrefix,
        submitted,
        isNewestFirst,
        limit,
        after,
        tags,
        hasState);
  }

  /** Selects only tasks of this kind. */
  public TaskSearch kind(String name) {
    return new TaskSearch(
        status,
        Optional.of(name),
        group,
        idPrefix,
        submitted,
        isNewestFirst,
        limit,
        after,
        tags,
        hasState);
  }

  /** Selects only tasks of this group. */
  public TaskSearch group(String name) {
    return new TaskSearch(
        status,
        kind,
        Optional.of(name),
        idPrefix,
        submitted,
        isNewestFirst,
        limit,
        after,
        tags,
        hasState);
  }

  /** Selects only tasks that have this tag, and those of earlier calls. */
  public TaskSearch tag(String name, String value) {
    Map<String, String> all = TaskChecks.checkTags(TaskChecks.plus(tags, name, value));
    if (!tags.getOrDefault(name, value).equals(value)) {
      throw new InvalidTaskException(
          "no task has both '%s' and '%s' as its tag '%s'; search for one after the other"
              .formatted(tags.get(name), value, name));
    }
    return new TaskSearch(
        status, kind, group, idPrefix, submitted, isNewestFirst, limit, after, all, hasState);
  }

  /** Lets each listed task have its {@link TaskView#state}. */
  public TaskSearch withState() {
    return new TaskSearch(
        status, kind, group, idPrefix, submitted, isNewestFirst, limit, after, tags, true);
  }

  /** Selects only tasks whose ids start with this text. {@code "ID:"} finds the children of ID. */
  public TaskSearch idPrefix(String start) {
    return new TaskSearch(
        status,
        kind,
        group,
        Optional.of(start),
        submitted,
        isNewestFirst,
        limit,
        after,
        tags,
        hasState);
  }

  /** Selects only tasks that were submitted at this time or later. */
  public TaskSearch since(Instant time) {
    return within(new Span(Optional.of(time), until()));
  }

  /** Returns the earliest time of submission. */
  public Optional<Instant> since() {
    return submitted.since();
  }

  /** Selects only tasks that were submitted before this time. */
  public TaskSearch until(Instant time) {
    return within(new Span(since(), Optional.of(time)));
  }

  /** Returns the time before which the tasks were submitted. */
  public Optional<Instant> until() {
    return submitted.until();
  }

  private TaskSearch within(Span span) {
    return new TaskSearch(
        status, kind, group, idPrefix, span, isNewestFirst, limit, after, tags, hasState);
  }

  /** Begins with the task that was submitted last. */
  public TaskSearch newestFirst() {
    return new TaskSearch(
        status, kind, group, idPrefix, submitted, true, limit, after, tags, hasState);
  }

  /** Sets the most tasks on a page: 1 to {@link Tasks#MAX_LIST}. */
  public TaskSearch limit(int tasks) {
    return new TaskSearch(
        status, kind, group, idPrefix, submitted, isNewestFirst, tasks, after, tags, hasState);
  }

  /**
   * Continues at {@link TaskPage#next} of the same search. In the order of ids, any id is a cursor.
   */
  public TaskSearch after(String cursor) {
    return new TaskSearch(
        status,
        kind,
        group,
        idPrefix,
        submitted,
        isNewestFirst,
        limit,
        Optional.of(cursor),
        tags,
        hasState);
  }

  /** Returns whether the tasks are ordered by the time of submission, and not by id. */
  public boolean isOrderedByTime() {
    return kind.isPresent() || !tags.isEmpty() || !submitted.equals(Span.ALWAYS) || isNewestFirst;
  }
}
