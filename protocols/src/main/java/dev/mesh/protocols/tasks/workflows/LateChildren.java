package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.table.CompatKinds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The children that finish their work although their parent was stopped or has failed. The parent's
 * clean-up gets such a result, so that it does not compensate for work that stands. If the result
 * comes too late for that, the child gets a warning. An exact parent needs neither, because it
 * awaits its children.
 */
public final class LateChildren {
  private static final String REMEDY =
      "; compare the effects of both tasks, and make the parent's kind exact, so that it awaits the true end of its children";

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final KeyRows keyRows;
  private final CompatKinds compat;

  LateChildren(
      WorkflowRules rules,
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      KeyRows keyRows,
      CompatKinds compat) {
    this.rules = rules;
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.keyRows = keyRows;
    this.compat = compat;
  }

  /**
   * Returns the history of a clean-up that has not begun, with the results of its children before
   * the cancel, so that the handler does not take these children for cancelled.
   */
  History withResultsBeforeCancel(History history) {
    List<HistoryEntry> entries = new ArrayList<>(history.entries());
    int cancel =
        (int) entries.stream().takeWhile(it -> !EntryKind.CANCEL.matches(it.name())).count();
    entries.subList(cancel, entries.size()).sort(Comparator.comparing(it -> !beatsCancel(it)));
    return new History(entries, history.awaits(), history.until());
  }

  private boolean beatsCancel(HistoryEntry event) {
    return ChildProxies.isResult(event)
        || (entry.has(Behaviour.RESULTS_OF_ALL_CHILDREN) && event.kind().isChild());
  }

  /**
   * Returns whether a task that completes is a clean-up whose handler has returned without getting
   * the cancel. {@link NextStates} judges a clean-up that has set a state.
   */
  boolean hasOutrunWithoutState(TaskRow task, End end) {
    History history = task.record().history();
    return compat.has(task.kind(), Behaviour.RESULTS_OF_ALL_CHILDREN)
        && !Workflows.handlerId(task.id(), history).equals(task.id())
        && !history.has(EntryKind.CANCELLED)
        && !history.has(EntryKind.NEXT_KEY_STATE)
        // A clean-up also completes empty after a refused continueAsNew, or a compensated failure.
        && (!end.output().isEmpty() || history.has(EntryKind.STATE_COUNTS));
  }

  /**
   * Returns a task that completes with its mark or its warning. If the task has outrun the cancel
   * of a child without a key, passes its result on; {@link Keys} answers for a child with a key.
   */
  public TaskRow completed(TaskRow task, End end) {
    if (!hasOutrunWithoutState(task, end)) {
      return entry.has(Behaviour.WARNINGS_OF_ENDINGS) ? warnedOfFailedParent(task) : task;
    }
    HistoryEntry mark = new HistoryEntry(EntryKind.OUTRAN, entry.wall(), Bytes.EMPTY);
    TaskRow marked = task.with(task.record().history().with(mark));
    if (task.spec().serial().flatMap(it -> keyRows.read(it.key()).owed()).isPresent()) {
      return marked;
    }
    return rules
        .holds
        .waiterForTask(task.id())
        .map(it -> passResultOn(marked, end, it))
        .orElse(task);
  }

  private TaskRow passResultOn(TaskRow cleanup, End end, String parent) {
    String child = Workflows.handlerId(cleanup.id(), cleanup.record().history());
    Optional<TaskRow> heir = tasks.find(rules.holds.cleanupOf(parent).orElse(parent));
    Optional<String> call = heir.flatMap(it -> callOf(it.record().history(), child));
    if (call.isEmpty()
        || (heir.get().id().equals(parent) && heir.get().record().history().isExact())) {
      return cleanup;
    }
    History history = heir.get().record().history();
    if (history.has(EntryKind.FAILED.entry(call.get()))
        || heir.get().record().award().isPresent()) {
      return warned(
          cleanup,
          "the child has done all its work, but its parent '%s' was told that it has not"
              .formatted(parent));
    }
    entry.workOn(heir.get().id());
    History told = rules.outcomes.withEnd(history, call.get(), cleanup.record().ended(end, bounds));
    tasks.replace(heir.get(), heir.get().with(withResultsBeforeCancel(told)));
    entry.workOn(cleanup.id());
    return cleanup;
  }

  private static Optional<String> callOf(History parent, String child) {
    return parent.entries().stream()
        .filter(it -> Started.Child.isStoredIn(it) && Started.Child.of(it).id().equals(child))
        .map(Started::nameOf)
        .findFirst();
  }

  private TaskRow warnedOfFailedParent(TaskRow child) {
    return child
        .ties()
        .owner()
        .flatMap(it -> tasks.findBrief(it.parent()))
        .filter(it -> it.record().end().filter(End::isPermanent).isPresent())
        .flatMap(it -> tasks.find(it.id()))
        .filter(
            it -> !it.record().history().isExact() && rules.children.attachedTo(child).isPresent())
        .filter(it -> new Compensations(it.record().history()).isCompensating())
        .map(it ->
            warned(
                child,
                "the child has completed after its parent '%s' had compensated and failed for good"
                    .formatted(it.id())))
        .orElse(child);
  }

  private TaskRow warned(TaskRow task, String harm) {
    return task.with(Notes.withWarning(task.record().history(), harm + REMEDY, entry.wall()));
  }
}
