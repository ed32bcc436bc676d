package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.TaskView;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.Call.Filter;
import dev.mesh.protocols.tasks.Call.Phase;
import dev.mesh.protocols.tasks.ListKey;
import dev.mesh.protocols.tasks.ended.PageSearch;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Makes one page of a list from the tasks in the heap, the {@link ListIndex} and the pages of ended
 * tasks. The work grows with the length of the page and the number of kinds, not with the backlog.
 */
public final class TaskLists {
  private final LedgerState state;
  private final Filter filter;
  private final NavigableSet<ListKey> first;

  private TaskLists(LedgerState state, Filter filter) {
    this.state = state;
    this.filter = filter;
    this.first = new TreeSet<>(filter.order());
  }

  /** Answers a call for a list. */
  public static Lookup list(
      LedgerState state, Call.ListTasks call, Function<TaskRow, TaskView> viewOfOpen) {
    Function<TaskRow, TaskView> view =
        task -> task.record().isOpen() ? viewOfOpen.apply(task) : TaskView.of(task.record());
    Filter filter = call.filter();
    TaskLists list = new TaskLists(state, filter);
    list.addHeap(
        task ->
            filter.phase().isEmpty()
                || filter.accepts(
                    (task.record().isHeld() ? view.apply(task) : TaskView.of(task.record()))
                        .phase()));
    if (filter.accepts(Phase.QUEUED)) {
      list.addRows(Table.WAITING, Counter.WAITING);
    }
    if (filter.accepts(Phase.FAILED)) {
      list.addRows(Table.FAILED, Counter.FAILED);
    }
    List<TaskView> rows = list.tasks().stream().map(task -> view.apply(task).brief()).toList();
    PageSearch pages = new PageSearch(state.ended, filter);
    return new Lookup(() -> Answer.Listed.of(call.number(), pages.addTo(rows)), !pages.isEmpty());
  }

  /** Returns the first open tasks of a group after an id, perhaps without payload and steps. */
  public static List<TaskRow> openTasks(LedgerState state, String group, String after, int limit) {
    TaskLists list =
        new TaskLists(
            state, new Filter(Optional.empty(), limit, Optional.of(after), Optional.of(group)));
    list.addHeap(task -> task.record().isOpen());
    list.addRows(Table.WAITING, Counter.WAITING);
    return list.tasks();
  }

  private List<TaskRow> tasks() {
    return first.stream().map(key -> state.findBrief(key.id()).orElseThrow()).toList();
  }

  private void addHeap(Predicate<TaskRow> isInPhase) {
    state
        .tasks
        .inHeap()
        .filter(task -> filter.acceptsKind(task.kind()) && isInPhase.test(task))
        .filter(task -> filter.group().isEmpty() || filter.group().equals(task.spec().group()))
        .forEach(task -> offer(ListKey.of(task.record())));
  }

  private void addRows(Table table, Counter counter) {
    if (state.tasks.size(table) == 0) {
      return;
    } else if (filter.byTime().isEmpty()) {
      Key index = ListIndex.byId(filter.group(), table);
      state.rows.scan(
          index.endingIn(filter.lowestId()),
          index.end(),
          false,
          (key, value) -> offer(new ListKey(0, key.endingAfter(index, 0))));
      return;
    }
    for (String kind : state.kinds.names()) {
      if (filter.acceptsKind(kind) && state.kinds.get(kind, counter) > 0) {
        addByTime(ListIndex.byTime(filter.group(), table, kind));
      }
    }
  }

  private void addByTime(Key index) {
    state.rows.scan(
        index.plus(Math.max(0, filter.earliest())),
        index.plus(Math.max(0, filter.latest() + 1)),
        filter.byTime().orElseThrow().newestFirst(),
        (key, value) -> offer(new ListKey(key.partsAfter(index).i64(), key.endingAfter(index, 1))));
  }

  /** Adds a task if it is among the first. Returns false if it comes too late for this page. */
  private boolean offer(ListKey key) {
    if (filter.isPastPrefix(key.id())) {
      return false;
    } else if (first.size() == filter.limit()
        && first.comparator().compare(key, first.last()) > 0) {
      return false;
    }
    if (filter.accepts(key) && first.add(key) && first.size() > filter.limit()) {
      first.pollLast();
    }
    return true;
  }
}
