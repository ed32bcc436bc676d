package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.steps.Cancelled;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Decides which calls throw {@link Cancelled}. The first new call outside {@code uncancellable}
 * does, and the history keeps that place. If the cancel is sticky, so does each later call. Used by
 * one thread at a time.
 */
public final class Cancellation {
  private final Scopes scopes;
  private final RunHistory history;
  private final StepRunner steps;
  private final RunEnd end;
  private final Supplier<CancelRules> rules;

  /** The outcomes that the handler has got. */
  private final Set<Awaitable> known = new HashSet<>();

  private boolean isSeen;
  private boolean hasStartedSince;

  public Cancellation(
      RunHistory history,
      StepRunner steps,
      RunEnd end,
      Supplier<CancelRules> rules,
      Scopes scopes) {
    this.scopes = scopes;
    this.rules = rules;
    this.end = end;
    this.history = history;
    this.steps = steps;
  }

  public CancelRules rules() {
    return rules.get();
  }

  /** Returns whether no cancel reaches the code that runs now. */
  public boolean isShielded() {
    return scopes.current().isShielded();
  }

  public boolean hasCancel() {
    return history.has(EntryKind.CANCEL);
  }

  /** Returns whether the run has replayed what the handler did before the cancel. */
  public boolean isReached() {
    return !history.hasUnreplayedBefore(history.positionOf(EntryKind.CANCEL.entry()));
  }

  /** Returns whether the handler has yet to get the cancel. */
  public boolean isPending() {
    return !isSeen && hasCancel();
  }

  public boolean isSeen() {
    return isSeen;
  }

  /**
   * Returns whether the handler has started anything since it got the cancel, as a compensation
   * does.
   */
  public boolean hasStartedSince() {
    return hasStartedSince;
  }

  boolean isDue() {
    return !isShielded() && isPending();
  }

  boolean isSticking() {
    return isSeen && rules().isSticky();
  }

  /** Throws the cancel from a new call, if it is due. */
  void deliver(String call) throws InterruptedException {
    if (isDue()) {
      history.store(EntryKind.CANCELLED.entry(), Bytes.utf8(call));
      rules().afterStoring();
      throw cancel();
    }
  }

  /** Throws the cancel if an earlier run has got it from this call. */
  public void replay(String call) {
    if (isDue()
        && history
            .find(EntryKind.CANCELLED)
            .filter(it -> it.value().asUtf8().equals(call))
            .isPresent()) {
      history.replayCall(EntryKind.CANCELLED.entry());
      rules().afterReplaying();
      throw cancel();
    }
  }

  /** Ends the steps that were started before the cancel, and returns the exception. */
  public Cancelled cancel() {
    isSeen = true;
    Cancelled cancelled = exception();
    for (StepWork step : steps.all()) {
      if (!step.isShielded
          && step.state != StepWork.State.RUNNING
          && !history.isSettled(step.name)) {
        steps.giveUp(step);
        step.failure =
            Optional.of(
                new StepWork.Failure(cancelled, history.positionOf(EntryKind.CANCEL.entry())));
      }
    }
    return cancelled;
  }

  private static Cancelled exception() {
    return new Cancelled("the task was cancelled, or has expired");
  }

  /** Throws from a call that starts or decides something, if the cancel is sticky. */
  public void checkMayStart() {
    if (!isShielded() && isSticking()) {
      end.countCancel();
      throw exception();
    }
    hasStartedSince = isSeen;
  }

  /**
   * Throws from a wait, if the cancel is sticky. The handler may still ask for an outcome from
   * before the cancel, such as the booking that it must release.
   */
  void checkMayAwait(Awaitable awaitable) {
    if (isSticking()
        && !known.contains(awaitable)
        && !hasEndedBeforeCancel(awaitable)
        && !rules().hasSettledWithResult(awaitable)) {
      checkMayStart();
    }
  }

  private boolean hasEndedBeforeCancel(Awaitable awaitable) {
    int cancel = history.positionOf(EntryKind.CANCEL.entry());
    return !(awaitable instanceof Awaitable.Signal)
        && Stream.of(EntryKind.STEP, EntryKind.FAILED, EntryKind.ENDED)
            .map(kind -> history.positionOf(kind.entry(awaitable.entry())))
            .anyMatch(it -> it >= 0 && it < cancel);
  }

  /** Returns whether an exception is or has the cancel that the handler has got. */
  public boolean isThrownBy(Throwable thrown) {
    return isSeen && StoredFailures.withCauses(thrown).anyMatch(Cancelled.class::isInstance);
  }

  boolean hasGot(Awaitable awaitable) {
    return known.contains(awaitable);
  }

  void got(Awaitable awaitable) {
    known.add(awaitable);
  }
}
