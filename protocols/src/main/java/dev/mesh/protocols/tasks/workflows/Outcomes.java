package dev.mesh.protocols.tasks.workflows;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.FailureNote;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.SharedValue;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.table.TaskStore;
import dev.mesh.protocols.tasks.values.Attachments;
import dev.mesh.protocols.tasks.values.SharedResults;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Gives a task its own copy of another task's outcome, as an entry of its history. The handler then
 * does not depend on how long the other task is kept.
 */
public final class Outcomes {
  /** The kind of the tasks that report the end of their predecessor to a URL. */
  public static final String NOTIFY_KIND = "notify";

  /** The step of such a task that holds the report. */
  public static final String REPORT_STEP = "body";

  private final CurrentEntry entry;
  private final LedgerBounds bounds;
  private final TaskStore tasks;
  private final Attachments attachments;
  private final SharedResults shared;

  Outcomes(
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Attachments attachments,
      SharedResults shared) {
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.attachments = attachments;
    this.shared = shared;
  }

  /** Returns the report of an end as JSON. Ids and kinds have no character that needs escaping. */
  public static Bytes report(String id, String kind, String status) {
    return Bytes.utf8(
        "{\"id\":\"%s\",\"kind\":\"%s\",\"status\":\"%s\"}".formatted(id, kind, status));
  }

  /** Returns a task with the outcome of one of its predecessors. */
  TaskRow withPredecessor(TaskRow task, Letter.Ended letter) {
    String other = letter.task();
    if (task.kind().equals(NOTIFY_KIND) && Followers.isNotificationOf(other, task.id())) {
      return tasks
          .findRecord(other)
          .filter(it -> !it.isOpen())
          .map(it -> task.with(task.record().stepped(report(it))))
          .orElse(task);
    }
    TaskRow informed = task;
    for (String asked : Siblings.askedFor(task.record().history(), other)) {
      informed = informed.with(withOutcome(informed, EntryKind.AFTER.entry(asked), letter));
    }
    return informed;
  }

  private History withOutcome(TaskRow task, String name, Letter.Ended letter) {
    String other = letter.task();
    long now = entry.wall();
    History history = task.record().history();
    if (letter.result().isPresent()) {
      return withResultOf(task, other, new HistoryEntry(name, now, letter.result().get()));
    } else if (letter.completed()) {
      String error = "task '%s' was no longer kept (mesh.tasks.retention)".formatted(other);
      return withUnkept(history, name, now, error);
    }
    return history.plus(failure(name, now, "task '%s' did not complete".formatted(other)));
  }

  /** Returns the history of a successor with a result. Open tasks share a large result. */
  private History withResultOf(TaskRow task, String other, HistoryEntry result) {
    History history = task.record().history();
    if (!entry.has(Behaviour.SHARED_RESULTS)
        || !task.record().isOpen()
        || result.largeBytes() > 0
        || result.result().length() <= Math.max(SharedValue.MIN_BYTES, bounds.copiedBytes())
        || !fits(history, result)) {
      return withResult(history, other, result);
    }
    String error =
        "task '%s' has completed, but the disk had no room for its result of %s bytes; submit its successor again under a new id, when fewer tasks of kind '%s' wait or the mesh has more space (mesh.tasks.max-open-bytes)";
    String why = error.formatted(other, result.result().length(), task.kind());
    return shared
        .share(task.kind(), result)
        .map(history::plus)
        .orElseGet(() -> withUnkept(history, result.name(), result.at(), why));
  }

  private boolean fits(History history, HistoryEntry result) {
    return result.result().isEmpty() || history.hasRoom(Author.LEDGER, 0, result.bytes(), bounds);
  }

  /**
   * Returns whether an entry fits, at least with the results of other tasks outside the history.
   */
  private boolean hasRoom(History history, HistoryEntry next) {
    return next.result().isEmpty()
        || attachments.overflow().hasRoom(history, Author.LEDGER, 0, next.bytes(), List.of(next));
  }

  /** Returns a history with the end of a child as the entry {@code name}. */
  History withEnd(History history, String name, TaskRecord child) {
    End end = child.end().orElseThrow();
    if (end.status() == Status.COMPLETED) {
      String peer =
          child
              .award()
              .map(it -> it.worker().peer().value())
              .orElse(child.history().has(EntryKind.PROXY_OF) ? ChildProxies.KIND : "");
      return withResult(history, child.id(), new HistoryEntry(name, end.at(), end.output(), peer));
    }
    if (child.history().has(EntryKind.TERMINATED)) {
      String why = "task '%s' was terminated, so its outcome is unknown".formatted(child.id());
      return history
          .plus(new HistoryEntry(EntryKind.UNKNOWN_OUTCOME.entry(name), end.at(), Bytes.EMPTY))
          .plus(failure(name, end.at(), why));
    }
    String error = "task '%s' has ended as %s".formatted(child.id(), status(end));
    if (end.status() == Status.FAILED) {
      String detail = child.brief().end().orElseThrow().output().asUtf8();
      error += " (%s); retry that task first".formatted(detail);
    }
    Optional<HistoryEntry> winner = child.history().find(EntryKind.SUPERSEDED);
    if (winner.isPresent() && child.history().has(EntryKind.PROXY_OF)) {
      Bytes id = winner.get().result();
      error += ", because task '%s' runs in its place".formatted(id.asUtf8());
      return history
          .plus(new HistoryEntry(EntryKind.WINNER.entry(name), end.at(), id))
          .plus(failure(name, end.at(), error));
    }
    History explained =
        end.status() == Status.FAILED && FixWaits.isRefused(child.history())
            ? FixWaits.withRefusal(history, name, end.at())
            : history;
    return withCause(explained, name, child).plus(failure(name, end.at(), error));
  }

  /** Adds the exception of a failed child, if its last run has noted one. */
  private History withCause(History history, String name, TaskRecord child) {
    End end = child.end().orElseThrow();
    return causeOf(child, end)
        .map(it -> new HistoryEntry(EntryKind.CAUSE.entry(name), end.at(), it))
        .filter(it -> hasRoom(history, it))
        .map(history::plus)
        .orElse(history);
  }

  public static Optional<Bytes> causeOf(TaskRecord task, End end) {
    long token = task.award().map(Award::token).orElse(0L);
    return task.history()
        .find(EntryKind.FAILURE)
        .filter(any -> end.status() == Status.FAILED)
        .flatMap(note -> FailureNote.read(note.result(), token))
        .map(Bytes::utf8);
  }

  private History withResult(History history, String task, HistoryEntry result) {
    if (!attachments.fits(history, result)) {
      String error =
          "task '"
              + task
              + "' has completed, but its result of "
              + result.largeBytes()
              + " bytes does not fit: a history can have "
              + bounds.largeBytes()
              + " bytes of large values; continue as new in time";
      return withUnkept(history, result.name(), result.at(), error);
    } else if (hasRoom(history, result)) {
      return history.with(attachments.overflow().placed(history, result, 0));
    }
    String error =
        "task '%s' has completed, but its result of %s bytes does not fit: a task can keep %s bytes of other tasks' results; store large results elsewhere and return their names"
            .formatted(task, result.result().length(), bounds.historyBytes());
    return withUnkept(history, result.name(), result.at(), error);
  }

  /** Returns a history that says that a task has completed, and why its result is missing. */
  private History withUnkept(History history, String name, long at, String why) {
    HistoryEntry mark = new HistoryEntry(EntryKind.UNKEPT.entry(name), at, Bytes.EMPTY);
    return (entry.has(Behaviour.SHARED_RESULTS) ? history.plus(mark) : history)
        .plus(failure(name, at, why));
  }

  /** Returns the entry that says why there is no entry {@code name}. */
  public static HistoryEntry failure(String name, long at, String error) {
    return new HistoryEntry(EntryKind.ENDED.entry(name), at, Bytes.utf8(error));
  }

  private static HistoryEntry report(TaskRecord ended) {
    End end = ended.end().orElseThrow();
    return new HistoryEntry(
        REPORT_STEP, end.at(), report(ended.id(), ended.content().readKind(), status(end)));
  }

  private static String status(End end) {
    return end.status().name().toLowerCase(Locale.ROOT);
  }
}
