package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.stream.Stream;

/** The policy for the attempts of a task. */
final class Retries {
  private Retries() {}

  /** Returns the retries and the time-out of a task, with the policy of its handler's kind. */
  static Attempts attemptsOf(TaskRow task, List<StepCommand> unstored) {
    Attempts own = task.spec().attempts();
    return unstored.stream()
        .flatMap(
            it ->
                it instanceof StepCommand.Store note && EntryKind.POLICY.matches(note.name())
                    ? Stream.of(note.value())
                    : Stream.of())
        .findFirst()
        .or(() -> task.record().history().find(EntryKind.POLICY).map(HistoryEntry::result))
        .flatMap(Attempts::ofNote)
        .map(own::orElse)
        .orElse(own);
  }

  /** Returns whether a task runs again after the failure in this result. */
  static boolean isRetried(TaskRow task, Result result) {
    return result.outcome() == Outcome.FAILURE
        && task.record().tries().failures() < attemptsOf(task, result.commands()).retries()
        && result.commands().stream().noneMatch(it -> it.kind() == EntryKind.LAST_ATTEMPT);
  }
}
