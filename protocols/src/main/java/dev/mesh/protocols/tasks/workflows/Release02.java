package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskRow.Owner;
import dev.mesh.protocols.tasks.table.TaskRow.Waits;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Goes on with the tasks of release 0.2 (data format 4). Its handlers submitted children as tasks
 * without an owner, waited for them like successors, and stored no failure that they had caught.
 */
public final class Release02 {
  private static final int MAX_SIGNALS = 1_000;
  private static final int MAX_SIGNAL_BYTES = 128 * 1024;

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;

  Release02(WorkflowRules rules, CurrentEntry entry, TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
  }

  // ---- tasks

  /**
   * Returns a task with the mark and the waits that follow from its record alone. So a replica that
   * migrates its rows and one that applies the old entries get the same.
   */
  public TaskRow completed(TaskRow task) {
    return withWaits(marked(task));
  }

  /** Returns a task that may run again with {@link EntryKind#UPGRADED} as its last entry. */
  public static TaskRow marked(TaskRow task) {
    TaskRecord record = task.record();
    History history = record.history();
    boolean hasRun =
        history.awaits().isPresent()
            || history.entries().stream().anyMatch(it -> it.kind().has(Trait.REPLAYED));
    if (!hasRun || !(record.isOpen() || record.isFailedOrStuck())) {
      return task;
    }
    HistoryEntry mark = new HistoryEntry(EntryKind.UPGRADED, record.submittedAt(), Bytes.EMPTY);
    return task.with(history.without(EntryKind.UPGRADED).plus(mark));
  }

  /** Returns a record as data format 4 has it. */
  public static TaskRecord unmarked(TaskRecord record) {
    History history = record.history();
    return history.has(EntryKind.UPGRADED)
        ? record.withData(record.content().payload(), history.without(EntryKind.UPGRADED))
        : record;
  }

  /** The task is linked later, at the same entry at all replicas. */
  private TaskRow withWaits(TaskRow task) {
    TaskRecord record = task.record();
    boolean isSuspended =
        record.isOpen()
            && record.award().filter(it -> it.state() == Award.State.SUSPENDED).isPresent();
    List<String> others =
        record.award().isEmpty()
            ? task.spec().after().tasks().stream().distinct().toList()
            : record.history().awaits().flatMap(Wait::task).filter(any -> isSuspended).stream()
                .toList();
    TaskRow derived = task.with(Waits.NONE.forTasks(others));
    if (!others.isEmpty()) {
      rules.dependencies.linkLater(derived, true);
    } else if (!task.waits().tasks().isEmpty()) {
      rules.dependencies.doNotLink(task);
    }
    return derived;
  }

  /** Stores the first signal of a name, within the limits of that release. */
  public Verdict signal(TaskRow task, HistoryEntry signal) {
    List<HistoryEntry> others =
        task.record().history().entries().stream().filter(HistoryEntry::isSignal).toList();
    int bytes = others.stream().mapToInt(HistoryEntry::bytes).sum() + signal.bytes();
    boolean fits = others.size() < MAX_SIGNALS && bytes <= MAX_SIGNAL_BYTES;
    return rules
        .signals
        .verdictOnRepeat(task.record(), signal, Optional.empty())
        .orElseGet(() -> fits ? rules.signals.append(task, List.of(signal)) : Verdict.TOO_MANY);
  }

  // ---- children

  /** Returns the child that a handler waits for like a successor. */
  static Stream<Started.Child> awaitedChild(TaskRow parent) {
    return parent.waits().tasks().stream()
        .filter(any -> parent.record().award().isPresent())
        .map(id -> new Started.Child(id, "", false));
  }

  /** Returns the history with the child of a command, if an old run has submitted that child. */
  Optional<History> withSubmitted(
      TaskRow parent, History history, StepCommand.StartChild command, String id) {
    return isFromOldRun(id, parent, command)
        ? Optional.of(
            adopt(
                parent.id(),
                history,
                command.name(),
                new Started.Child(id, command.check(), command.isDetached())))
        : Optional.empty();
  }

  private boolean isFromOldRun(String id, TaskRow parent, StepCommand.StartChild child) {
    if (parent.record().award().orElseThrow().attempt() == 1
        || !EntryKind.RUN.matches(child.name())
        || parent.record().history().has(EntryKind.START.entry(EntryKind.RUN.entry("1")))
        || parent.ties().isContinued()
        || tasks.findBrief(id).flatMap(it -> it.ties().owner()).isPresent()) {
      return false;
    }
    return tasks
        .findRecord(id)
        .filter(it ->
            it.content().mayBeRepeatedBy(child.content()) && !isOfEarlierTask(it, parent.record()))
        .isPresent();
  }

  /** The children of a deleted task stay, and another task may have its id by now. */
  private boolean isOfEarlierTask(TaskRecord child, TaskRecord parent) {
    long firstSubmittedAt = parent.tries().firstSubmittedAt();
    return entry.has(Behaviour.TRUE_CHILD_IDS)
        && !parent.history().has(EntryKind.UPGRADED)
        && (firstSubmittedAt == 0
            ? child.order() < parent.order()
            : child.submittedAt() < firstSubmittedAt);
  }

  /** Makes a task that an old run has waited for a child of that handler's task. */
  TaskRow adoptAwaited(TaskRow parent, String id) {
    History history = parent.record().history();
    Optional<TaskRecord> child = tasks.findRecord(id);
    if (history.awaits().isEmpty() || child.isEmpty()) {
      return parent;
    }
    Started.Child start = new Started.Child(id, child.get().content().readKind(), false);
    return parent.with(adopt(parent.id(), history, history.awaits().get().step(), start));
  }

  /** Returns the history for the next run, with the failed children that an old run has caught. */
  History withCaughtChildren(String parent, History old) {
    if (!old.has(EntryKind.UPGRADED) && old.awaits().filter(Wait::isOfFormat4).isEmpty()) {
      return old;
    }
    History history = old;
    for (int number = 1;
        number <= old.entries().size() + 1 || tasks.isKnown(parent + ":" + number);
        number++) {
      String name = EntryKind.RUN.entry("" + number);
      Optional<TaskRecord> child =
          old.has(name) || old.has(EntryKind.START.entry(name))
              ? Optional.empty()
              : tasks.findRecord(parent + ":" + number);
      if (child
          .flatMap(TaskRecord::end)
          .filter(it -> it.status() != Status.COMPLETED)
          .isPresent()) {
        history =
            adopt(
                parent,
                history,
                name,
                new Started.Child(child.get().id(), child.get().content().readKind(), false));
      }
    }
    return history;
  }

  private History adopt(String parent, History history, String name, Started.Child child) {
    TaskRecord task = tasks.findRecord(child.id()).orElseThrow();
    tasks
        .find(child.id())
        .ifPresent(it -> tasks.replace(it, it.ownedBy(new Owner(parent, name, false))));
    History next = rules.workflows.started(history, name, child);
    return task.isOpen() ? next : rules.outcomes.withEnd(next, name, task);
  }
}
