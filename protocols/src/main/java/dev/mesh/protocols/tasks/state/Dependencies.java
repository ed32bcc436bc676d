package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.Predecessors;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.state.TaskRow.Waits;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The tasks that wait for other tasks: for their {@link Predecessors}, or for a child that a
 * handler of data format 4 has started. The dependent task watches the other one by a {@link
 * Letter}, whether or not that task is in this ledger, and keeps what it is told in its own {@link
 * Waits}.
 *
 * <p>A failed task goes on watching, because it and its predecessor may be retried. An entry does a
 * bounded amount of this work, and later entries go on with it.
 */
final class Dependencies {
  /** How many watchers are told in the change that ends a task. */
  private static final int FIRST_LOT = 16;

  /** How many further watchers are told, and how many imported tasks linked, in each entry. */
  private static final int LOT = 1_000;

  /** A watcher counts once more for each so many bytes of the result that it gets. */
  private static final int RESULT_BYTES_PER_WATCHER = 4 * 1024;

  /**
   * An end that not all watchers have been told of.
   *
   * @param lastTold the id of the last watcher that has been told
   */
  private record News(Status end, String lastTold) {}

  private final LedgerState state;
  private final BufferedRows rows;
  private final CurrentEntry entry;
  private final SortedMap<String, News> news = new TreeMap<>();

  /** No unlinked task has a lower key; empty if there is no such task at all. */
  private Optional<Key> firstUnlinked;

  Dependencies(LedgerState state) {
    this.state = state;
    this.rows = state.rows;
    this.entry = state.entry;
    rows.forEach(
        Table.NEWS.key(),
        (key, value) -> {
          BinaryReader in = new BinaryReader(value);
          String id = key.endingAfter(Table.NEWS.key(), 0);
          news.put(id, new News(in.constant(Status.values()), in.text()));
        });
    firstUnlinked = rows.first(Table.UNLINKED.key(), 1).stream().map(Row::key).findFirst();
  }

  // ---- the dependent task

  /** Returns a task that waits for others, and begins to watch them. */
  TaskRow await(TaskRow task, List<String> others) {
    if (others.isEmpty()) {
      return task;
    }
    List<String> distinct = others.stream().distinct().toList();
    if (entry.isStamped) {
      distinct.forEach(other -> send(other, new Letter.Watch(other, task.id())));
    }
    return task.with(task.waits().forTasks(distinct));
  }

  /** Ends the watches of a task that is gone for good. */
  void forget(TaskRow task) {
    for (String other : task.waits().tasks()) {
      if (entry.isStamped) {
        send(other, new Letter.Unwatch(other, task.id()));
      } else {
        rows.delete(unlinkedKey(task.id()));
      }
    }
  }

  private void send(String task, Letter letter) {
    state.mail.send(entry.ledger.homeOf(task), letter);
  }

  void receive(Letter.Ended letter) {
    Optional<TaskRow> found =
        state
            .tasks
            .find(letter.dependent())
            .filter(it -> it.waits().tasks().contains(letter.task()));
    boolean willDo =
        found.isEmpty()
            || letter.completed()
            || found.get().record().award().isPresent() // its handler looks at the child's end
            || found.get().spec().after().anyEnd();
    if (willDo && !letter.completed()) {
      send(letter.task(), new Letter.Unwatch(letter.task(), letter.dependent()));
    }
    found.ifPresent(
        task -> state.replace(task, willDo ? released(task, letter) : doomed(task, letter.task())));
  }

  private TaskRow released(TaskRow task, Letter.Ended letter) {
    String other = letter.task();
    List<String> left = task.waits().tasks().stream().filter(id -> !id.equals(other)).toList();
    Optional<String> failed = task.waits().failed().filter(id -> !id.equals(other));
    TaskRow informed =
        task.record().award().isPresent()
            ? state.workflows.adoptAwaited(task, other)
            : Outcomes.withPredecessor(task, letter, state);
    return informed.with(new Waits(left, failed, entry.steady(), task.waits().unfit()));
  }

  private static TaskRow doomed(TaskRow task, String other) {
    Waits waits = task.waits();
    return task.with(
        new Waits(waits.tasks(), waits.failed().or(() -> Optional.of(other)), 0, waits.unfit()));
  }

  // ---- the watched task

  void receive(Letter.Watch letter) {
    Optional<TaskRow> task = state.tasks.findBrief(letter.task());
    if (task.isPresent()) {
      Key key = watchers(letter.task()).endingIn(letter.dependent());
      if (rows.get(key).isEmpty()) {
        rows.add(key, Bytes.EMPTY);
      }
      if (!task.get().isWatched()) {
        state.tasks.find(letter.task()).ifPresent(it -> state.replace(it, it.watched()));
      }
    }
    if (task.filter(it -> it.record().isOpen()).isEmpty()) {
      boolean completed = task.isEmpty() && state.ended.hasCompleted(letter.task());
      Optional<Bytes> result = completed ? resultOf(letter.task()) : Optional.empty();
      send(
          letter.dependent(),
          new Letter.Ended(letter.task(), letter.dependent(), completed, result));
    }
  }

  private Optional<Bytes> resultOf(String id) {
    return state.ended.find(id).flatMap(TaskRecord::end).flatMap(Dependencies::resultOf);
  }

  private static Optional<Bytes> resultOf(TaskRecord.End end) {
    return Optional.of(end.output()).filter(any -> end.status() == Status.COMPLETED);
  }

  void receive(Letter.Unwatch letter) {
    rows.delete(watchers(letter.task()).endingIn(letter.dependent()));
  }

  static Key watchers(String task) {
    return Table.WATCHERS.key().plus(task);
  }

  /** Returns the ids of the first tasks that watch a task, in any ledger. */
  List<String> firstWatchers(TaskRow task, int limit) {
    if (!task.isWatched()) {
      return List.of();
    }
    Key all = watchers(task.id());
    return rows.first(all, limit).stream().map(it -> it.key().endingAfter(all, 0)).toList();
  }

  /** Begins to tell the watchers of a task that it has ended. */
  void ended(TaskRow task, TaskRecord.End end) {
    if (task.isWatched()) {
      tell(task.id(), new News(end.status(), ""), resultOf(end), FIRST_LOT);
    }
  }

  /** Stops telling of an end, because the id stands for an open task again. */
  void opened(String id) {
    News untold = news.isEmpty() ? null : news.get(id);
    if (untold != null) {
      // A failure is outdated now. Any other end belongs to an earlier task, and must be told.
      tell(id, untold, Optional.empty(), untold.end() == Status.FAILED ? 0 : Integer.MAX_VALUE);
    }
  }

  /** Tells the next watchers of an end, and returns their number. A limit of 0 drops the news. */
  private int tell(String id, News end, Optional<Bytes> result, int limit) {
    Key all = watchers(id);
    String last = end.lastTold();
    List<Row> next = rows.first(all.endingIn(last).next(), all.end(), limit);
    for (Row watcher : next) {
      last = watcher.key().endingAfter(all, 0);
      send(last, new Letter.Ended(id, last, end.end() == Status.COMPLETED, result));
      if (end.end() != Status.FAILED) {
        rows.delete(watcher.key());
      }
    }
    Key key = Table.NEWS.key().endingIn(id);
    if (limit > 0 && next.size() == limit) {
      news.put(id, new News(end.end(), last));
      rows.put(key, new BinaryWriter(64).constant(end.end()).text(last).done());
    } else if (news.remove(id) != null) {
      rows.delete(key);
    }
    return next.size();
  }

  boolean isTelling(String id) {
    return news.containsKey(id);
  }

  // ---- work for later entries

  boolean hasWorkLeft() {
    return !news.isEmpty() || firstUnlinked.isPresent();
  }

  /** Does a part of the work that earlier entries have left. */
  void goOn() {
    for (int left = LOT; left > 0 && !news.isEmpty(); ) {
      String id = news.firstKey();
      Optional<Bytes> result = resultOf(id);
      int weight = 1 + result.map(Bytes::length).orElse(0) / RESULT_BYTES_PER_WATCHER;
      left -= 1 + weight * tell(id, news.get(id), result, Math.max(1, left / weight));
    }
    if (firstUnlinked.isPresent()) {
      List<Row> next = rows.first(firstUnlinked.get(), Table.UNLINKED.key().end(), LOT);
      next.forEach(this::link);
      firstUnlinked = next.size() < LOT ? Optional.empty() : Optional.of(next.get(LOT - 1).key());
    }
  }

  // ---- imported tasks

  /**
   * Returns a task of data format 4 with the waits that follow from its record alone. The task is
   * linked later, at the same entry at all replicas.
   */
  TaskRow fromRecord(TaskRow task) {
    TaskRecord record = task.record();
    boolean isSuspended =
        record.isOpen()
            && record.award().filter(it -> it.state() == Award.State.SUSPENDED).isPresent();
    List<String> others =
        record.award().isEmpty()
            ? task.spec().after().tasks().stream().distinct().toList()
            : record.steps().awaits().flatMap(Wait::task).filter(any -> isSuspended).stream()
                .toList();
    TaskRow derived = task.with(Waits.NONE.forTasks(others));
    if (!others.isEmpty()) {
      linkLater(derived, true);
    } else if (!task.waits().tasks().isEmpty()) {
      rows.delete(unlinkedKey(task.id()));
    }
    return derived;
  }

  /**
   * Notes that an imported task must watch the tasks that it waits for.
   *
   * @param isOld whether a predecessor that the ledger does not know has completed. Data format 4
   *     kept no outcomes, but failed a task as soon as a predecessor had failed
   */
  void linkLater(TaskRow task, boolean isOld) {
    rows.put(unlinkedKey(task.id()), new BinaryWriter(1).flag(isOld).done());
    firstUnlinked = Optional.of(Table.UNLINKED.key());
  }

  static Key unlinkedKey(String id) {
    return Table.UNLINKED.key().endingIn(id);
  }

  private void link(Row unlinked) {
    rows.delete(unlinked.key());
    String id = unlinked.key().endingAfter(Table.UNLINKED.key(), 0);
    boolean isOld = new BinaryReader(unlinked.value()).flag();
    for (String other : state.tasks.findBrief(id).map(it -> it.waits().tasks()).orElse(List.of())) {
      boolean isLongGone = isOld && entry.ledger.keeps(other) && !state.isKnown(other);
      if (isLongGone) {
        send(id, new Letter.Ended(other, id, true, Optional.empty()));
      } else {
        send(other, new Letter.Watch(other, id));
      }
    }
  }
}
