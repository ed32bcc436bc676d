package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.queues.KeyQueue;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.Seat;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.Optional;

/**
 * Debounced tasks and singletons. The rival of such a task is the latest one with the same key,
 * kind and mode.
 *
 * <p>A debounced task takes over the rank of its rival among the tasks of other keys. In its own
 * key it must join at the back, so a busy key could keep it there for ever. It is therefore not
 * replaced once the tasks that have overtaken its first rival have run.
 */
final class Rivals {
  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;
  private final KeyRows keyRows;

  Rivals(WorkflowRules rules, CurrentEntry entry, TaskStore tasks, KeyRows keyRows) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
    this.keyRows = keyRows;
  }

  /** Returns a new task after it has replaced its rival, or has given way to it. */
  TaskRow accepted(TaskRow task, Serial serial) {
    if (serial.mode() == Serial.Mode.QUEUE) {
      return task;
    }
    Optional<TaskRow> rival =
        keyRows
            .rivalOf(task)
            .flatMap(tasks::find)
            .filter(it -> !it.isAbandoned() && it.record().stop().isEmpty());
    if (serial.mode() == Serial.Mode.SINGLETON && rival.isPresent()) {
      return superseded(task, rival.get().id());
    }
    keyRows.setRival(task);
    KeyQueue key = keyRows.read(serial.key());
    return rival
        .filter(it -> it.record().isOpen() && it.record().award().isEmpty() && !isOverdue(it, key))
        .map(it -> replace(it, task, key))
        .orElse(task);
  }

  /** Returns whether a child also runs for others, so that its exact parent cannot cancel it. */
  static boolean outlivesCaller(TaskRow child) {
    return child.spec().serial().filter(Serial::hasExactCaller).isPresent()
        && child.record().history().has(EntryKind.REPLACES)
        && !child.isAbandoned()
        && child.record().stop().isEmpty();
  }

  private TaskRow superseded(TaskRow task, String by) {
    return rules
        .keys
        .noting(task, EntryKind.SUPERSEDED, Bytes.utf8(by))
        .with(task.seat().unwanted());
  }

  private TaskRow replace(TaskRow rival, TaskRow task, KeyQueue key) {
    entry.charge(rival.weight());
    boolean keepsRank = entry.has(Behaviour.DEBOUNCE_KEEPS_RANK);
    if (keepsRank && rival.isHead() && key.waiting() == 0) {
      tasks.replace(rival, superseded(rival, task.id()).at(Seat.Stage.OUTSIDE));
      rules.keys.passOn(rival.spec().serial().orElseThrow().key());
    } else {
      tasks.replace(rival, superseded(rival, task.id()));
    }
    TaskRow next = rules.keys.noting(task, EntryKind.REPLACES, Bytes.utf8(rival.id()));
    return keepsRank ? inPlaceOf(rival, next, key) : next;
  }

  private TaskRow inPlaceOf(TaskRow rival, TaskRow task, KeyQueue key) {
    boolean wasDue = rival.seat().stage() != Seat.Stage.OUTSIDE || rival.hasInheritedRank();
    TaskRow ranked = wasDue ? task.requeued(rival.rank()) : task;
    long overtakenUpTo = rival.seat().arrival().overtakenUpTo();
    if (overtakenUpTo == 0 && hasTasksBehind(rival, key)) {
      overtakenUpTo = key.next();
    }
    // The numbers of a queue begin again when its key is idle.
    boolean joinsNow = task.spec().notBefore() <= entry.wall() && task.spec().after().isEmpty();
    boolean staysBusy = !rival.isHead() || key.waiting() > 0;
    return joinsNow && staysBusy
        ? ranked.with(ranked.seat().with(ranked.seat().arrival().overtakenUpTo(overtakenUpTo)))
        : ranked;
  }

  private static boolean hasTasksBehind(TaskRow task, KeyQueue key) {
    return task.isHead()
        ? key.waiting() > 0
        : task.seat().stage() == Seat.Stage.QUEUED && task.seat().number() + 1 < key.next();
  }

  /** Returns whether a task would lose its place again, although its first rival would have run. */
  private boolean isOverdue(TaskRow task, KeyQueue key) {
    long overtakenUpTo = task.seat().arrival().overtakenUpTo();
    return overtakenUpTo != 0
        && hasTasksBehind(task, key)
        && tasks
            .findBrief(key.head())
            .filter(it -> it.seat().number() >= overtakenUpTo)
            .isPresent();
  }

  /** Forgets a task that has left its key for good. */
  void forget(TaskRow task) {
    if (task.spec().serial().orElseThrow().mode() != Serial.Mode.QUEUE) {
      keyRows.removeRival(task);
    }
  }
}
