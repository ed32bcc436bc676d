package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Optional;

/**
 * The rules for tasks with a {@link Serial} key. A task joins the key's queue when its own waits
 * are over. Only the head gets a worker, and it keeps the key through retries, waits and lost
 * workers.
 *
 * <table>
 *   <caption>What the end of a head does to its key</caption>
 *   <tr><th>the head</th><th>the key</th></tr>
 *   <tr><td>completes, or continues as new</td><td>stores the new state, and passes on</td></tr>
 *   <tr><td>fails permanently, or is an attached child and fails</td><td>passes on</td></tr>
 *   <tr><td>fails otherwise</td><td>is blocked until a retry, a skip, or the cancel of a workflow</td></tr>
 *   <tr><td>is stopped, and gets a clean-up</td><td>goes to that clean-up</td></tr>
 *   <tr><td>is stopped otherwise</td><td>passes on when its run no longer works, see {@link Holds}</td></tr>
 * </table>
 *
 * <p>Only {@link #passOn} frees a key. {@link ChildProxies} has the children with keys.
 */
public final class Keys {

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final KeyRows keyRows;

  Keys(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      KeyRows keyRows) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.keyRows = keyRows;
  }

  private static Serial serialOf(TaskRow task) {
    return task.spec().serial().orElseThrow();
  }

  private TaskRow noting(TaskRow task, EntryKind kind, Bytes value) {
    return task.with(task.record().history().with(new HistoryEntry(kind, entry.wall(), value)));
  }

  // ---- joining

  /** Returns a new task after it has replaced its rival, or has given way to it. */
  public TaskRow accepted(TaskRow task) {
    Serial.Mode mode = task.spec().serial().map(Serial::mode).orElse(Serial.Mode.QUEUE);
    if (mode == Serial.Mode.QUEUE) {
      return task;
    }
    Optional<TaskRow> rival =
        keyRows.rivalOf(task).flatMap(tasks::find).filter(it -> !it.isAbandoned());
    if (mode == Serial.Mode.SINGLETON && rival.isPresent()) {
      return superseded(task, rival.get().id());
    }
    keyRows.setRival(task);
    if (rival.isEmpty()
        || rival.get().record().award().isPresent()
        || !rival.get().record().isOpen()) {
      return task;
    }
    entry.charge(rival.get().weight());
    tasks.replace(rival.get(), superseded(rival.get(), task.id()));
    return noting(task, EntryKind.REPLACES, Bytes.utf8(rival.get().id()));
  }

  private TaskRow superseded(TaskRow task, String by) {
    return noting(task, EntryKind.SUPERSEDED, Bytes.utf8(by)).with(task.seat().unwanted());
  }

  /** Follows a change of a task: lets it join the queue if it is due, or give up if it is late. */
  public TaskRow update(TaskRow task) {
    if (task.spec().serial().isEmpty()) {
      return task;
    }
    Seat.Stage stage = task.seat().stage();
    if (stage == Seat.Stage.OUTSIDE
        && task.ownTurn().filter(it -> it.isDue(entry.stamp())).isPresent()) {
      return join(task);
    } else if (stage == Seat.Stage.QUEUED
        && task.keyWaitEnd().filter(it -> it <= entry.steady()).isPresent()) {
      leave(task);
      return task.at(Seat.Stage.PASSED);
    }
    return task;
  }

  private TaskRow join(TaskRow task) {
    String key = serialOf(task).key();
    KeyQueue row = keyRows.read(key);
    if (row.phase() != KeyQueue.Phase.IDLE) {
      keyRows.enqueue(key, row.next(), task.id());
      keyRows.write(key, row, row.joined());
      return task.with(task.seat().queued(row.next(), entry.steady()));
    }
    boolean isOver = row.isOver(entry.steady());
    if (isOver) {
      keyRows.writeState(key, Bytes.EMPTY);
    }
    keyRows.write(key, row, (isOver ? KeyQueue.IDLE : row).headedBy(task.id(), serialOf(task)));
    return asHead(task);
  }

  /** A clean-up keeps the state that its handler has seen. */
  private TaskRow asHead(TaskRow task) {
    Bytes value = keyRows.state(serialOf(task).key());
    entry.charge(value.length());
    return noting(task, EntryKind.KEY, value).at(Seat.Stage.HEAD);
  }

  private void leave(TaskRow task) {
    String key = serialOf(task).key();
    KeyQueue row = keyRows.read(key);
    long number = task.seat().number();
    keyRows.dequeue(key, number);
    keyRows.write(key, row, row.left(number == row.first() ? number + 1 : row.first()));
  }

  // ---- ends

  private static boolean blocks(TaskRow task, End end) {
    return task.isHead()
        && end.status() == Status.FAILED
        && !end.isPermanent()
        && !serialOf(task).isAttached();
  }

  /** Returns the row of a task that ends. A task that was outside the queue may be retried. */
  public static TaskRow afterEnd(TaskRow task, End end) {
    if (task.spec().serial().isEmpty() || blocks(task, end)) {
      return task;
    }
    boolean isFinal = task.isHead() || task.hasPassed() || serialOf(task).isAttached();
    return task.at(isFinal ? Seat.Stage.PASSED : Seat.Stage.OUTSIDE);
  }

  /** Returns the clean-up of a stopped task. If that task is a head, the clean-up gets the key. */
  TaskRow handOver(String stopped, TaskRow cleanup) {
    if (cleanup.spec().serial().isEmpty()) {
      return cleanup;
    }
    String key = serialOf(cleanup).key();
    KeyQueue row = keyRows.read(key);
    if (!row.head().equals(stopped)) {
      return cleanup;
    }
    keyRows.write(key, row, row.headedBy(cleanup.id(), serialOf(cleanup)));
    return cleanup.at(Seat.Stage.HEAD);
  }

  /**
   * Does what follows from any end of a task.
   *
   * @param task the task before that end
   */
  public void ended(TaskRow task, End end) {
    if (task.spec().serial().isEmpty()) {
      return;
    }
    if (!blocks(task, end)) {
      forgetRival(task);
    }
    Optional<Letter.Returned> answer = ChildProxies.answerOf(task.record(), end);
    if (task.isHead()) {
      headEnded(task, end, answer);
    } else {
      if (task.seat().stage() == Seat.Stage.QUEUED) {
        leave(task);
      }
      answer.ifPresent(rules.proxies::send);
    }
  }

  private void forgetRival(TaskRow task) {
    if (serialOf(task).mode() != Serial.Mode.QUEUE) {
      keyRows.removeRival(task);
    }
  }

  private void headEnded(TaskRow task, End end, Optional<Letter.Returned> answer) {
    String key = serialOf(task).key();
    KeyQueue row = keyRows.read(key);
    KeyQueue owing = row.owing(answer.or(row::owed));
    // A clean-up may be cancelled while it waits for the run of its task.
    String lastRun =
        task.record().isHeld()
            ? task.id()
            : Workflows.handlerId(task.id(), task.record().history());
    if (blocks(task, end)) {
      keyRows.write(key, row, answered(owing).in(KeyQueue.Phase.BLOCKED));
    } else if (!row.head().equals(task.id())) {
      keyRows.write(key, row, owing); // the clean-up has the key
    } else if (Cleanups.isStop(end) && rules.holds.isStopping(lastRun)) {
      keyRows.write(key, row, owing.headedBy(lastRun, serialOf(task)).in(KeyQueue.Phase.STOPPING));
    } else {
      if (end.status() == Status.COMPLETED) {
        storeState(task);
      }
      passOn(key, row, owing);
    }
  }

  private void storeState(TaskRow head) {
    History history = head.record().history();
    String key = serialOf(head).key();
    history
        .find(EntryKind.NEXT_KEY_STATE)
        .filter(any -> !history.has(EntryKind.CANCEL) || hasOutrunCancel(history, key))
        .ifPresent(it -> keyRows.writeState(key, it.result()));
  }

  /**
   * A cancel changes no state, with one exception. If a keyed child has completed, and the handler
   * has come to its end without meeting the cancel, nothing has undone that child. Then both
   * changes count.
   */
  private boolean hasOutrunCancel(History cleanup, String key) {
    return !cleanup.has(EntryKind.CANCELLED)
        && cleanup.entries().stream().anyMatch(ChildProxies::isResult)
        && cleanup
            .find(EntryKind.KEY)
            .map(HistoryEntry::result)
            .equals(Optional.of(keyRows.state(key)));
  }

  private KeyQueue answered(KeyQueue row) {
    row.owed().ifPresent(rules.proxies::send);
    return row.owing(Optional.empty());
  }

  /** Gives a key to the first task of its queue, or lets it be idle. */
  private void passOn(String key, KeyQueue stored, KeyQueue present) {
    KeyQueue row = answered(present);
    if (row.waiting() == 0) {
      boolean expires = row.ttlMillis() > 0 && !keyRows.state(key).isEmpty();
      keyRows.write(
          key,
          stored,
          expires
              ? KeyQueue.idle(row.ttlMillis(), entry.steady() + row.ttlMillis())
              : KeyQueue.IDLE);
      return;
    }
    TaskRow next = tasks.find(keyRows.queued(key, row, 1).get(0)).orElseThrow();
    entry.charge(next.weight());
    keyRows.dequeue(key, next.seat().number());
    keyRows.write(
        key, stored, row.left(next.seat().number() + 1).headedBy(next.id(), serialOf(next)));
    tasks.replace(next, asHead(next).with(next.waits().overAt(entry.steady())));
  }

  private void passOn(String key) {
    KeyQueue row = keyRows.read(key);
    passOn(key, row, row);
  }

  /** Stores the state of a task that starts afresh, and returns the task without its key. */
  public TaskRow continued(TaskRow task) {
    if (!task.isHead()) {
      return task;
    }
    storeState(task);
    passOn(serialOf(task).key());
    return task.at(Seat.Stage.OUTSIDE);
  }

  /** Notes that the run of a stopped task no longer works. */
  void runEnded(String id) {
    Serial.keyOf(id)
        .ifPresent(
            key -> {
              KeyQueue row = keyRows.read(key);
              if (row.phase() == KeyQueue.Phase.STOPPING && row.head().equals(id)) {
                passOn(key);
              }
            });
  }

  // ---- blocked keys

  public void reopened(TaskRow task) {
    if (task.isHead()) {
      String key = serialOf(task).key();
      KeyQueue row = keyRows.read(key);
      keyRows.write(key, row, row.in(KeyQueue.Phase.BUSY));
    }
  }

  public void skip(TaskRow failed) {
    tasks.replaceKept(failed, failed.at(Seat.Stage.PASSED));
    forgetRival(failed);
    passOn(serialOf(failed).key());
  }

  public void sweep() {
    for (String key : keyRows.over(entry.steady(), bounds.lot())) {
      keyRows.writeState(key, Bytes.EMPTY);
      keyRows.write(key, keyRows.read(key), KeyQueue.IDLE);
    }
  }
}
