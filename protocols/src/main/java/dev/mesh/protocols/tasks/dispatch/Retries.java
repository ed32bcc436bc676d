package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The policy for the attempts of a task. */
final class Retries {
  private Retries() {}

  /** Returns the retries and the time-out of a task, with the policy of its handler's kind. */
  static Attempts attemptsOf(TaskRow task, List<StepCommand> unstored) {
    Attempts own = task.spec().attempts();
    return policyOf(task, unstored).map(own::orElse).orElse(own);
  }

  static Optional<Attempts> policyOf(TaskRow task, List<StepCommand> unstored) {
    return noteOf(EntryKind.POLICY, task, unstored).flatMap(Attempts::ofNote);
  }

  /** Returns the value of a note in a report, or else in the history. */
  static Optional<Bytes> noteOf(EntryKind kind, TaskRow task, List<StepCommand> unstored) {
    return unstored.stream()
        .flatMap(it ->
            it instanceof StepCommand.Store note && kind.matches(note.name())
                ? Stream.of(note.value())
                : Stream.of())
        .findFirst()
        .or(() -> task.record().history().find(kind).map(HistoryEntry::result));
  }

  /** Returns whether a task runs exactly once more after the failure in this result. */
  static boolean usesLastRetry(TaskRow task, Result result) {
    return isRetried(task, result)
        && task.record().tries().failures() + 1 == attemptsOf(task, result.commands()).retries()
        && FixPolicy.defectIn(task, result).isEmpty();
  }

  /** Returns whether a task runs again after the failure in this result. */
  static boolean isRetried(TaskRow task, Result result) {
    return result.outcome() == Outcome.FAILURE
        && task.record().tries().failures() < attemptsOf(task, result.commands()).retries()
        && result.commands().stream().noneMatch(it -> it.kind() == EntryKind.LAST_ATTEMPT);
  }
}
