package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.table.TaskTable;
import dev.mesh.protocols.tasks.values.EventLog;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Passes each change of a task through all tables and queues that follow from the task. */
final class StoredTasks implements TaskStore {
  private final LedgerState state;
  private final CurrentEntry entry;
  private final TaskTable table;

  StoredTasks(LedgerState state) {
    this.state = state;
    this.entry = state.entry;
    this.table = state.table;
  }

  // ---- reading

  @Override
  public Optional<TaskRow> find(String id) {
    return table.find(id);
  }

  @Override
  public Optional<TaskRow> findBrief(String id) {
    return table.findBrief(id);
  }

  @Override
  public Optional<TaskRecord> findRecord(String id) {
    return table.findBrief(id).map(TaskRow::record).or(() -> state.ended.find(id));
  }

  /** Returns an open task that is about to change. */
  Optional<TaskRow> open(String id) {
    return find(id).filter(task -> task.record().isOpen()).map(state.children::settled);
  }

  /** Returns a task if it is open and still accepts a fencing token. */
  Optional<TaskRow> accepting(String id, long token) {
    return find(id)
        .filter(task ->
            task.record().accepts(token) && !task.record().history().has(EntryKind.TERMINATED));
  }

  @Override
  public Stream<TaskRow> inHeap() {
    return table.inHeap();
  }

  @Override
  public boolean isKnown(String id) {
    return state.ended.isKnown(id)
        || table.findBrief(id).isPresent()
        || (entry.ledgerHas(Behaviour.WORK_IN_LOTS)
            && (state.watchers.isTelling(id) || state.children.hasEstate(id)));
  }

  @Override
  public String freeId(String wanted) {
    String id = wanted;
    for (long number = state.order; isKnown(id); number++) {
      id = wanted + "." + number;
    }
    return id;
  }

  @Override
  public Optional<String> unknownPredecessor(TaskRow task) {
    for (String other : task.spec().after().tasks()) {
      if (entry.ledger().keeps(other) && !isKnown(other)) {
        return Optional.of(other);
      }
    }
    return Optional.empty();
  }

  // ---- adding

  @Override
  public TaskRow newTask(String id, TaskContent content) {
    return TaskRow.of(
        new TaskRecord(
            id,
            content,
            state.order,
            entry.wall(),
            Optional.empty(),
            Tries.NONE,
            History.NONE,
            Optional.empty()),
        entry.steady());
  }

  @Override
  public void accept(TaskRow task) {
    state.watchers.opened(task.id());
    enter(state.dependencies.await(state.keys.accepted(task), task.spec().after().tasks()));
  }

  /** Adds an open task that has the ledger's next order, and counts it as new. */
  void enter(TaskRow task) {
    state.order++;
    add(task);
    state.groups.update(task, 0, group -> group.plusOpen(1));
    countOpened(task);
  }

  void add(TaskRow given) {
    TaskRow task = completed(Optional.empty(), given);
    table.add(task);
    state.kinds.add(task.kind(), task.record());
    state.attachments.added(task);
    state.blockedHeads.added(task);
    state.risks.added(task);
    state.defects.added(task);
  }

  /** Records in the last hour of its kind that a task is new, or is open again. */
  void countOpened(TaskRow task) {
    if (entry.has(Behaviour.STATISTICS)) {
      state.kinds.hourOf(task.kind()).opened(entry.steady());
    }
  }

  // ---- changing

  @Override
  public void replace(TaskRow before, TaskRow given) {
    TaskRow after = completed(Optional.of(before), state.windows.follow(before, given));
    table.replace(before, after);
    count(before, after);
    state.attachments.replaced(before, after);
    state.blockedHeads.removed(before);
    state.blockedHeads.added(after);
    state.risks.removed(before);
    state.defects.removed(before);
    state.risks.added(after);
    state.defects.added(after);
  }

  /** Replaces a task if it is there. A change without its task has come too late. */
  Verdict change(Optional<TaskRow> task, UnaryOperator<TaskRow> next) {
    task.ifPresent(it -> replace(it, next.apply(it)));
    return Verdict.doneIf(task.isPresent());
  }

  @Override
  public void replaceKept(TaskRow before, TaskRow after) {
    replace(before, after);
    if (before.record().isFailedOrStuck()) {
      state.failures.remove(before);
      state.failures.add(after);
    }
  }

  private TaskRow completed(Optional<TaskRow> before, TaskRow given) {
    boolean wakes =
        given.waits().overAt() != 0
            && entry.has(Behaviour.WOKEN_LINES)
            && before.filter(it -> it.waits().overAt() == given.waits().overAt()).isEmpty();
    TaskRow after = wakes ? given.with(given.waits().woken(true)) : given;
    return queued(before, entry.has(Behaviour.WATCHES) ? after : state.release02.completed(after));
  }

  /** Moves a changed task through the queues of its key, its tenant and its limits. */
  private TaskRow queued(Optional<TaskRow> before, TaskRow after) {
    if (after.spec().queueing().isEmpty()) {
      return state.limits.update(before, after);
    }
    state.tenants.update(before, after);
    TaskRow inRound =
        state.rounds.update(before, state.lanes.update(before, state.keys.update(after)));
    return state.limits.update(before, state.firstLimits.update(before, inRound));
  }

  private void count(TaskRow before, TaskRow after) {
    state.kinds.add(after.kind(), after.record());
    state.kinds.remove(before.kind(), before.record());
  }

  // ---- removing

  /** Removes a task that has ended, and whose record goes to a page. */
  void moveToPage(TaskRow before, TaskRow after) {
    queued(Optional.of(before), after);
    table.remove(before);
    state.dependencies.forget(before);
    state.children.forget(before);
    count(before, after);
    state.attachments.removed(before);
    state.risks.removed(before);
    state.defects.removed(before);
    state.blockedHeads.removed(before);
  }

  @Override
  public void removeFailed(TaskRow failed, boolean keepsStreams) {
    table.remove(failed);
    state.dependencies.forget(failed);
    state.children.forget(failed);
    state.failures.remove(failed);
    state.groups.update(failed, -1, group -> group);
    state.kinds.remove(failed.kind(), failed.record());
    state.attachments.removed(failed);
    state.blockedHeads.removed(failed);
    if (!keepsStreams) {
      state.attachments.streams().of(failed.id()).forEach(EventLog::delete);
    }
  }
}
