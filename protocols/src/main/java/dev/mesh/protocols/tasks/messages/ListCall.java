package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A call that lists or counts many tasks. */
public sealed interface ListCall extends Call {
  /** Lists tasks. */
  @Code(5)
  record ListTasks(long number, Filter filter) implements ListCall, Read {}

  /**
   * Lists the stuck tasks by their ids. Only the filter's range of ids counts. It needs level 4.
   */
  @Code(80)
  record ListStuck(long number, Filter filter) implements ListCall, Read {}

  /**
   * Lists tasks that have all of some tags. It needs level 2.
   *
   * @param filter must be by time, unless there are no tags
   * @param withState whether each task has its entry {@code state:}
   */
  @Code(47)
  record FindTasks(long number, Filter filter, Map<String, String> tags, boolean withState)
      implements ListCall, Read {}

  /**
   * Lists the task groups whose names begin with {@code prefix}, in alphabetical order.
   *
   * @param after the list begins after this name; empty to begin with the first
   */
  @Code(30)
  record ListGroups(long number, String prefix, String after, int limit)
      implements ListCall, Read {}

  /** Asks for the counts of the kinds whose names are greater than {@code after}. */
  @Code(17)
  record GetCounts(long number, String after) implements ListCall, Read {}

  /** Asks for {@link Answer.AtRisk}. It needs level 5. */
  @Code(100)
  record GetRisks(long number) implements ListCall, Read {}

  /**
   * Fixes a steady time before which no further task can end, and closes the page of ended tasks.
   * This call and the next need level 5.
   */
  @Code(101)
  record MarkEnds(long number) implements ListCall, Change {}

  /**
   * Lists the tasks that have ended between two times from {@link MarkEnds}, in no particular
   * order. A task that moves meanwhile may come twice.
   *
   * @param kinds empty for all kinds
   * @param from the first steady time of the list
   * @param to the first steady time behind the list
   */
  @Code(102)
  record ListEnds(long number, Set<String> kinds, long from, long to, EndPlace after)
      implements ListCall, Read {}

  /** Asks for the last hour and the workers of some kinds. */
  @Code(31)
  record GetActivity(long number, List<String> kinds) implements ListCall, Read {}

  /**
   * Selects the tasks to list.
   *
   * @param phase only tasks in this phase
   * @param after the id of the task after which the list goes on
   * @param group only tasks of this task group
   * @param idPrefix only tasks whose ids start with this text
   * @param byTime empty for a list in the order of the ids
   */
  record Filter(
      Optional<Phase> phase,
      int limit,
      Optional<String> after,
      Optional<String> group,
      String idPrefix,
      Optional<ByTime> byTime) {
    /** Selects a list in the order of the ids. */
    public Filter(
        Optional<Phase> phase, int limit, Optional<String> after, Optional<String> group) {
      this(phase, limit, after, group, "", Optional.empty());
    }

    /** Selects a list of tasks with any ids. */
    public Filter(
        Optional<Phase> phase,
        int limit,
        Optional<String> after,
        Optional<String> group,
        Optional<ByTime> byTime) {
      this(phase, limit, after, group, "", byTime);
    }

    public Comparator<ListKey> order() {
      return byTime
          .map(it -> it.newestFirst() ? ListKey.OLDEST_FIRST.reversed() : ListKey.OLDEST_FIRST)
          .orElse(ListKey.BY_ID);
    }

    /** Returns the filter for the next {@code more} tasks after a listed one. */
    public Filter following(ListKey last, int more) {
      Optional<ByTime> next = byTime.map(it -> it.following(last.submittedAt()));
      return new Filter(phase, more, Optional.of(last.id()), group, idPrefix, next);
    }

    public boolean accepts(TaskView task) {
      TaskRecord record = task.record();
      return accepts(task.phase())
          && accepts(ListKey.of(record))
          && (group.isEmpty() || record.content().readGroup().equals(group))
          && (kind().isEmpty() || acceptsKind(record.content().readKind()));
    }

    public boolean accepts(Phase other) {
      return phase.isEmpty() || phase.get() == other;
    }

    /** Returns whether a task with this key is in the range of the list. */
    public boolean accepts(ListKey key) {
      return key.submittedAt() >= earliest()
          && key.submittedAt() <= latest()
          && key.id().startsWith(idPrefix)
          && isAfterCursor(key);
    }

    /** Returns a text that no id of a list in the order of the ids precedes. */
    public String lowestId() {
      return after.filter(id -> id.compareTo(idPrefix) > 0).orElse(idPrefix);
    }

    /** Returns whether this text is greater than all ids that start with the prefix. */
    public boolean isPastPrefix(String id) {
      return !id.startsWith(idPrefix) && id.compareTo(idPrefix) > 0;
    }

    public boolean acceptsKind(String other) {
      return kind().map(other::equals).orElse(true);
    }

    private Optional<String> kind() {
      return byTime.flatMap(ByTime::kind);
    }

    public boolean isAfterCursor(ListKey key) {
      long time = byTime.map(ByTime::afterMillis).orElse(0L);
      return after.isEmpty() || order().compare(key, new ListKey(time, after.get())) > 0;
    }

    /** Returns the earliest time of submission that a listed task can have. */
    public long earliest() {
      return byTime
          .map(it ->
              Math.max(it.since(), after.isEmpty() || it.newestFirst() ? 0 : it.afterMillis()))
          .orElse(Long.MIN_VALUE);
    }

    /** Returns the latest time of submission that a listed task can have. */
    public long latest() {
      return byTime
          .map(it ->
              after.isPresent() && it.newestFirst()
                  ? Math.min(it.until() - 1, it.afterMillis())
                  : it.until() - 1)
          .orElse(Long.MAX_VALUE);
    }
  }

  /**
   * Orders a list by the time of submission, and selects what only such a list can select. Times
   * are wall clock milliseconds.
   *
   * @param kind only tasks of this kind
   * @param since only tasks that were submitted at this time or later
   * @param until only tasks that were submitted before this time
   * @param afterMillis when the task {@link Filter#after} was submitted
   */
  record ByTime(
      Optional<String> kind, long since, long until, boolean newestFirst, long afterMillis) {
    ByTime following(long millis) {
      return new ByTime(kind, since, until, newestFirst, millis);
    }
  }
}
