package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.SharedValue;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.StepNames.Author;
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

  private Outcomes() {}

  /** Returns the report of an end as JSON. Ids and kinds have no character that needs escaping. */
  public static Bytes report(String id, String kind, String status) {
    return Bytes.utf8(
        "{\"id\":\"%s\",\"kind\":\"%s\",\"status\":\"%s\"}".formatted(id, kind, status));
  }

  /** Returns a task with the outcome of one of its predecessors. */
  static TaskRow withPredecessor(TaskRow task, Letter.Ended letter, LedgerState state) {
    String other = letter.task();
    if (task.kind().equals(NOTIFY_KIND) && task.id().equals(other + ":" + NOTIFY_KIND)) {
      return state
          .findRecord(other)
          .filter(it -> !it.isOpen())
          .map(it -> task.with(task.record().stepped(report(it))))
          .orElse(task);
    }
    TaskRow informed = task;
    for (String asked : Siblings.askedFor(task.record().steps(), other)) {
      informed = informed.with(withOutcome(informed, StepNames.AFTER + asked, letter, state));
    }
    return informed;
  }

  private static Steps withOutcome(
      TaskRow task, String name, Letter.Ended letter, LedgerState state) {
    String other = letter.task();
    long now = state.entry.wall();
    Steps steps = task.record().steps();
    if (letter.result().isPresent()) {
      return withResultOf(task, other, new Step(name, now, letter.result().get()), state);
    } else if (letter.completed()) {
      String error = "task '%s' was no longer kept (mesh.tasks.retention)".formatted(other);
      return withUnkept(steps, name, now, error, state);
    }
    return steps.plus(failure(name, now, "task '%s' did not complete".formatted(other)));
  }

  /** Returns the history of a successor with a result. Open tasks share a large result. */
  private static Steps withResultOf(TaskRow task, String other, Step result, LedgerState state) {
    Steps steps = task.record().steps();
    if (!state.entry.worksInLots()
        || !task.record().isOpen()
        || result.largeBytes() > 0
        || result.result().length() <= Math.max(SharedValue.MIN_BYTES, state.bounds.copiedBytes())
        || !fits(steps, result, state.bounds)) {
      return withResult(steps, other, result, state);
    }
    String error =
        "task '%s' has completed, but the disk had no room for its result of %s bytes; submit its successor again under a new id, when fewer tasks of kind '%s' wait or the mesh has more space (mesh.tasks.max-open-bytes)";
    String why = error.formatted(other, result.result().length(), task.kind());
    return state
        .shared
        .share(task.kind(), result)
        .map(steps::plus)
        .orElseGet(() -> withUnkept(steps, result.name(), result.at(), why, state));
  }

  private static boolean fits(Steps steps, Step result, LedgerBounds bounds) {
    return result.result().isEmpty() || steps.hasRoom(Author.LEDGER, 0, result.bytes(), bounds);
  }

  /** Returns a history with the end of a child as the entry {@code name}. */
  static Steps withEnd(Steps steps, String name, TaskRecord child, LedgerState state) {
    End end = child.end().orElseThrow();
    if (end.status() == Status.COMPLETED) {
      String peer =
          child
              .award()
              .map(it -> it.worker().peer().value())
              .orElse(child.steps().has(StepNames.CALL) ? StandIns.KIND : "");
      return withResult(steps, child.id(), new Step(name, end.at(), end.output(), peer), state);
    }
    String error = "task '%s' has ended as %s".formatted(child.id(), status(end));
    if (end.status() == Status.FAILED) {
      String detail = child.brief().end().orElseThrow().output().asUtf8();
      error += " (%s); retry that task first".formatted(detail);
    }
    return withCause(steps, name, child, state).plus(failure(name, end.at(), error));
  }

  /** Adds the exception of a failed child, if its last run has noted one. */
  private static Steps withCause(Steps steps, String name, TaskRecord child, LedgerState state) {
    End end = child.end().orElseThrow();
    return causeOf(child, end)
        .map(it -> new Step(StepNames.CAUSE + name, end.at(), it))
        .filter(it -> fits(steps, it, state.bounds))
        .map(steps::plus)
        .orElse(steps);
  }

  static Optional<Bytes> causeOf(TaskRecord task, End end) {
    String token = task.award().map(Award::token).orElse(0L) + " ";
    return task.steps()
        .find(StepNames.FAILURE)
        .map(note -> note.result().asUtf8())
        .filter(it -> end.status() == Status.FAILED && it.startsWith(token))
        .map(it -> Bytes.utf8(it.substring(token.length())));
  }

  private static Steps withResult(Steps steps, String task, Step result, LedgerState state) {
    if (!state.belongings.fits(steps, result)) {
      String error =
          "task '"
              + task
              + "' has completed, but its result of "
              + result.largeBytes()
              + " bytes does not fit: a history can have "
              + state.bounds.largeBytes()
              + " bytes of large values; continue as new in time";
      return withUnkept(steps, result.name(), result.at(), error, state);
    } else if (fits(steps, result, state.bounds)) {
      return steps.with(result);
    }
    String error =
        "task '%s' has completed, but its result of %s bytes does not fit: a task can keep %s bytes of other tasks' results; store large results elsewhere and return their names"
            .formatted(task, result.result().length(), state.bounds.historyBytes());
    return withUnkept(steps, result.name(), result.at(), error, state);
  }

  /** Returns a history that says that a task has completed, and why its result is missing. */
  private static Steps withUnkept(
      Steps steps, String name, long at, String why, LedgerState state) {
    Step mark = new Step(StepNames.UNKEPT + name, at, Bytes.EMPTY);
    return (state.entry.worksInLots() ? steps.plus(mark) : steps).plus(failure(name, at, why));
  }

  /** Returns the entry that says why there is no entry {@code name}. */
  static Step failure(String name, long at, String error) {
    return new Step(StepNames.ENDED + name, at, Bytes.utf8(error));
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
