package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.FixMark;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.table.DefectIndex;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.List;
import java.util.Optional;

/** Says after which reports a task with a {@link FixMark} waits for a fix. */
final class FixPolicy {
  private static final String FAILURE = "failure ";
  private static final String OF_OLDER_WORKER =
      "; only a worker of release 0.7 or later can fail this task, so upgrade its workers or cancel it";

  private FixPolicy() {}

  /** Returns whether only a decision may fail a task. */
  static boolean covers(TaskRow task, List<StepCommand> unstored) {
    return markOf(task, unstored).isPresent();
  }

  /**
   * An older worker does not update the mark, but its policy shows retries that are not the
   * default.
   */
  private static Optional<FixMark> markOf(TaskRow task, List<StepCommand> unstored) {
    return Retries.noteOf(EntryKind.FIX, task, unstored)
        .flatMap(FixMark::ofNote)
        .map(it ->
            new FixMark(
                it.isInherited(),
                it.isCounted()
                    || task.spec().attempts().ownRetries().isPresent()
                    || Retries.policyOf(task, unstored)
                        .filter(policy -> policy.retries() != Attempts.DEFAULT_RETRIES)
                        .isPresent()))
        .filter(any -> DefectIndex.canWait(task.record()));
  }

  /**
   * Returns the error with which a task waits, if a result is a failure and no decision. A child
   * may be of any kind, so its handler's last word counts without a note.
   */
  static Optional<String> defectIn(TaskRow task, Result result) {
    if (!result.outcome().isFailure()) {
      return Optional.empty();
    }
    boolean isLastWord =
        result.outcome() == Outcome.PERMANENT_FAILURE
            || result.commands().stream()
                .anyMatch(
                    it -> it.kind() == EntryKind.SETTLED || it.kind() == EntryKind.LAST_ATTEMPT);
    return markOf(task, result.commands())
        .filter(it -> isLastWord ? !it.isInherited() && !isDecided(task, result) : !it.isCounted())
        .map(any -> result.output().asUtf8() + (isLastWord ? OF_OLDER_WORKER : ""));
  }

  /** Returns the command with which an older worker would begin to undo a task for a failure. */
  static Optional<StepCommand.Store> undecidedEnding(TaskRow task, Result result) {
    for (StepCommand command : result.commands()) {
      if (command instanceof StepCommand.Store it
          && EntryKind.UNWIND.matches(it.name())
          && it.value().asUtf8().startsWith(FAILURE)) {
        return Optional.of(it)
            .filter(any -> covers(task, result.commands()) && !isDecided(task, result));
      }
    }
    return Optional.empty();
  }

  static String errorOf(StepCommand.Store undecidedEnding) {
    return undecidedEnding.value().asUtf8().substring(FAILURE.length()) + OF_OLDER_WORKER;
  }

  private static boolean isDecided(TaskRow task, Result result) {
    return task.record().history().has(EntryKind.UNWIND)
        || Retries.noteOf(EntryKind.DECIDED, task, result.commands()).isPresent();
  }
}
