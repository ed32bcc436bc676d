package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.rows.BufferedRows;
import dev.mesh.protocols.tasks.rows.Key;
import dev.mesh.protocols.tasks.rows.Row;
import dev.mesh.protocols.tasks.rows.Table;
import dev.mesh.protocols.tasks.spec.Predecessors;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Waits;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.List;
import java.util.Optional;

/**
 * The tasks that wait for other tasks: for their {@link Predecessors}, or for a child that a
 * handler of data format 4 has started. The dependent task watches the other one by a {@link
 * Letter}, whether or not that task is in this ledger, and keeps what it is told in its own {@link
 * Waits}.
 *
 * <p>A failed task goes on watching, because it and its predecessor may be retried. {@link
 * Watchers} is the other side.
 */
public final class Dependencies {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final BufferedRows rows;
  private final TaskStore tasks;
  private final Mail mail;

  /** No unlinked task has a lower key; empty if there is no such task at all. */
  private Optional<Key> firstUnlinked;

  Dependencies(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      BufferedRows rows,
      TaskStore tasks,
      Mail mail) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.rows = rows;
    this.tasks = tasks;
    this.mail = mail;
    firstUnlinked = rows.first(Table.UNLINKED.key(), 1).stream().map(Row::key).findFirst();
  }

  /** Returns a task that waits for others, and begins to watch them. */
  public TaskRow await(TaskRow task, List<String> others) {
    if (others.isEmpty()) {
      return task;
    }
    List<String> distinct = others.stream().distinct().toList();
    if (entry.has(Behaviour.WATCHES)) {
      distinct.forEach(other -> send(other, new Letter.Watch(other, WatcherNames.of(task))));
    }
    return task.with(task.waits().forTasks(distinct));
  }

  /** Ends the watches of a task that is gone for good. */
  public void forget(TaskRow task) {
    for (String other : task.waits().tasks()) {
      if (entry.has(Behaviour.WATCHES)) {
        send(other, new Letter.Unwatch(other, WatcherNames.of(task)));
      } else {
        doNotLink(task);
      }
    }
  }

  private void send(String task, Letter letter) {
    mail.send(entry.ledger().homeOf(task), letter);
  }

  public void receive(Letter.Ended letter) {
    String id = WatcherNames.idOf(letter.dependent());
    entry.workOn(id);
    Optional<TaskRow> dependent = tasks.find(id);
    entry.charge(dependent.map(it -> it.record().bytes()).orElse(0));
    Optional<TaskRow> found = dependent.filter(it -> it.waits().tasks().contains(letter.task()));
    boolean willDo =
        found.isEmpty()
            || letter.completed()
            || found.get().record().award().isPresent() // its handler looks at the child's end
            || found.get().spec().after().anyEnd();
    if (willDo && !letter.completed()) {
      send(letter.task(), new Letter.Unwatch(letter.task(), letter.dependent()));
    }
    found.ifPresent(
        task -> tasks.replace(task, willDo ? released(task, letter) : doomed(task, letter.task())));
  }

  private TaskRow released(TaskRow task, Letter.Ended letter) {
    String other = letter.task();
    List<String> left = task.waits().tasks().stream().filter(id -> !id.equals(other)).toList();
    Optional<String> failed = task.waits().failed().filter(id -> !id.equals(other));
    if (entry.has(Behaviour.ALL_FAILED_PREDECESSORS) && !failed.equals(task.waits().failed())) {
      // The task has kept only its first failed predecessor, so it asks the others again.
      left.forEach(id -> send(id, new Letter.Watch(id, WatcherNames.of(task))));
      entry.charge((long) left.size() * Letter.MAX_BYTES);
    }
    TaskRow informed =
        task.record().award().isPresent()
            ? rules.release02.adoptAwaited(task, other)
            : rules.outcomes.withPredecessor(task, letter);
    return informed.with(task.waits().forTasks(left, failed).overAt(entry.steady()));
  }

  private static TaskRow doomed(TaskRow task, String other) {
    Waits waits = task.waits();
    return task.with(
        waits.forTasks(waits.tasks(), waits.failed().or(() -> Optional.of(other))).overAt(0));
  }

  // ---- imported tasks

  public boolean hasWorkLeft() {
    return firstUnlinked.isPresent();
  }

  /** Links the next lot of imported tasks. */
  public void goOn() {
    if (firstUnlinked.isPresent()) {
      int lot = bounds.lot();
      List<Row> next = rows.first(firstUnlinked.get(), Table.UNLINKED.key().end(), lot);
      int count = 0;
      while (count < next.size() && (!entry.has(Behaviour.WORK_IN_LOTS) || entry.hasRoomInLot())) {
        link(next.get(count++));
      }
      firstUnlinked =
          count == next.size() && count < lot
              ? Optional.empty()
              : Optional.of(next.get(count - 1).key());
    }
  }

  /**
   * Notes that an imported task must watch the tasks that it waits for.
   *
   * @param isOld whether a predecessor that the ledger does not know has completed. Data format 4
   *     kept no outcomes, but failed a task as soon as a predecessor had failed
   */
  public void linkLater(TaskRow task, boolean isOld) {
    rows.put(unlinkedKey(task.id()), new BinaryWriter(1).flag(isOld).done());
    firstUnlinked = Optional.of(Table.UNLINKED.key());
  }

  void doNotLink(TaskRow task) {
    rows.delete(unlinkedKey(task.id()));
  }

  public static Key unlinkedKey(String id) {
    return Table.UNLINKED.key().endingIn(id);
  }

  private void link(Row unlinked) {
    rows.delete(unlinked.key());
    String id = unlinked.key().endingAfter(Table.UNLINKED.key(), 0);
    entry.workOn(id);
    boolean isOld = new BinaryReader(unlinked.value()).flag();
    Optional<TaskRow> task = tasks.findBrief(id);
    for (String other : task.map(it -> it.waits().tasks()).orElse(List.of())) {
      entry.charge(LedgerBounds.TOUCH_BYTES);
      boolean isLongGone = isOld && entry.ledger().keeps(other) && !tasks.isKnown(other);
      if (isLongGone) {
        send(id, new Letter.Ended(other, id, true, Optional.empty()));
      } else {
        send(other, new Letter.Watch(other, WatcherNames.of(task.get())));
      }
    }
  }
}
