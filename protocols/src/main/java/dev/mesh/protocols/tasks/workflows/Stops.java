package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The endings of exact tasks. Such a task stays open after a cancel or its deadline, until its
 * handler has stopped and undone its work. It keeps its key, its permits and its children.
 *
 * <table>
 *   <caption>The states of an exact task</caption>
 *   <tr><th>from</th><th>event</th><th>to</th></tr>
 *   <tr><td>open</td><td>a cancel, its deadline</td><td>stopping, see {@link #stopped}</td></tr>
 *   <tr><td>stopping</td><td>a run that {@link #mayHaveMissedCancel} waits or fails</td><td>stopping, and due at once</td></tr>
 *   <tr><td>stopping</td><td>it continues as new</td><td>stopping</td></tr>
 *   <tr><td>stopping</td><td>a result with {@code note:settled}</td><td>cancelled or expired</td></tr>
 *   <tr><td>open, stopping</td><td>any other result</td><td>completed</td></tr>
 *   <tr><td>open, stopping</td><td>a failure with {@code note:settled}</td><td>failed</td></tr>
 *   <tr><td>open, stopping</td><td>any other final failure</td><td>stuck or failed, see {@link #unsettled}</td></tr>
 *   <tr><td>stuck</td><td>a retry</td><td>open or stopping, as before</td></tr>
 *   <tr><td>stuck, failed</td><td>its own cancel</td><td>stopping, if it {@link #reopensForCancel}</td></tr>
 *   <tr><td>stuck</td><td>the cancel of its parent</td><td>stuck, with the cancel stored</td></tr>
 * </table>
 *
 * <p>A stuck task blocks its key, is never dropped, and has not ended for its parent. {@link
 * ChildOrders} cancels the children, and {@link OwedEnds} awaits those that are not exact. {@link
 * EarlyStops} has the children that have stored nothing.
 */
public final class Stops {
  private static final Set<EntryKind> STAKES =
      EnumSet.of(EntryKind.ANNOUNCED, EntryKind.CANCEL, EntryKind.UNWIND, EntryKind.NEXT_KEY_STATE);

  private final WorkflowRules rules;
  private final CurrentEntry entry;
  private final TaskStore tasks;

  Stops(WorkflowRules rules, CurrentEntry entry, TaskStore tasks) {
    this.rules = rules;
    this.entry = entry;
    this.tasks = tasks;
  }

  // ---- questions

  boolean isExact(History history) {
    return entry.ledgerHas(Behaviour.ENDINGS) && history.isExact();
  }

  /** Returns whether a cancel or the deadline leaves a task open. */
  public boolean settlesFirst(TaskRecord task) {
    return isExact(task.history())
        && !task.isCleanup()
        && !task.history().has(EntryKind.TERMINATED);
  }

  /** Returns whether an exact handler has yet to act on a stored cancel. */
  boolean isCancelDue(History history) {
    return isExact(history) && history.has(EntryKind.CANCEL) && !isEnding(history);
  }

  private static boolean isEnding(History history) {
    return history.has(EntryKind.CANCELLED) || history.has(EntryKind.UNWIND);
  }

  /** Returns whether the latest run began before the cancel, and has not acted on it. */
  public static boolean mayHaveMissedCancel(TaskRow row) {
    TaskRecord task = row.record();
    return task.isStopping()
        && task.stop().orElseThrow().token() == tokenOf(task)
        && !isEnding(task.history());
  }

  private static long tokenOf(TaskRecord task) {
    return task.award().map(TaskRecord.Award::token).orElse(0L);
  }

  /** Returns whether the worker that holds a task must hear that its history has a cancel. */
  public boolean mustTellRun(String id) {
    return tasks
        .findBrief(id)
        .map(TaskRow::record)
        .filter(it -> it.isStopping() && it.history().has(EntryKind.CANCEL))
        .isPresent();
  }

  /** Returns whether the ending of a parent may rest on the outcome that it has of a child. */
  boolean hasSettledOn(History parent, String child) {
    return isExact(parent)
        && parent.hasOutcome(child)
        && Children.startOf(parent, child).filter(it -> !it.isDetached()).isPresent()
        && isEnding(parent);
  }

  /** Returns whether the cancel of a failed task lets its handler run again, to undo its work. */
  public boolean reopensForCancel(TaskRow failed) {
    TaskRecord task = failed.record();
    boolean hasUnwound =
        task.isStuck() ? task.history().has(EntryKind.UNWIND) : isEnding(task.history());
    return task.isFailedOrStuck() && settlesFirst(task) && !hasUnwound && !failed.hasPassed();
  }

  // ---- transitions

  /**
   * Returns an open or a stuck task after its cancel or its deadline, and cancels its children.
   * Only the first stop counts. A handler that unwinds already is not disturbed.
   */
  public TaskRow stopped(TaskRow task, End end) {
    TaskRecord before = task.record();
    if (before.stop().isPresent() || !settlesFirst(before)) {
      return task;
    }
    TaskRow next =
        task.with(before.withStop(Optional.of(new TaskRecord.Stop(end, tokenOf(before)))));
    if (before.history().has(EntryKind.UNWIND)) {
      return next;
    }
    rules.childOrders.cancelAttached(task.id(), before.history());
    next =
        next.informed(
            it -> History.of(rules.workflows.noted(it).entries()).with(cancelOf(before)),
            entry.stamp());
    // The run after a repair still waits for the run before it.
    return rules.holds.delaying(task).isPresent()
        ? next
        : next.with(next.record().with(before.tries().startingAt(0)));
  }

  /** Works like {@link #stopped} for the cancel of a caller, whose name may be empty. */
  public TaskRow cancelled(TaskRow task, String caller) {
    return stopped(task, End.cancelledBy(caller, entry.wall()));
  }

  private HistoryEntry cancelOf(TaskRecord task) {
    return new HistoryEntry(EntryKind.CANCEL, entry.wall(), Bytes.utf8(task.id()));
  }

  /**
   * Cancels an open or a stuck task for its parent.
   *
   * @param abandoned the child with the mark for which the leader cancels it
   */
  void cancelChild(TaskRow child, TaskRow abandoned) {
    entry.charge(child.weight());
    if (child.record().isStuck()) {
      tasks.replaceKept(child, cancelled(abandoned, ""));
    } else {
      tasks.replaceKept(
          child, EarlyStops.spares(child) ? child.with(TaskRow.Undo.OF_SPARED_JOB) : abandoned);
    }
  }

  /** Returns the entries that an exact task takes along when it continues as new. */
  List<HistoryEntry> continued(TaskRecord task) {
    if (!isExact(task.history())) {
      return List.of();
    }
    HistoryEntry mark = task.history().find(EntryNames.EXACT).orElseThrow();
    return task.isStopping() ? List.of(mark, cancelOf(task)) : List.of(mark);
  }

  /** Returns the end of a task whose run has not said that it has settled. */
  public End unsettled(TaskRecord task, End end) {
    return end.status() == Status.FAILED && hasStake(task.history()) ? end.stuck() : end;
  }

  private boolean hasStake(History history) {
    return history.has(EntryKind.AWAITED)
        || (isExact(history) && history.entries().stream().anyMatch(Stops::isStake));
  }

  private static boolean isStake(HistoryEntry it) {
    return STAKES.contains(it.kind())
        || (Started.Child.isStoredIn(it) && !Started.Child.of(it).isDetached());
  }
}
