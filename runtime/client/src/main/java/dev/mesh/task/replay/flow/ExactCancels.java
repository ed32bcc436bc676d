package dev.mesh.task.replay.flow;

import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.steps.Cancelled;
import java.util.List;
import java.util.Optional;

/**
 * The cancel of an exact run: the run settles before its handler gets the cancel, which is always
 * sticky.
 */
public record ExactCancels(
    RunHistory history,
    Border border,
    Settling settling,
    Outcomes outcomes,
    StartedCalls started,
    RunEnd end)
    implements CancelRules {
  @Override
  public boolean beforeCancel(String call, List<Awaitable> awaited, List<Awaitable> ofCall)
      throws InterruptedException {
    checkPlaceOfCancel(call);
    border.enter(Border.asksFor(call));
    settling.settle(any -> true, () -> border.enter(Border.asksFor(call)));
    boolean hasOutcome = outcomes.hasAny(awaited);
    settling.checkKnown(hasOutcome ? ofCall : List.of());
    if (!hasOutcome) {
      border.storeSeen();
    }
    return hasOutcome;
  }

  /** Code that gets the cancel too early would not compensate for all that its task has done. */
  private void checkPlaceOfCancel(String call) {
    Optional<String> wait = history.waitAhead.distantEntry();
    if (wait.isPresent()) {
      throw end.wrongVersion(
          "the handler would get the cancel at '%s', but an earlier run has come as far as '%s'; let older tasks take their old way (steps.version tells them apart), and retry this task"
              .formatted(RunTexts.plain(call), wait.get()));
    }
  }

  @Override
  public Optional<Integer> positionDespiteCancel(
      Awaitable awaited, Optional<Integer> result, Optional<Integer> failure) {
    if (started.isUnknown(awaited)) {
      return result.or(() -> failure);
    } else if (awaited instanceof StepWork step) {
      return result.or(() -> failure.filter(any -> wasUnwoundEarlier(step)));
    }
    // The cancel came before any later event, and has caused the later failures of children.
    int cancel = history.positionOf(EntryKind.CANCEL.entry());
    return result
        .filter(it -> EntryKind.of(awaited.entry()).isChild() || it < cancel)
        .or(() -> failure.filter(it -> it < cancel));
  }

  /**
   * The failure that {@code unwind} gives a step is never stored, but earlier runs have gone on
   * from it.
   */
  private boolean wasUnwoundEarlier(StepWork step) {
    return step.failure.filter(it -> it.thrown() instanceof Cancelled).isPresent()
        && (!history.isReplayed() || history.waitAhead.distantEntry().isPresent());
  }

  /**
   * The result of a detached child does not count, because it may overtake {@code cancelled:}
   * unread.
   */
  @Override
  public boolean hasSettledWithResult(Awaitable call) {
    return started.find(call).isPresent()
        && history.has(call.entry())
        && history.positionOf(call.entry()) < history.positionOf(EntryKind.CANCELLED.entry());
  }

  @Override
  public boolean isSticky() {
    return true;
  }

  @Override
  public boolean wantsSticky() {
    return true;
  }
}
