package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.Optional;

/**
 * Shows the ending of a stopped exact task as {@code ID:cleanup}, for programs that expect a
 * clean-up. That view is open while the task stops, has failed while the task is stuck, and has
 * then completed.
 */
public final class CleanupView {
  private CleanupView() {}

  /** Returns the open or failed task behind a view, and any other id as it is. */
  public static String taskBehind(LedgerState state, String id) {
    return Cleanups.stoppedBefore(id)
        .filter(it ->
            state.findBrief(it).flatMap(row -> row.record().stop()).isPresent()
                && !state.isKnown(id))
        .orElse(id);
  }

  /** Returns the view of a task; empty unless the task is exact and was stopped. */
  static Optional<TaskRecord> of(TaskRecord task) {
    Optional<End> end =
        task.end()
            .map(it ->
                task.isFailedOrStuck() || task.history().has(EntryKind.TERMINATED)
                    ? it
                    : new End(Status.COMPLETED, Bytes.EMPTY, 0, it.at()));
    // A terminated task has only the entry of its cancel.
    return task.stop()
        .map(it -> it.end().at())
        .or(() ->
            task.history()
                .find(EntryKind.CANCEL)
                .filter(any -> !task.isCleanup())
                .map(HistoryEntry::at))
        .map(at ->
            new TaskRecord(
                Cleanups.idFor(task.id()),
                TaskContent.of(task.content().readSpec().forCleanup(), Bytes.EMPTY),
                task.order(),
                at,
                task.award(),
                Tries.NONE,
                task.history(),
                end));
  }
}
