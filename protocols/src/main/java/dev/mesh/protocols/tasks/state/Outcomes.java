package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import java.util.Locale;
import java.util.Optional;

/**
 * Gives a task its own copy of an outcome that its handler needs, as a finished step. The handler
 * then does not depend on how long the other task is kept.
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

  static TaskRow copyTo(TaskRow task, String other, LedgerState state) {
    Steps steps = task.record().steps();
    Optional<Step> copy = Optional.empty();
    if (task.record().award().isPresent() && steps.awaits().isPresent()) {
      copy = state.ended.find(other).flatMap(child -> result(child, steps.awaits().get()));
    } else if (task.kind().equals(NOTIFY_KIND) && task.id().equals(other + ":" + NOTIFY_KIND)) {
      copy =
          state
              .tasks
              .findBrief(other)
              .map(TaskRow::record)
              .or(() -> state.ended.find(other))
              .filter(it -> !it.isOpen())
              .map(Outcomes::report);
    }
    return copy.filter(steps::hasRoomFor)
        .map(it -> task.with(task.record().stepped(it)))
        .orElse(task);
  }

  private static Optional<Step> result(TaskRecord child, Wait wait) {
    String peer = child.award().map(it -> it.worker().peer().value()).orElse("");
    return child
        .end()
        .filter(end -> end.status() == Status.COMPLETED)
        .map(end -> new Step(wait.step(), end.at(), end.output(), peer));
  }

  private static Step report(TaskRecord ended) {
    End end = ended.end().orElseThrow();
    String status = end.status().name().toLowerCase(Locale.ROOT);
    return new Step(REPORT_STEP, end.at(), report(ended.id(), ended.content().readKind(), status));
  }
}
