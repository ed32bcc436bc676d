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
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Makes one page of a list from the tasks in the heap, the {@link ListIndex} and the pages of ended
 * tasks. The work grows with the length of the page and the number of kinds, not with the backlog.
 *
 * <p>No index has both the start of an id and the time. If few ids have that start, their tasks are
 * sorted. Otherwise the index by time is read, and the answer is cut after a bounded number of
 * other ids; the caller then asks for the rest.
 */
public final class TaskLists {
  /** The most tasks of a table that are read to be sorted by time. */
  private static final int MAX_SORTED = 1_000;

  /** A scan by time pauses after so many ids with another start. */
  private static final int SKIPS_PER_SCAN = 500;

  /** How often paused scans go on for one answer. */
  private static final int MAX_RESUMES = 40;

  /** A scan of an index by time that has paused after a task. */
  private record Paused(Key index, ListKey after) {}

  private final LedgerState state;
  private final Filter filter;
  private final NavigableSet<ListKey> first;
  private final Queue<Paused> paused;

  private TaskLists(LedgerState state, Filter filter) {
    this.state = state;
    this.filter = filter;
    this.first = new TreeSet<>(filter.order());
    this.paused = new PriorityQueue<>(Comparator.comparing(Paused::after, filter.order()));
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
    Optional<ListKey> end = list.resumeScans();
    List<TaskView> rows = list.tasks().stream().map(task -> view.apply(task).brief()).toList();
    PageSearch pages = new PageSearch(state.ended, filter);
    return new Lookup(
        () -> {
          Answer.Listed all = Answer.Listed.of(call.number(), pages.addTo(rows));
          return end.map(it -> all.endingAt(it, filter)).orElse(all);
        },
        !pages.isEmpty());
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
      addById(ListIndex.byId(filter.group(), table));
    } else if (filter.idPrefix().isEmpty() || !addIfFew(ListIndex.byId(filter.group(), table))) {
      Optional<ListKey> cursor =
          filter.after().map(id -> new ListKey(filter.byTime().orElseThrow().afterMillis(), id));
      for (String kind : state.kinds.names()) {
        if (filter.acceptsKind(kind) && state.kinds.get(kind, counter) > 0) {
          addByTime(ListIndex.byTime(filter.group(), table, kind), cursor);
        }
      }
    }
  }

  private void addById(Key index) {
    state.rows.scan(
        index.endingIn(filter.lowestId()),
        index.end(),
        false,
        (key, value) -> {
          String id = key.endingAfter(index, 0);
          return !filter.isPastPrefix(id) && offer(new ListKey(0, id));
        });
  }

  /** Adds the tasks whose ids have the wanted start. Returns false if they are too many. */
  private boolean addIfFew(Key index) {
    List<Row> rows = state.rows.first(index.endingIn(filter.idPrefix()), MAX_SORTED + 1);
    if (rows.size() > MAX_SORTED) {
      return false;
    }
    rows.stream()
        .map(row -> state.findBrief(row.key().endingAfter(index, 0)).orElseThrow())
        .filter(task -> filter.acceptsKind(task.kind()))
        .forEach(task -> offer(ListKey.of(task.record())));
    return true;
  }

  private void addByTime(Key index, Optional<ListKey> after) {
    boolean backwards = filter.byTime().orElseThrow().newestFirst();
    Key from = index.plus(Math.max(0, filter.earliest()));
    Key to = index.plus(Math.max(0, filter.latest() + 1));
    Optional<Key> last = after.map(it -> index.plus(it.submittedAt()).endingIn(it.id()));
    List<ListKey> skipped = new ArrayList<>();
    state.rows.scan(
        last.filter(it -> !backwards && it.compareTo(from) >= 0).map(Key::next).orElse(from),
        last.filter(it -> backwards && it.compareTo(to) < 0).orElse(to),
        backwards,
        (key, value) -> {
          ListKey task = new ListKey(key.partsAfter(index).i64(), key.endingAfter(index, 1));
          if (!task.id().startsWith(filter.idPrefix())) {
            skipped.add(task);
          }
          return offer(task) && skipped.size() < SKIPS_PER_SCAN;
        });
    if (skipped.size() == SKIPS_PER_SCAN) {
      paused.add(new Paused(index, skipped.get(SKIPS_PER_SCAN - 1)));
    }
  }

  /** Goes on with the scan that is furthest behind. Returns up to where all scans have come. */
  private Optional<ListKey> resumeScans() {
    for (int resumes = 0; !paused.isEmpty() && !isTooLate(paused.peek().after()); resumes++) {
      Paused scan = paused.remove();
      if (resumes == MAX_RESUMES) {
        return Optional.of(scan.after());
      }
      addByTime(scan.index(), Optional.of(scan.after()));
    }
    return Optional.empty();
  }

  private boolean isTooLate(ListKey key) {
    return first.size() == filter.limit() && first.comparator().compare(key, first.last()) > 0;
  }

  /** Adds a task if it is among the first. Returns false if it comes too late for this page. */
  private boolean offer(ListKey key) {
    if (isTooLate(key)) {
      return false;
    }
    if (filter.accepts(key) && first.add(key) && first.size() > filter.limit()) {
      first.pollLast();
    }
    return true;
  }
}
