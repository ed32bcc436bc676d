package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.queues.KeyDelays;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Line;
import dev.mesh.protocols.tasks.spec.Place;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskGroups;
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
 *   <tr><td>is stuck, see {@link Stops}</td><td>is blocked until the head runs again or is terminated</td></tr>
 *   <tr><td>fails permanently, or is an attached child and fails</td><td>passes on</td></tr>
 *   <tr><td>fails otherwise</td><td>is blocked until a retry, a skip, or the cancel of a workflow</td></tr>
 *   <tr><td>is stopped, and gets a clean-up</td><td>goes to that clean-up</td></tr>
 *   <tr><td>is stopped otherwise</td><td>passes on when its run no longer works, see {@link Holds}</td></tr>
 * </table>
 *
 * <p>Only {@link #passOn} frees a key. {@link NextStates} has the states, {@link StateLifetimes}
 * their expiry, {@link Rivals} the debounced tasks and singletons, and {@link ChildProxies} and
 * {@link Deadlocks} the children with keys.
 */
public final class Keys {

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final KeyRows keyRows;
  private final TaskGroups groups;
  private final StateLifetimes lifetimes;

  Keys(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      KeyRows keyRows,
      TaskGroups groups) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.keyRows = keyRows;
    this.groups = groups;
    this.lifetimes = new StateLifetimes(entry, keyRows, rules.exactKinds);
  }

  public StateLifetimes lifetimes() {
    return lifetimes;
  }

  private static Serial serialOf(TaskRow task) {
    return task.spec().serial().orElseThrow();
  }

  TaskRow noting(TaskRow task, EntryKind kind, Bytes value) {
    return task.with(task.record().history().with(new HistoryEntry(kind, entry.wall(), value)));
  }

  /** Returns the state that a head has got, if its history has nothing else. */
  public static Optional<Bytes> soleInputOf(TaskRow task) {
    History history = task.record().history();
    return task.isHead() && history.without(EntryKind.FIX).entries().size() == 1
        ? history.find(EntryKind.KEY).map(HistoryEntry::result)
        : Optional.empty();
  }

  // ---- joining

  /** Returns a new task as it enters the ledger. */
  public TaskRow accepted(TaskRow task) {
    if (task.spec().serial().isEmpty()) {
      return task;
    }
    Seat seat = task.seat();
    boolean isNumbered =
        entry.has(Behaviour.SUCCESSORS_IN_KEY_ORDER) && !task.spec().after().isEmpty();
    return rules.rivals.accepted(
        isNumbered ? task.with(seat.with(new Seat.Arrival(task.record().order() + 1, 0, 0))) : task,
        serialOf(task));
  }

  /** Follows a change of a task: lets it join the queue if it is due, or give up if it is late. */
  public TaskRow update(TaskRow task) {
    if (task.spec().serial().isEmpty()) {
      return task;
    }
    Seat.Stage stage = task.seat().stage();
    if (stage == Seat.Stage.OUTSIDE) {
      return joinedIfDue(task);
    } else if (task.seat().arrival().delayedUntil() != 0) {
      return keyRows.delays().delay(task, 0);
    } else if (stage == Seat.Stage.QUEUED
        && task.keyWaitEnd().filter(it -> it <= entry.steady()).isPresent()) {
      return overdue(task);
    }
    return task;
  }

  private TaskRow joinedIfDue(TaskRow task) {
    KeyDelays delays = keyRows.delays();
    Optional<Place> turn = task.ownTurn();
    if (turn.filter(it -> it.isDue(entry.stamp())).isEmpty()) {
      boolean waitsForTime =
          entry.has(Behaviour.DELAYS_IN_KEY_ORDER)
              && turn.filter(it -> it.line().timing() == Line.Timing.WALL).isPresent();
      return delays.delay(task, waitsForTime ? task.spec().notBefore() : 0);
    } else if (delays.firstBefore(task, entry.wall()).isEmpty()) {
      return join(delays.delay(task, 0));
    } else if (task.seat().arrival().delayedUntil() != 0) {
      return task;
    }
    return entry.has(Behaviour.FOLLOWERS_IN_KEY_ORDER)
        ? delays.follow(task, entry.stamp())
        : delays.delay(task, entry.wall());
  }

  /**
   * Lets the first delayed task of a key join, so that a task behind it gets nearer to its turn.
   */
  public void revisitDelayed(TaskRow task) {
    if (task.seat().arrival().delayedUntil() != 0) {
      keyRows
          .delays()
          .firstBefore(task, entry.wall())
          .flatMap(tasks::find)
          .ifPresent(first -> {
            entry.charge(first.weight());
            tasks.replace(first, first);
          });
    }
  }

  private TaskRow overdue(TaskRow task) {
    if (entry.has(Behaviour.DEADLOCK_PROBES)) {
      rules.deadlocks.overdue(task);
      return task.with(task.seat().queued(task.seat().number(), 0));
    }
    leave(task);
    return task.at(Seat.Stage.PASSED);
  }

  private TaskRow join(TaskRow task) {
    String key = serialOf(task).key();
    KeyQueue row = keyRows.read(key);
    if (row.phase() != KeyQueue.Phase.IDLE) {
      keyRows.enqueue(key, row.next(), task.id());
      keyRows.write(key, row, row.joined());
      rules.deadlocks.joined(task, row.head());
      boolean hasBound =
          !rules.compat.has(task.kind(), Behaviour.DEADLOCK_PROBES) || serialOf(task).hasOwnWait();
      return task.with(task.seat().queued(row.next(), hasBound ? entry.steady() : 0));
    }
    boolean isOver = row.isOver(entry.steady());
    if (isOver) {
      keyRows.removeState(key);
    }
    keyRows.write(key, row, headedBy(isOver ? KeyQueue.IDLE : row, task));
    return asHead(task);
  }

  private KeyQueue headedBy(KeyQueue row, TaskRow head) {
    KeyQueue next = row.headedBy(head.id());
    return entry.has(Behaviour.TTL_OF_RUN) ? next : lifetimes.withTtlOf(head, next);
  }

  /** Returns the row of a key whose head is done. */
  private KeyQueue afterHead(KeyQueue row, TaskRow head) {
    return head.record().award().isPresent() ? lifetimes.withTtlOf(head, row) : row;
  }

  /** A clean-up keeps the state that its handler has seen. */
  private TaskRow asHead(TaskRow task) {
    Bytes value = keyRows.state(serialOf(task).key());
    entry.charge(value.length());
    TaskRow head = noting(task, EntryKind.KEY, value).at(Seat.Stage.HEAD);
    return isInBulkCancel(task) ? head.with(head.seat().unwanted()) : head;
  }

  /** Returns whether the cancel of its group or of its parent has yet to reach a task. */
  private boolean isInBulkCancel(TaskRow task) {
    return entry.has(Behaviour.NO_START_IN_BULK_CANCEL)
        && (task.spec()
                .group()
                .flatMap(groups::cancelOf)
                .filter(it -> task.record().order() < it)
                .isPresent()
            || serialOf(task)
                .caller()
                .filter(it -> it.isAttached() && entry.ledger().keeps(it.task()))
                .filter(any -> !Rivals.outlivesCaller(task))
                .flatMap(it -> tasks.findBrief(it.task()))
                .filter(it -> it.isAbandoned() || rules.children.isUnsettledOrphan(it))
                .isPresent());
  }

  void leave(TaskRow task) {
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
        && (end.isStuck() || (!end.isPermanent() && !serialOf(task).isAttached()));
  }

  /** Returns the row of a task that ends. A task that was outside the queue may be retried. */
  public static TaskRow afterEnd(TaskRow task, End end) {
    if (task.spec().serial().isEmpty() || blocks(task, end)) {
      return task;
    }
    boolean isFinal = task.isHead() || (serialOf(task).isAttached() && !end.isStuck());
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
    keyRows.write(key, row, headedBy(row, cleanup));
    return entry.has(Behaviour.STATE_OF_CLEANUP)
        ? cleanup.with(cleanup.seat().inherited())
        : cleanup.at(Seat.Stage.HEAD);
  }

  /**
   * Does what follows from any end of a task.
   *
   * @param task the task before that end
   */
  public void ended(TaskRow task, End end) {
    if (task.spec().serial().isEmpty()) {
      rules.proxied.ended(task, end);
      return;
    }
    if (!blocks(task, end)) {
      rules.rivals.forget(task);
    }
    Optional<Letter.Returned> answer = rules.proxied.answerOf(task.record(), end);
    answer.ifPresent(it -> rules.proxied.sendMarks(task.record().history(), it));
    if (task.isHead()) {
      headEnded(task, end, answer);
    } else {
      if (task.seat().stage() == Seat.Stage.QUEUED) {
        leave(task);
      }
      answer.filter(any -> !rules.owedEnds.isOwed(task.id())).ifPresent(rules.proxied::send);
    }
  }

  private void headEnded(TaskRow task, End end, Optional<Letter.Returned> answer) {
    String key = serialOf(task).key();
    KeyQueue row = keyRows.read(key);
    KeyQueue owing = afterHead(row, task).owing(answer.or(row::owed));
    row.owed().ifPresent(it -> rules.proxied.sendMarks(task.record().history(), it));
    // A clean-up may be cancelled while it waits for the run of its task.
    String lastRun =
        task.record().isHeld()
            ? task.id()
            : Workflows.handlerId(task.id(), task.record().history());
    if (blocks(task, end)) {
      keyRows.write(key, row, (end.isStuck() ? owing : answered(owing)).in(KeyQueue.Phase.BLOCKED));
    } else if (!row.head().equals(task.id())) {
      keyRows.write(key, row, owing); // the clean-up has the key
    } else if (Cleanups.isStop(end) && rules.holds.isStopping(lastRun)) {
      keyRows.write(key, row, owing.headedBy(lastRun).in(KeyQueue.Phase.STOPPING));
    } else {
      if (end.status() == Status.COMPLETED) {
        // The caller must not undo that work.
        if (rules.nextStates.hasOutrunCancel(task)
            || rules.lateChildren.hasOutrunWithoutState(task, end)) {
          owing = owing.owing(owing.owed().map(it -> ProxiedChildren.withEnd(it, end)));
        }
        rules.nextStates.store(task);
        owing = afterHead(owing, task); // its kind may have become the writer only now
      }
      passOn(key, row, owing);
    }
  }

  private KeyQueue answered(KeyQueue row) {
    row.owed().ifPresent(rules.proxied::send);
    return row.owing(Optional.empty());
  }

  /** Gives a key to the first task of its queue, or lets it be idle. */
  private void passOn(String key, KeyQueue stored, KeyQueue present) {
    KeyQueue row = answered(present);
    if (row.waiting() == 0) {
      keyRows.write(key, stored, lifetimes.idle(key, row.ttl()));
      return;
    }
    TaskRow next = tasks.find(keyRows.queued(key, row, 1).get(0)).orElseThrow();
    entry.charge(next.weight());
    keyRows.dequeue(key, next.seat().number());
    keyRows.write(key, stored, headedBy(row.left(next.seat().number() + 1), next));
    tasks.replace(next, asHead(next).with(next.waits().overAt(entry.steady())));
  }

  void passOn(String key) {
    KeyQueue row = keyRows.read(key);
    passOn(key, row, row);
  }

  /** Stores the state of a task that starts afresh, and returns the task without its key. */
  public TaskRow continued(TaskRow task) {
    if (!task.isHead()) {
      return task;
    }
    rules.nextStates.store(task);
    KeyQueue row = keyRows.read(serialOf(task).key());
    passOn(serialOf(task).key(), row, afterHead(row, task));
    return task.at(Seat.Stage.OUTSIDE);
  }

  /** Notes that the run of a stopped task no longer works. */
  void runEnded(String id) {
    Serial.keyOf(id)
        .ifPresent(key -> {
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
    rules.rivals.forget(failed);
    passOn(serialOf(failed).key());
  }

  public void sweep() {
    for (String key : keyRows.over(entry.steady(), bounds.lot())) {
      keyRows.removeState(key);
      keyRows.write(key, keyRows.read(key), KeyQueue.IDLE);
    }
  }
}
