package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Optional;

/**
 * The ids and records of the tasks that have given their ids to later ones, see {@link
 * KeptTasks#keepEarlier}.
 */
public final class EarlierTasks {
  /**
   * A longer id is cut, so that the derived ids stay below 250 characters. The part that chooses
   * the ledger is never longer than this.
   */
  private static final int MAX_STEM = 200;

  private EarlierTasks() {}

  /**
   * Returns the id under which a task is kept, unless another task has that id.
   *
   * @param order see {@link TaskRecord#order}
   */
  public static String idFor(String id, long order) {
    return id.substring(0, Math.min(id.length(), MAX_STEM)) + ":earlier." + order;
  }

  /** Returns whether a whole record is that of an earlier task, which must never run again. */
  public static boolean isEarlier(TaskRecord task) {
    return task.history().has(EntryKind.KEPT_FROM);
  }

  /**
   * Returns a record under another id. An open or failed task becomes a cancelled one, so that
   * nothing retries it; its error stays among its attempts.
   */
  static TaskRecord renamed(TaskRecord task, String id, long now) {
    TaskRecord source = task.isFailedOrStuck() ? task.withoutEnd() : task;
    History history =
        source
            .history()
            .without(EntryKind.KEPT_FROM)
            .plus(new HistoryEntry(EntryKind.KEPT_FROM, now, Bytes.utf8(task.id())));
    return new TaskRecord(
        id,
        source.content(),
        source.order(),
        source.submittedAt(),
        source.award(),
        source.tries(),
        history,
        source.end().or(() -> Optional.of(new End(Status.CANCELLED, Bytes.EMPTY, 0, now))));
  }

  /** Returns a kept record as callers saw it at its end, if it had this id. */
  static Optional<TaskRecord> asItWas(TaskRecord kept, String id, LedgerBounds bounds) {
    return kept.history()
        .find(EntryKind.KEPT_FROM)
        .filter(it -> it.result().asUtf8().equals(id))
        .map(any ->
            new TaskRecord(
                    id,
                    kept.content(),
                    kept.order(),
                    kept.submittedAt(),
                    kept.award(),
                    kept.tries(),
                    kept.history().without(EntryKind.KEPT_FROM),
                    kept.end())
                .ended(kept.end().orElseThrow(), bounds));
  }

  /** Returns a record whose mark of this kind, if it has one, names another task. */
  static TaskRecord pointingTo(TaskRecord task, EntryKind mark, String id) {
    return task.withData(
        task.content().payload(),
        task.history().map(it -> it.kind() == mark ? it.withResult(Bytes.utf8(id)) : it));
  }

  static TaskRecord withoutGroup(TaskRecord task) {
    TaskContent old = task.content();
    if (old.readGroup().isEmpty()) {
      return task;
    }
    TaskContent next = old.with(old.readSpec().withoutGroup());
    // The digest also tells whether the payload is the submitted one.
    long digest = old.hasPayload() && !old.isPayloadUnknown() ? next.digest() : old.digest();
    return new TaskRecord(
        task.id(),
        new TaskContent(digest, next.spec(), old.payload()),
        task.order(),
        task.submittedAt(),
        task.award(),
        task.tries(),
        task.history(),
        task.end());
  }
}
