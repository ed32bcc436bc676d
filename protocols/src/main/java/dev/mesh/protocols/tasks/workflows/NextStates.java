package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.queues.KeyRows;
import dev.mesh.protocols.tasks.table.CompatKinds;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the state that a head has set is stored. The state of a completed task always is,
 * and that of an exact task is stored at once. That of a clean-up must match the effects, so it is
 * stored if:
 *
 * <ul>
 *   <li>the handler has <i>outrun</i> the cancel: it has returned without getting it; or
 *   <li>its library says that the state counts, as one does that was set after the cancel.
 * </ul>
 */
public final class NextStates {
  private final CurrentEntry entry;
  private final KeyRows keyRows;
  private final CompatKinds compat;

  NextStates(CurrentEntry entry, KeyRows keyRows, CompatKinds compat) {
    this.entry = entry;
    this.keyRows = keyRows;
    this.compat = compat;
  }

  private static String keyOf(TaskRow head) {
    return head.spec().serial().orElseThrow().key();
  }

  private boolean isStoredAtOnce(History history) {
    return entry.has(Behaviour.ENDINGS) && history.isExact();
  }

  /** Stores the state of an exact head together with the commands that have set it. */
  void follow(TaskRow task, History after, List<StepCommand> commands) {
    if (task.isHead()
        && isStoredAtOnce(after)
        && commands.stream().anyMatch(it -> it.kind() == EntryKind.NEXT_KEY_STATE)) {
      after
          .find(EntryKind.NEXT_KEY_STATE)
          .ifPresent(it -> keyRows.writeState(keyOf(task), it.result(), task.kind()));
    }
  }

  /** Stores the state of a head that completes or continues as new, if that state counts. */
  void store(TaskRow head) {
    History history = head.record().history();
    history
        .find(EntryKind.NEXT_KEY_STATE)
        .filter(any -> !isStoredAtOnce(history))
        .filter(any -> !history.has(EntryKind.CANCEL) || countsInCleanup(head))
        .ifPresent(it -> keyRows.writeState(keyOf(head), it.result(), head.kind()));
  }

  private boolean countsInCleanup(TaskRow cleanup) {
    History history = cleanup.record().history();
    // A keyed child has changed a state, and nothing has undone that.
    boolean hasChildResult = history.entries().stream().anyMatch(ChildProxies::isResult);
    boolean isWanted =
        history.has(EntryKind.CANCELLED)
            ? history.has(EntryKind.STATE_COUNTS) && !isUndoneByParent(cleanup)
            : hasChildResult
                || (compat.has(cleanup.kind(), Behaviour.STATE_OF_CLEANUP)
                    && cleanup.seat().isInherited());
    return isWanted
        && history
            .find(EntryKind.KEY)
            .map(HistoryEntry::result)
            .equals(Optional.of(keyRows.state(keyOf(cleanup))));
  }

  /**
   * A parent that hears of a cancel takes the child's work for undone, and may compensate for it.
   */
  private boolean isUndoneByParent(TaskRow cleanup) {
    return cleanup
            .record()
            .history()
            .find(EntryKind.STATE_COUNTS)
            .filter(it -> !it.result().isEmpty())
            .isPresent()
        && keyRows.read(keyOf(cleanup)).owed().isPresent();
  }

  private boolean isCleanupWithState(TaskRow task) {
    History history = task.record().history();
    return compat.has(task.kind(), Behaviour.STATE_OF_CLEANUP)
        && task.isHead()
        && !isStoredAtOnce(history)
        && history.has(EntryKind.CANCEL)
        && history.has(EntryKind.NEXT_KEY_STATE);
  }

  /** Returns whether a task that completes has done the work of a stopped one, with its state. */
  boolean hasOutrunCancel(TaskRow task) {
    return isCleanupWithState(task)
        && !task.record().history().has(EntryKind.CANCELLED)
        && countsInCleanup(task);
  }

  /** Returns a task that completes with a mark or a warning for the fate of its state. */
  public TaskRow marked(TaskRow task) {
    History history = task.record().history();
    if (hasOutrunCancel(task)) {
      return task.with(history.with(new HistoryEntry(EntryKind.OUTRAN, entry.wall(), Bytes.EMPTY)));
    } else if (!isCleanupWithState(task) || countsInCleanup(task)) {
      return task;
    }
    String why = "the cancelled task had passed its key on";
    if (isUndoneByParent(task)) {
      why =
          "the parent hears only of the cancel (let the child return right after its uncancellable block)";
    } else if (history.has(EntryKind.CANCELLED) && !history.has(EntryKind.STATE_COUNTS)) {
      why = "a worker of release 0.4 cannot say whether it was set after the cancel";
    }
    String warning =
        "the state that the handler has set for the key '%s' is not stored, because %s; compare that state with the effects of the task";
    return task.with(Notes.withWarning(history, warning.formatted(keyOf(task), why), entry.wall()));
  }
}
