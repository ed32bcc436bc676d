package dev.mesh.task.replay.flow;

import dev.mesh.causes.Causes;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.WrongVersion;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * What the work of one award says about its worker, for the {@link TryNote} of its last report.
 * Used by one thread at a time.
 */
public final class TryTally {
  /** The errors of the failed steps whose next try is their last one. */
  private final Map<StepWork, String> beforeLastTry = new LinkedHashMap<>();

  private Optional<String> firstError = Optional.empty();
  private boolean hasWorked;
  private boolean hasSucceeded;

  /**
   * Counts the end of a try, before that try uses up a retry. A drawn time or number is no work.
   *
   * @param failure empty after a result, and after a stop
   */
  void addTry(StepWork step, boolean hasResult, Optional<Throwable> failure) {
    if (CallNames.isDrawn(step.name)) {
      return;
    }
    hasWorked = true;
    hasSucceeded |= hasResult;
    beforeLastTry.remove(step);
    if (failure.isPresent() && mayEndOtherwiseElsewhere(step, failure.get())) {
      String error = "'%s': %s".formatted(step.name, Causes.describeAsPeer(failure.get()));
      addFailure(error);
      if (step.isRetriedAfter(failure.get()) && step.retriesLeft() == 1) {
        beforeLastTry.put(step, error);
      }
    }
  }

  private static boolean mayEndOtherwiseElsewhere(StepWork step, Throwable failure) {
    Throwable cause = StoredFailures.unwrap(failure);
    return !(step.isPermanent(cause)
        || cause instanceof StepRunner.UnusableResult
        || cause instanceof InvalidTaskException
        || cause instanceof WrongVersion
        || cause instanceof Cancelled);
  }

  /** Counts a failure that another worker might not have. */
  public void addFailure(String error) {
    firstError = firstError.or(() -> Optional.of(error));
  }

  public void forgetFailures() {
    beforeLastTry.clear();
    firstError = Optional.empty();
  }

  /**
   * Returns the note for a report; empty if no step has worked, and the outcome says the same.
   *
   * @param isCancelled whether a result only says that the task has ended after its cancel
   */
  public Optional<TryNote> noteFor(Outcome outcome, boolean isCancelled) {
    boolean hasResult = outcome == Outcome.SUCCESS || outcome == Outcome.CONTINUED;
    if (!beforeLastTry.isEmpty()) {
      return Optional.of(TryNote.failed(beforeLastTry.values().iterator().next(), true));
    } else if (firstError.isPresent()) {
      return firstError
          .filter(any -> hasWorked || outcome != Outcome.FAILURE)
          .map(it -> TryNote.failed(it, false));
    } else if (hasSucceeded || (hasResult && !isCancelled)) {
      return hasWorked ? Optional.of(TryNote.GOOD) : Optional.empty();
    }
    boolean isNeeded = hasWorked || hasResult || outcome == Outcome.FAILURE;
    return isNeeded ? Optional.of(TryNote.NONE) : Optional.empty();
  }

  /** Begins again for the next award of a kept run. */
  public void reset() {
    forgetFailures();
    hasWorked = false;
    hasSucceeded = false;
  }
}
