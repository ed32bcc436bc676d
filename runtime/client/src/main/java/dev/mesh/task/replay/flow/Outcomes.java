package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import java.util.List;
import java.util.Optional;

/** Says which outcomes a handler may see now, and in which order. Used by one thread at a time. */
public final class Outcomes {
  private final RunHistory history;
  private final Cancellation cancels;
  private boolean isEnding;

  public Outcomes(RunHistory history, Cancellation cancels) {
    this.history = history;
    this.cancels = cancels;
  }

  /** Lets the run see the entries behind {@code unwind:}. */
  public void beginEnding() {
    isEnding = true;
  }

  /** Returns whether an earlier run has begun the ending, to which this run has yet to come. */
  public boolean isEndingAhead() {
    return !isEnding && history.has(EntryKind.UNWIND);
  }

  /** Returns the position of an outcome in the history; empty if there is none yet. */
  Optional<Integer> positionOf(Awaitable awaitable) {
    return find(awaitable)
        .filter(it -> !isEndingAhead() || it < history.positionOf(EntryKind.UNWIND.entry()));
  }

  boolean hasAny(List<Awaitable> awaited) {
    for (Awaitable it : awaited) {
      if (positionOf(it).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private Optional<Integer> find(Awaitable awaitable) {
    String name = awaitable.entry();
    Optional<RunHistory.Entry> stored = history.find(EntryKind.FAILED.entry(name));
    if (stored.isPresent()) {
      return stored.map(RunHistory.Entry::position);
    }
    Optional<Integer> result = history.find(name).map(RunHistory.Entry::position);
    return cancels.isDue()
        ? cancels.rules().positionDespiteCancel(awaitable, result, positionOfFailure(awaitable))
        : result.or(() -> positionOfFailure(awaitable));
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
        .or(() ->
            history.find(EntryKind.ENDED.entry(task.entry())).filter(it -> !it.value().isEmpty()));
  }
}
