package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.spec.Stamp;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Collection;

/**
 * Fills a ledger with tasks that keep their times, attempts and fencing tokens, which no log entry
 * can do. For migrations and restores. Add the ended tasks before the open ones.
 */
public final class LedgerImport {
  private final LedgerState state;
  private final Runnable checkpoint;

  /**
   * @param checkpoint stores the state, and returns when it is written
   */
  public LedgerImport(LedgerState state, Runnable checkpoint) {
    this.state = state;
    this.checkpoint = checkpoint;
  }

  /** Sets the counters of an empty ledger. */
  public void begin(long order, long token, long wallMillis, Collection<String> paused) {
    state.order = order;
    state.token = token;
    state.entry.restore(new Stamp(wallMillis, wallMillis), state.entry.ledger());
    state.paused.addAll(paused);
  }

  /** Adds the counts of a task group. */
  public void addGroup(String name, TaskGroup group) {
    state.groups.update(name, 0, any -> group);
  }

  /**
   * Adds an ended task to the current page, which stays open. A later record of a failed task
   * replaces the earlier one.
   *
   * @param endedAt when the task's retention begins
   */
  public void addEnded(TaskRecord task, long endedAt) {
    removeFailed(task.id());
    TaskRow row = TaskRow.of(task, endedAt).moved(task, endedAt, state.ended.number());
    if (task.isFailedOrStuck()) {
      addFailed(state.markedIfOld(row));
    } else {
      state.kinds.add(row.kind(), task);
    }
    state.ended.addToOpenPage(task, row.kind(), endedAt);
  }

  void addFailed(TaskRow task) {
    state.tasks.add(task);
    state.failures.add(task);
    state.groups.update(task, 1, group -> group);
  }

  /** Adds an open task, in place of its failed record if it was retried. */
  public void addOpen(TaskRecord task) {
    removeFailed(task.id());
    state.tasks.add(TaskRow.of(task, task.submittedAt()));
  }

  private void removeFailed(String id) {
    state.find(id).ifPresent(it -> state.tasks.removeFailed(it, /* keepsStreams= */ false));
  }

  /** Stores what has gathered in the heap, if that is much. */
  public void storeIfDue() {
    state.lanes.endEntry();
    state.limits.endEntry();
    if (state.checkpointUrgency() >= 1) {
      checkpoint.run();
    }
  }

  /** Stores everything. */
  public void store() {
    state.lanes.endEntry();
    state.limits.endEntry();
    checkpoint.run();
  }
}
