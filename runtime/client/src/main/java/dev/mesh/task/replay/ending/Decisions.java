package dev.mesh.task.replay.ending;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.failure.Refusals;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import java.util.List;
import java.util.Optional;

/**
 * Tells a decision from a defect, in a run that waits for a fix. Only a decision ends such a task.
 * {@link RunReport} adds the failures that are permanent in any kind.
 */
record Decisions(RunHistory history, StoredFailures failures, StartedCalls started) {
  /** Returns whether the library, and not the handler, has called this failure permanent. */
  boolean isRefusal(Throwable failure) {
    return Refusals.isRefusal(failures.originalOf(failure)) && !isInvalidTaskOfCall(failure);
  }

  /** Returns whether a step or a child has failed with an exception that its retries are for. */
  boolean isInvalidTaskOfCall(Throwable failure) {
    return failure instanceof InvalidTaskException && failures.isOfStep(failure);
  }

  /** Returns whether an exception is or has the failure of a call whose end the user has chosen. */
  boolean hasEndedCall(Throwable failure) {
    List<String> sources = failures.sourcesOf(failure);
    return started.all().stream()
        .filter(it -> sources.contains(it.name))
        .anyMatch(it -> !(it instanceof StepWork step) || hasEnded(step, failure));
  }

  private boolean hasEnded(StepWork step, Throwable failure) {
    return (step.namesRetries && !step.hasError())
        || StoredFailures.withCauses(failure)
            .anyMatch(it -> step.isPermanent(it) && !isRefusal(it));
  }

  /** Returns the refused child whose failure an exception is or has, unless that is given up. */
  Optional<String> refusedChild(Throwable failure) {
    return failures.sourcesOf(failure).stream()
        .filter(it -> isRefusedChild(it) && !isGivenUp(it))
        .findFirst();
  }

  private boolean isRefusedChild(String call) {
    return history.has(EntryKind.REFUSED.entry(call));
  }

  /** Returns whether a cancel or a later {@code unwind} has given up on the failure of a call. */
  boolean isGivenUp(String call) {
    int stored = history.positionOf(EntryKind.FAILED.entry(call));
    return history.isReplayed()
        && (history.has(EntryKind.CANCEL)
            || (stored >= 0
                && !history
                    .names(
                        (name, it) -> it.position() > stored && EntryKind.UNWIND_CALL.matches(name))
                    .isEmpty()));
  }

  /**
   * Returns the end of the error for a defect that may stand for the cancel, or an empty text. Such
   * an exception is no decision, because it may as well be a typo in front of a clean-up.
   */
  String adviceAfterCancel(Throwable defect) {
    return history.has(EntryKind.CANCELLED)
            && history.isReplayed()
            && !history.has(EntryKind.UNWIND)
            && failures.sourcesOf(defect).isEmpty()
        ? "; the handler has got its cancel, so if this exception stands for it, throw the Cancelled itself, or make it the cause"
        : "";
  }

  /** Returns the end of the error for a failure of this call, which each try would replay. */
  String adviceOn(String call) {
    return history.has(EntryKind.FAILED.entry(call)) || isRefusedChild(call)
        ? "; each try replays this failure of '%s', so run the task again from that call, or cancel it; to end such tasks, throw a PermanentFailure"
            .formatted(call)
        : "; retry that task, or cancel this one";
  }
}
