package dev.mesh.protocols.tasks.bids;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.TryNote;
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
   * Returns the worker's own note if the report has one. The entries count only for a worker that
   * has never sent such a note.
   *
   * @param before the task before the report
   */
  static TryNote of(WorkerReport.Result report, TaskRecord before, TrackRecord worker) {
    Optional<TryNote> told = TryNote.findIn(report.commands());
    worker.tellsTries |= told.isPresent();
    return told.or(() -> worker.tellsTries ? Optional.empty() : inferred(report, before))
        .orElseGet(() -> ofOutcome(report));
  }

  /** A permanent failure does not count, since it would happen at any worker. */
  private static TryNote ofOutcome(WorkerReport.Result report) {
    return switch (report.outcome()) {
      case SUCCESS, CONTINUED -> TryNote.GOOD;
      case FAILURE -> TryNote.failed(report.output().asUtf8(), false);
      case STEP, SUSPENDED, PERMANENT_FAILURE, WRONG_VERSION -> TryNote.NONE;
    };
  }

  private static Optional<TryNote> inferred(WorkerReport.Result report, TaskRecord before) {
    boolean isLastWord = false;
    for (StepCommand command : report.commands()) {
      if (command instanceof StepCommand.StartTimer it && it.kind() == EntryKind.RETRY) {
        return Optional.of(TryNote.failed(it.note(), false));
      } else if (command instanceof StepCommand.Store it
          && EntryKind.FAILED.kindOfSubject(it.name()) == EntryKind.STEP) {
        Matcher message = MESSAGE.matcher(it.value().asUtf8());
        String error =
            "step '%s' has failed%s"
                .formatted(
                    EntryKind.FAILED.subjectOf(it.name()),
                    message.lookingAt() ? ": " + message.group(1) : "");
        return Optional.of(TryNote.failed(error, false));
      }
      isLastWord |= EntryKind.LAST_ATTEMPT.matches(command.name());
    }
    if (report.outcome() == WorkerReport.Outcome.SUSPENDED
        && (hasStoredStep(before)
            || report.commands().stream().anyMatch(it -> isStep(it.name())))) {
      return Optional.of(TryNote.GOOD);
    }
    return isLastWord ? Optional.of(TryNote.NONE) : Optional.empty();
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
