package dev.mesh.protocols.tasks.values;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.ListCall.Filter;
import dev.mesh.protocols.tasks.messages.ListKey;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds tasks by their tags. Each tag has a list of its open tasks, and one for each way to end, in
 * the order of submission. The kind and the group of a tagged task have such lists, too. A search
 * lets the lists skip to each other's next task (a zig-zag join), so its work follows the shortest
 * list.
 *
 * <p>Two long lists whose tasks alternate cannot skip. So each pair of tags has lists as well, in
 * {@link Table#TAG_PAIRS}. A task has all its rows in that table, or all in {@link Table#TAGGED},
 * which has no pairs. The latter keeps the tasks with many tags, and those that have not changed
 * since {@link Behaviour#TAG_PAIRS} began. A search reads both tables, so no row needs a migration.
 */
public final class TagIndex {
  /** The most tags of a task with pairs. Six tags take 15 more rows, and 16 would take 120. */
  public static final int MAX_PAIRED = 6;

  private static final String KIND = ":kind";
  private static final String GROUP = ":group";
  private static final int ROWS_PER_READ = 64;

  /** A search of one table is cut after so many reads. */
  private static final int MAX_READS = 200;

  private final BufferedRows rows;
  private final Filter filter;
  private final boolean backwards;
  private int reads;

  private TagIndex(BufferedRows rows, Filter filter) {
    this.rows = rows;
    this.filter = filter;
    this.backwards = filter.byTime().orElseThrow().newestFirst();
  }

  // ---- keys

  /** A name with its value. A pair of tags has the name {@code A:B}, which no tag can have. */
  private record Term(String name, List<String> values) {
    Key listIn(Table table, Optional<Status> end) {
      Key list = table.key().plus(name);
      for (String value : values) {
        list = list.plus(value);
      }
      return list.plus(end.map(Status::name).orElse(""));
    }
  }

  private static List<Term> singles(
      Map<String, String> tags, Optional<String> kind, Optional<String> group) {
    Map<String, String> all = new TreeMap<>(tags);
    kind.ifPresent(it -> all.put(KIND, it));
    group.ifPresent(it -> all.put(GROUP, it));
    return all.entrySet().stream()
        .map(it -> new Term(it.getKey(), List.of(it.getValue())))
        .toList();
  }

  private static List<Term> pairs(Map<String, String> tags) {
    List<String> names = tags.keySet().stream().sorted().toList();
    List<Term> pairs = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String first = names.get(i);
      for (String second : names.subList(i + 1, names.size())) {
        pairs.add(new Term(first + ":" + second, List.of(tags.get(first), tags.get(second))));
      }
    }
    return pairs;
  }

  private static Key keyOf(Key list, ListKey task) {
    return list.plus(task.submittedAt()).endingIn(task.id());
  }

  /** Returns the rows that a task gets; none for a task without tags. */
  public static List<Key> keysOf(TaskRecord task, TaskSpec spec, String kind, boolean withPairs) {
    if (spec.tags().isEmpty()) {
      return List.of();
    }
    Map<String, String> tags = spec.tags().all();
    boolean isPaired = withPairs && tags.size() <= MAX_PAIRED;
    Table table = isPaired ? Table.TAG_PAIRS : Table.TAGGED;
    Optional<Status> end = task.end().map(TaskRecord.End::status);
    return Stream.concat(
            singles(tags, Optional.of(kind), spec.group()).stream(),
            isPaired ? pairs(tags).stream() : Stream.empty())
        .map(it -> keyOf(it.listIn(table, end), ListKey.of(task)))
        .toList();
  }

  // ---- searching

  /**
   * Offers the tasks with all these tags, for a filter by time. The tasks of each table come in the
   * filter's order, until {@code offer} returns false. Returns up to where the search has come, if
   * it was cut.
   *
   * @param end how the tasks have ended; empty for open tasks
   */
  public static Optional<ListKey> search(
      BufferedRows rows,
      Filter filter,
      Map<String, String> tags,
      Optional<Status> end,
      Predicate<ListKey> offer) {
    Optional<String> kind = filter.byTime().orElseThrow().kind();
    List<ListKey> cuts = new ArrayList<>();
    if (tags.size() <= MAX_PAIRED) {
      List<Term> terms = new ArrayList<>(pairs(tags));
      terms.addAll(singles(terms.isEmpty() ? tags : Map.of(), kind, filter.group()));
      new TagIndex(rows, filter)
          .join(terms.stream().map(it -> it.listIn(Table.TAG_PAIRS, end)).toList(), offer)
          .ifPresent(cuts::add);
    }
    List<Term> terms = singles(tags, kind, filter.group());
    new TagIndex(rows, filter)
        .join(terms.stream().map(it -> it.listIn(Table.TAGGED, end)).toList(), offer)
        .ifPresent(cuts::add);
    return cuts.stream().min(filter.order());
  }

  private Optional<ListKey> join(List<Key> lists, Predicate<ListKey> offer) {
    List<Cursor> cursors = lists.stream().map(Cursor::new).toList();
    Optional<ListKey> done =
        filter.after().map(id -> new ListKey(filter.byTime().orElseThrow().afterMillis(), id));
    while (reads < MAX_READS) {
      // No task before the furthest of the next ones is in all lists.
      Optional<ListKey> next = cursors.get(0).seek(done, false);
      for (int i = 1; i < cursors.size() && next.isPresent(); i++) {
        next = cursors.get(i).seek(next, true);
      }
      Optional<ListKey> task = next;
      if (task.isEmpty()
          || (cursors.stream().allMatch(it -> it.seek(task, true).equals(task))
              && !offer.test(task.get()))) {
        return Optional.empty();
      }
      done = task;
    }
    return done;
  }

  /** Reads one list, some rows at a time. */
  private final class Cursor {
    private final Key list;
    private final Deque<ListKey> ahead = new ArrayDeque<>();
    private final Comparator<ListKey> order = filter.order();

    Cursor(Key list) {
      this.list = list;
    }

    /** Returns the first task after a place, or at that place if {@code orAt}. */
    Optional<ListKey> seek(Optional<ListKey> place, boolean orAt) {
      Predicate<ListKey> isPassed =
          it -> place.isPresent() && order.compare(it, place.get()) < (orAt ? 0 : 1);
      while (!ahead.isEmpty() && isPassed.test(ahead.peek())) {
        ahead.remove();
      }
      if (ahead.isEmpty()) {
        read(place.map(it -> keyOf(list, it)));
        ahead.removeIf(isPassed);
      }
      return Optional.ofNullable(ahead.peek());
    }

    private void read(Optional<Key> start) {
      reads++;
      Key from = list.plus(Math.max(0, filter.earliest()));
      Key to = list.plus(Math.max(0, filter.latest() + 1));
      rows.scan(
          start.filter(it -> !backwards && it.compareTo(from) > 0).orElse(from),
          start.filter(it -> backwards && it.compareTo(to) < 0).map(Key::next).orElse(to),
          backwards,
          (key, value) ->
              ahead.add(new ListKey(key.partsAfter(list).i64(), key.endingAfter(list, 1)))
                  && ahead.size() < ROWS_PER_READ);
    }
  }
}
