package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import java.util.List;
import java.util.Optional;

/** Reads the parts of a report that only an exact run sends. */
final class ExactReports {
  private ExactReports() {}

  /** Returns the end of a task whose last report has {@code note:settled}. */
  static Optional<End> settledEnd(TaskRecord task, Result result, long now) {
    Outcome outcome = result.outcome();
    if (outcome.isFailure() && result.commands().contains(StepCommand.Store.SETTLED)) {
      return Optional.of(
          new End(
              Status.FAILED,
              result.output(),
              result.startedAt(),
              now,
              outcome == Outcome.PERMANENT_FAILURE));
    }
    // A clean-up has no stop of its own, and completes.
    return task.stop()
        .filter(any ->
            outcome == Outcome.SUCCESS
                && result.commands().contains(StepCommand.Store.SETTLED_CANCEL))
        .map(it -> new End(it.end().status(), it.end().output(), 0, now));
  }

  /** Returns whether an exact task is stopped or unwinds, or begins to with these commands. */
  static boolean isEnding(History history, List<StepCommand> commands) {
    return history.isExact()
        && (history.has(EntryKind.CANCEL)
            || history.has(EntryKind.UNWIND)
            || commands.stream().anyMatch(it -> it.kind() == EntryKind.UNWIND));
  }

  /**
   * Returns the commands of a report, without the key's state if the report is a late copy. That
   * state would replace a newer one.
   */
  static List<StepCommand> withoutOutdatedState(History history, Result result) {
    List<StepCommand> all = result.commands();
    if (result.outcome() != Outcome.STEP
        || !history.has(EntryKind.NEXT_KEY_STATE)
        || !history.isExact()) {
      return all;
    }
    List<String> entries =
        all.stream()
            .map(StepCommand::entry)
            .filter(it -> EntryKind.of(it).isActOfHandler())
            .toList();
    return !entries.isEmpty() && entries.stream().allMatch(history::has)
        ? all.stream().filter(it -> it.kind() != EntryKind.NEXT_KEY_STATE).toList()
        : all;
  }
}
