package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ended.PageSearch;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.TaskView;
import dev.mesh.protocols.tasks.messages.Call.Phase;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.table.ListIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.TagIndex;
import dev.mesh.protocols.tasks.workflows.KeptTasks;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Makes one page of a list from the tasks in the heap, the {@link ListIndex} and the pages of ended
 * tasks. The work grows with the length of the page and the number of kinds, not with the backlog.
 * The {@link TagIndex} has all tasks with tags.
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

  /** The places beyond which a search has not looked. */
  private final List<ListKey> cuts = new ArrayList<>();

  private TaskLists(LedgerState state, Filter filter) {
    this.state = state;
    this.filter = filter;
    this.first = new TreeSet<>(filter.order());
    this.paused = new PriorityQueue<>(Comparator.comparing(Paused::after, filter.order()));
  }

  /** Answers a call for a list. */
  public static Lookup list(
      LedgerState state, ListCall.ListTasks call, Function<TaskRow, TaskView> viewOfOpen) {
    return list(
        state, new ListCall.FindTasks(call.number(), call.filter(), Map.of(), false), viewOfOpen);
  }

  /** Answers a call for a list by tags, or with the published states. */
  public static Lookup list(
      LedgerState state, ListCall.FindTasks call, Function<TaskRow, TaskView> viewOfOpen) {
    Function<TaskRow, TaskView> view =
        task -> task.record().isOpen() ? viewOfOpen.apply(task) : TaskView.of(task.record());
    Filter filter = call.filter();
    if (filter.byTime().isEmpty() && !call.tags().isEmpty()) {
      return Lookup.of(
          new Answer.Refused(
              call.number(), Answer.Reason.INVALID, "a list by tags must be in the order of time"));
    }
    TaskLists list = new TaskLists(state, filter);
    list.addHeap(task ->
        (call.tags().isEmpty()
                || task.spec().tags().all().entrySet().containsAll(call.tags().entrySet()))
            && (filter.phase().isEmpty()
                || filter.accepts(
                    (task.record().isHeld() ? view.apply(task) : TaskView.of(task.record()))
                        .phase())));
    if (call.tags().isEmpty()) {
      list.addAllRows();
    } else {
      list.addTagged(call.tags());
    }
    UnaryOperator<TaskRecord> shorten =
        call.withState() ? TaskRecord::briefWithState : TaskRecord::brief;
    List<TaskView> rows =
        (call.withState() ? list.tasksWithStates() : list.tasks())
            .stream().map(view).map(it -> it.with(shorten.apply(it.record()))).toList();
    Optional<ListKey> end =
        list.cuts.stream().filter(it -> !list.isTooLate(it)).min(filter.order());
    Optional<PageSearch> pages =
        call.tags().isEmpty()
            ? Optional.of(new PageSearch(state.ended, filter, shorten))
            : Optional.empty();
    return new Lookup(
        () -> {
          Answer.Listed all =
              Answer.Listed.of(call.number(), pages.map(it -> it.addTo(rows)).orElse(rows));
          return end.map(it -> all.endingAt(it, filter)).orElse(all);
        },
        pages.filter(it -> !it.isEmpty()).isPresent());
  }

  /** Answers a call for the stuck tasks. */
  public static Lookup list(LedgerState state, ListCall.ListStuck call) {
    TaskLists list = new TaskLists(state, call.filter());
    list.addById(Table.STUCK.key());
    return Lookup.of(
        Answer.Listed.of(
            call.number(),
            list.tasks().stream().map(it -> TaskView.of(it.record().brief())).toList()));
  }

  private void addAllRows() {
    if (filter.accepts(Phase.QUEUED)) {
      addRows(Table.WAITING, Counter.WAITING);
    }
    for (Status end : Status.values()) {
      if (filter.accepts(Phase.of(end))) {
        addRows(ListIndex.tableOf(end), Counter.of(end));
      }
    }
    resumeScans().ifPresent(cuts::add);
  }

  private void addTagged(Map<String, String> tags) {
    if (filter.accepts(Phase.QUEUED)) {
      TagIndex.search(
              state.rows,
              filter,
              tags,
              Optional.empty(),
              it -> state.heldTask(it.id()).isPresent() || offer(it))
          .ifPresent(cuts::add);
    }
    for (Status end : Status.values()) {
      if (filter.accepts(Phase.of(end))) {
        TagIndex.search(state.rows, filter, tags, Optional.of(end), this::offer)
            .ifPresent(cuts::add);
      }
    }
  }

  /** Reads the histories, which have the states, and cuts the list after one lot of them. */
  private List<TaskRow> tasksWithStates() {
    List<TaskRow> tasks = new ArrayList<>();
    long left = state.bounds.lotBytes();
    for (ListKey key : first) {
      if (left < 0) {
        cuts.add(ListKey.of(tasks.get(tasks.size() - 1).record()));
        break;
      }
      TaskRow task = state.find(key.id()).orElseGet(() -> archived(key.id()));
      tasks.add(task);
      left -= task.record().bytes();
    }
    return tasks;
  }

  private TaskRow brief(String id) {
    return state.findBrief(id).orElseGet(() -> archived(id));
  }

  private TaskRow archived(String id) {
    return KeptTasks.rowOf(state.ended.archive().findBrief(id).orElseThrow());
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

  /** Returns the first failed and stuck tasks after an id, perhaps without payload and steps. */
  static List<TaskRow> failedTasks(LedgerState state, String after, int limit) {
    TaskLists list =
        new TaskLists(
            state, new Filter(Optional.empty(), limit, Optional.of(after), Optional.empty()));
    list.addHeap(task -> task.record().isFailedOrStuck());
    list.addRows(Table.FAILED, Counter.FAILED);
    return list.tasks();
  }

  private List<TaskRow> tasks() {
    return first.stream().map(key -> brief(key.id())).toList();
  }

  private void addHeap(Predicate<TaskRow> isInPhase) {
    state
        .table
        .inHeap()
        .filter(task -> filter.acceptsKind(task.kind()) && isInPhase.test(task))
        .filter(task -> filter.group().isEmpty() || filter.group().equals(task.spec().group()))
        .forEach(task -> offer(ListKey.of(task.record())));
  }

  private void addRows(Table table, Counter counter) {
    boolean isOfArchive = table != Table.WAITING && table != Table.FAILED;
    if (isOfArchive ? !state.ended.archive().mayHaveAny() : state.table.size(table) == 0) {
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
        .map(row -> brief(row.key().endingAfter(index, 0)))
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
