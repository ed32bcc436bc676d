package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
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
 * Decides which calls of an exact run or of a clean-up throw {@link Cancelled}. The first new call
 * outside {@code uncancellable} does. If the cancel is sticky, so does each later one. The history
 * keeps both decisions. Used by one thread at a time.
 */
public final class Cancellation {
  private static final String STICKY = EntryKind.CANCELLED.entry("sticky");

  private final RunHistory history;
  private final StepRunner steps;
  private final StartedCalls started;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;

  /** The outcomes that the handler has got. */
  private final Set<Awaitable> known = new HashSet<>();

  private boolean hasAskedForSticky;
  private boolean isSeen;
  private boolean hasStartedSince;

  /** The depth of the blocks that a cancel must not skip. */
  private int shields;

  public Cancellation(
      RunHistory history,
      StepRunner steps,
      StartedCalls started,
      RunEnd end,
      Supplier<HandlerRules> rules) {
    this.started = started;
    this.rules = rules;
    this.end = end;
    this.history = history;
    this.steps = steps;
  }

  public void makeSticky() {
    hasAskedForSticky = true;
  }

  boolean wantsSticky() {
    return hasAskedForSticky || rules.get().hasStickyCancel();
  }

  public boolean isShielded() {
    return shields > 0;
  }

  public void shield(int change) {
    shields += change;
  }

  /** Runs a call as if it were outside all {@code uncancellable} blocks. */
  void unshielded(CallGate.Action call) throws Exception {
    int depth = shields;
    shields = 0;
    try {
      call.run();
    } finally {
      shields = depth;
    }
  }

  boolean hasCancel() {
    return history.has(EntryKind.CANCEL);
  }

  /** Returns whether a clean-up has replayed what the handler did before the cancel. */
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

  boolean isExact() {
    return rules.get().isExact();
  }

  boolean isDue() {
    return shields == 0 && isPending();
  }

  boolean isSticking() {
    return isSeen && (isExact() || history.has(STICKY));
  }

  /** Throws the cancel from a new call, if it is due. */
  void deliver(String call) throws InterruptedException {
    if (isDue()) {
      history.store(EntryKind.CANCELLED.entry(), Bytes.utf8(call));
      if (wantsSticky() && !isExact()) {
        history.store(STICKY, Bytes.EMPTY);
      }
      throw cancel();
    }
  }

  /** Throws the cancel if an earlier run has got it from this call. */
  void replay(String call) {
    if (isDue()
        && history
            .find(EntryKind.CANCELLED)
            .filter(it -> it.value().asUtf8().equals(call))
            .isPresent()) {
      history.replayCall(EntryKind.CANCELLED.entry());
      history.replayCall(STICKY);
      throw cancel();
    }
  }

  /** Ends the steps that were started before the cancel, and returns the exception. */
  Cancelled cancel() {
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
    if (shields == 0 && isSticking()) {
      end.countCancel();
      throw exception();
    }
    hasStartedSince = isSeen;
  }

  /**
   * Throws from a wait, if the cancel is sticky. A clean-up may still ask for an outcome from
   * before the cancel, such as the booking that it must release.
   */
  void checkMayAwait(Awaitable awaitable) {
    if (isSticking()
        && !known.contains(awaitable)
        && !hasEndedBeforeCancel(awaitable)
        && !hasSettledWithResult(awaitable)) {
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

  /**
   * The result of a detached child does not count, because it may overtake {@code cancelled:}
   * unread.
   */
  private boolean hasSettledWithResult(Awaitable awaitable) {
    return isExact()
        && started.find(awaitable).isPresent()
        && history.has(awaitable.entry())
        && history.positionOf(awaitable.entry()) < history.positionOf(EntryKind.CANCELLED.entry());
  }

  /** Returns whether an exception is or has the cancel that the handler has got. */
  public boolean isThrownBy(Throwable thrown) {
    return isSeen && StoredFailures.withCauses(thrown).anyMatch(Cancelled.class::isInstance);
  }

  boolean hasGot(Awaitable awaitable) {
    return known.contains(awaitable);
  }

  void got(Awaitable awaitable) {
    if (hasCancel() || isExact()) {
      known.add(awaitable);
    }
  }
}
