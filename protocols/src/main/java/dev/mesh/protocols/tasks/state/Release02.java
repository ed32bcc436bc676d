package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.EntryKind;
import dev.mesh.protocols.tasks.ledger.EntryKind.Trait;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Started;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.state.TaskRow.Owner;
import dev.mesh.protocols.tasks.state.TaskRow.Waits;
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
    Steps steps = record.steps();
    boolean hasRun =
        steps.awaits().isPresent()
            || steps.finished().stream().anyMatch(it -> it.kind().has(Trait.REPLAYED));
    if (!hasRun || !(record.isOpen() || record.hasFailed())) {
      return task;
    }
    Step mark = new Step(EntryKind.UPGRADED, record.submittedAt(), Bytes.EMPTY);
    return task.with(steps.without(EntryKind.UPGRADED).plus(mark));
  }

  /** Returns a record as data format 4 has it. */
  public static TaskRecord unmarked(TaskRecord record) {
    Steps steps = record.steps();
    return steps.has(EntryKind.UPGRADED)
        ? record.withData(record.content().payload(), steps.without(EntryKind.UPGRADED))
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
            : record.steps().awaits().flatMap(Wait::task).filter(any -> isSuspended).stream()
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
  public Verdict signal(TaskRow task, Step signal) {
    List<Step> others = task.record().steps().finished().stream().filter(Step::isSignal).toList();
    int bytes = others.stream().mapToInt(Step::bytes).sum() + signal.bytes();
    return rules.signals.add(
        task, signal, List.of(signal), others.size() < MAX_SIGNALS && bytes <= MAX_SIGNAL_BYTES);
  }

  // ---- children

  /** Returns the child that a handler waits for like a successor. */
  static Stream<Started.Child> awaitedChild(TaskRow parent) {
    return parent.waits().tasks().stream()
        .filter(any -> parent.record().award().isPresent())
        .map(id -> new Started.Child(id, "", false));
  }

  /** Returns the history with the child of a command, if an old run has submitted that child. */
  Optional<Steps> withSubmitted(
      TaskRow parent, Steps steps, StepCommand.StartChild command, String id) {
    return isFromOldRun(id, parent, command)
        ? Optional.of(
            adopt(
                parent.id(),
                steps,
                command.name(),
                new Started.Child(id, command.check(), command.isDetached())))
        : Optional.empty();
  }

  private boolean isFromOldRun(String id, TaskRow parent, StepCommand.StartChild child) {
    if (parent.record().award().orElseThrow().attempt() == 1
        || !EntryKind.RUN.matches(child.name())
        || parent.record().steps().has(EntryKind.START.entry(EntryKind.RUN.entry("1")))
        || parent.ties().isContinued()
        || tasks.findBrief(id).flatMap(it -> it.ties().owner()).isPresent()) {
      return false;
    }
    return tasks
        .findRecord(id)
        .filter(
            it ->
                it.content().mayBeRepeatedBy(child.content())
                    && !isOfEarlierTask(it, parent.record()))
        .isPresent();
  }

  /** The children of a deleted task stay, and another task may have its id by now. */
  private boolean isOfEarlierTask(TaskRecord child, TaskRecord parent) {
    long firstSubmittedAt = parent.tries().firstSubmittedAt();
    return entry.has(Behaviour.TRUE_CHILD_IDS)
        && !parent.steps().has(EntryKind.UPGRADED)
        && (firstSubmittedAt == 0
            ? child.order() < parent.order()
            : child.submittedAt() < firstSubmittedAt);
  }

  /** Makes a task that an old run has waited for a child of that handler's task. */
  TaskRow adoptAwaited(TaskRow parent, String id) {
    Steps steps = parent.record().steps();
    Optional<TaskRecord> child = tasks.findRecord(id);
    if (steps.awaits().isEmpty() || child.isEmpty()) {
      return parent;
    }
    Started.Child start = new Started.Child(id, child.get().content().readKind(), false);
    return parent.with(adopt(parent.id(), steps, steps.awaits().get().step(), start));
  }

  /** Returns the history for the next run, with the failed children that an old run has caught. */
  Steps withCaughtChildren(String parent, Steps old) {
    if (!old.has(EntryKind.UPGRADED) && old.awaits().filter(Wait::isOfFormat4).isEmpty()) {
      return old;
    }
    Steps steps = old;
    for (int number = 1;
        number <= old.finished().size() + 1 || tasks.isKnown(parent + ":" + number);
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
        steps =
            adopt(
                parent,
                steps,
                name,
                new Started.Child(child.get().id(), child.get().content().readKind(), false));
      }
    }
    return steps;
  }

  private Steps adopt(String parent, Steps steps, String name, Started.Child child) {
    TaskRecord task = tasks.findRecord(child.id()).orElseThrow();
    tasks
        .find(child.id())
        .ifPresent(it -> tasks.replace(it, it.ownedBy(new Owner(parent, name, false))));
    Steps next = rules.workflows.started(steps, name, child);
    return task.isOpen() ? next : rules.outcomes.withEnd(next, name, task);
  }
}
