package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.ledger.EntryKind;
import dev.mesh.protocols.tasks.ledger.EntryKind.Author;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.SharedValue;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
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
  private final Belongings belongings;
  private final SharedResults shared;

  Outcomes(
      CurrentEntry entry,
      LedgerBounds bounds,
      TaskStore tasks,
      Belongings belongings,
      SharedResults shared) {
    this.entry = entry;
    this.bounds = bounds;
    this.tasks = tasks;
    this.belongings = belongings;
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
    if (task.kind().equals(NOTIFY_KIND) && task.id().equals(other + ":" + NOTIFY_KIND)) {
      return tasks
          .findRecord(other)
          .filter(it -> !it.isOpen())
          .map(it -> task.with(task.record().stepped(report(it))))
          .orElse(task);
    }
    TaskRow informed = task;
    for (String asked : Siblings.askedFor(task.record().steps(), other)) {
      informed = informed.with(withOutcome(informed, EntryKind.AFTER.entry(asked), letter));
    }
    return informed;
  }

  private Steps withOutcome(TaskRow task, String name, Letter.Ended letter) {
    String other = letter.task();
    long now = entry.wall();
    Steps steps = task.record().steps();
    if (letter.result().isPresent()) {
      return withResultOf(task, other, new Step(name, now, letter.result().get()));
    } else if (letter.completed()) {
      String error = "task '%s' was no longer kept (mesh.tasks.retention)".formatted(other);
      return withUnkept(steps, name, now, error);
    }
    return steps.plus(failure(name, now, "task '%s' did not complete".formatted(other)));
  }

  /** Returns the history of a successor with a result. Open tasks share a large result. */
  private Steps withResultOf(TaskRow task, String other, Step result) {
    Steps steps = task.record().steps();
    if (!entry.has(Behaviour.SHARED_RESULTS)
        || !task.record().isOpen()
        || result.largeBytes() > 0
        || result.result().length() <= Math.max(SharedValue.MIN_BYTES, bounds.copiedBytes())
        || !fits(steps, result)) {
      return withResult(steps, other, result);
    }
    String error =
        "task '%s' has completed, but the disk had no room for its result of %s bytes; submit its successor again under a new id, when fewer tasks of kind '%s' wait or the mesh has more space (mesh.tasks.max-open-bytes)";
    String why = error.formatted(other, result.result().length(), task.kind());
    return shared
        .share(task.kind(), result)
        .map(steps::plus)
        .orElseGet(() -> withUnkept(steps, result.name(), result.at(), why));
  }

  private boolean fits(Steps steps, Step result) {
    return result.result().isEmpty() || steps.hasRoom(Author.LEDGER, 0, result.bytes(), bounds);
  }

  /** Returns a history with the end of a child as the entry {@code name}. */
  Steps withEnd(Steps steps, String name, TaskRecord child) {
    End end = child.end().orElseThrow();
    if (end.status() == Status.COMPLETED) {
      String peer =
          child
              .award()
              .map(it -> it.worker().peer().value())
              .orElse(child.steps().has(EntryKind.PROXY_OF) ? StandIns.KIND : "");
      return withResult(steps, child.id(), new Step(name, end.at(), end.output(), peer));
    }
    String error = "task '%s' has ended as %s".formatted(child.id(), status(end));
    if (end.status() == Status.FAILED) {
      String detail = child.brief().end().orElseThrow().output().asUtf8();
      error += " (%s); retry that task first".formatted(detail);
    }
    return withCause(steps, name, child).plus(failure(name, end.at(), error));
  }

  /** Adds the exception of a failed child, if its last run has noted one. */
  private Steps withCause(Steps steps, String name, TaskRecord child) {
    End end = child.end().orElseThrow();
    return causeOf(child, end)
        .map(it -> new Step(EntryKind.CAUSE.entry(name), end.at(), it))
        .filter(it -> fits(steps, it))
        .map(steps::plus)
        .orElse(steps);
  }

  static Optional<Bytes> causeOf(TaskRecord task, End end) {
    String token = task.award().map(Award::token).orElse(0L) + " ";
    return task.steps()
        .find(EntryKind.FAILURE)
        .map(note -> note.result().asUtf8())
        .filter(it -> end.status() == Status.FAILED && it.startsWith(token))
        .map(it -> Bytes.utf8(it.substring(token.length())));
  }

  private Steps withResult(Steps steps, String task, Step result) {
    if (!belongings.fits(steps, result)) {
      String error =
          "task '"
              + task
              + "' has completed, but its result of "
              + result.largeBytes()
              + " bytes does not fit: a history can have "
              + bounds.largeBytes()
              + " bytes of large values; continue as new in time";
      return withUnkept(steps, result.name(), result.at(), error);
    } else if (fits(steps, result)) {
      return steps.with(result);
    }
    String error =
        "task '%s' has completed, but its result of %s bytes does not fit: a task can keep %s bytes of other tasks' results; store large results elsewhere and return their names"
            .formatted(task, result.result().length(), bounds.historyBytes());
    return withUnkept(steps, result.name(), result.at(), error);
  }

  /** Returns a history that says that a task has completed, and why its result is missing. */
  private Steps withUnkept(Steps steps, String name, long at, String why) {
    Step mark = new Step(EntryKind.UNKEPT.entry(name), at, Bytes.EMPTY);
    return (entry.has(Behaviour.SHARED_RESULTS) ? steps.plus(mark) : steps)
        .plus(failure(name, at, why));
  }

  /** Returns the entry that says why there is no entry {@code name}. */
  static Step failure(String name, long at, String error) {
    return new Step(EntryKind.ENDED.entry(name), at, Bytes.utf8(error));
  }

  private static Step report(TaskRecord ended) {
    End end = ended.end().orElseThrow();
    return new Step(
        REPORT_STEP, end.at(), report(ended.id(), ended.content().readKind(), status(end)));
  }

  private static String status(End end) {
    return end.status().name().toLowerCase(Locale.ROOT);
  }
}
