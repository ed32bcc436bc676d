package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.WorkerReport;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads from a report whether a try speaks for its worker, against it, or neither. */
final class TryOutcomes {
  /** The stored failure of a step is JSON that begins with its message. */
  private static final Pattern MESSAGE =
      Pattern.compile("\\{\\s*\"message\"\\s*:\\s*\"((?:[^\"\\\\]|\\\\.){0,300})");

  private TryOutcomes() {}

  /**
   * Returns the error of a failed handler or step. A handler's permanent failure and the failure of
   * a child do not count, since they would happen at any worker.
   */
  static Optional<String> failureIn(WorkerReport.Result report) {
    boolean mayEndOtherwise = true;
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.StartTimer it && it.kind() == EntryKind.RETRY) {
        return Optional.of(it.note());
      } else if (command instanceof StepCommand.Store it
          && EntryKind.FAILED.kindOfSubject(it.name()) == EntryKind.STEP) {
        Matcher message = MESSAGE.matcher(it.value().asUtf8());
        return Optional.of(
            "step '%s' has failed%s"
                .formatted(
                    EntryKind.FAILED.subjectOf(it.name()),
                    message.lookingAt() ? ": " + message.group(1) : ""));
      }
      mayEndOtherwise &= !EntryKind.LAST_ATTEMPT.matches(command.name());
    }
    return report.outcome() == WorkerReport.Outcome.FAILURE && mayEndOtherwise
        ? Optional.of(report.output().asUtf8())
        : Optional.empty();
  }

  /** Returns whether a run has ended with a result, or waits after it has completed a step. */
  static boolean hasGotOn(TaskRecord before, WorkerReport.Result report) {
    return switch (report.outcome()) {
      case SUCCESS, CONTINUED -> true;
      case SUSPENDED ->
          hasStoredStep(before) || report.commands().stream().anyMatch(it -> isStep(it.name()));
      case STEP, FAILURE, PERMANENT_FAILURE, WRONG_VERSION -> false;
    };
  }

  private static boolean isStep(String entry) {
    return EntryKind.STEP.matches(entry) && !entry.equals(EntryNames.EXACT);
  }

  private static boolean hasStoredStep(TaskRecord task) {
    long awardedAt = task.award().orElseThrow().at();
    List<HistoryEntry> entries = task.history().entries();
    for (int i = entries.size() - 1; i >= 0 && entries.get(i).at() >= awardedAt; i--) {
      if (isStep(entries.get(i).name())) {
        return true;
      }
    }
    return false;
  }
}
