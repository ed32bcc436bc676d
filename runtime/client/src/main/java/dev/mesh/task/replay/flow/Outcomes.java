package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import java.util.Optional;
import java.util.function.Predicate;

/** Says which outcomes a handler may see now, and in which order. Used by one thread at a time. */
public final class Outcomes {
  private final RunHistory history;
  private final Cancellation cancels;
  private final StartedCalls started;
  private boolean isEnding;

  public Outcomes(RunHistory history, Cancellation cancels, StartedCalls started) {
    this.history = history;
    this.cancels = cancels;
    this.started = started;
  }

  /** Lets the run see the entries behind {@code unwind:}. */
  public void beginEnding() {
    isEnding = true;
  }

  /** Returns whether an earlier run has begun the ending, to which this run has yet to come. */
  boolean isEndingAhead() {
    return !isEnding && history.has(EntryKind.UNWIND);
  }

  /** Returns the position of an outcome in the history; empty if there is none yet. */
  Optional<Integer> positionOf(Awaitable awaitable) {
    return find(awaitable)
        .filter(it -> !isEndingAhead() || it < history.positionOf(EntryKind.UNWIND.entry()));
  }

  private Optional<Integer> find(Awaitable awaitable) {
    String name = awaitable.entry();
    Optional<RunHistory.Entry> stored = history.find(EntryKind.FAILED.entry(name));
    if (stored.isPresent()) {
      return stored.map(RunHistory.Entry::position);
    }
    Optional<Integer> result = history.find(name).map(RunHistory.Entry::position);
    if (!cancels.isDue() || (cancels.isExact() && started.isUnknown(awaitable))) {
      return result.or(() -> positionOfFailure(awaitable));
    } else if (awaitable instanceof StepWork) {
      return result;
    }
    // The cancel came before any later event, and has caused the later ends of children.
    Predicate<Integer> isEarlier = it -> it < history.positionOf(EntryKind.CANCEL.entry());
    if (!cancels.isExact()) {
      return result.filter(isEarlier);
    }
    return result
        .filter(it -> EntryKind.of(name).isChild() || isEarlier.test(it))
        .or(() -> positionOfFailure(awaitable).filter(isEarlier));
  }

  private Optional<Integer> positionOfFailure(Awaitable awaitable) {
    return awaitable instanceof StepWork step
        ? step.failure.map(StepWork.Failure::position)
        : errorOf(awaitable).map(RunHistory.Entry::position);
  }

  /** Returns the entry that says why another task has no result. */
  Optional<RunHistory.Entry> errorOf(Awaitable task) {
    return history
        .suppliedFailure(task.entry())
        .or(
            () ->
                history
                    .find(EntryKind.ENDED.entry(task.entry()))
                    .filter(it -> !it.value().isEmpty()));
  }
}
