package dev.mesh.release05;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.Border;
import dev.mesh.task.replay.flow.CancelRules;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunMode;
import dev.mesh.task.replay.history.StepWork;
import java.util.List;
import java.util.Optional;

/**
 * The cancel of a run that is not exact. The mesh has ended the task, and a clean-up replays it up
 * to its first new call. The history keeps whether the cancel is sticky.
 */
public final class CleanupCancels implements CancelRules {
  private static final String STICKY = EntryKind.CANCELLED.entry("sticky");

  private final RunHistory history;
  private final Border border;
  private boolean wantsSticky;

  public CleanupCancels(RunHistory history, Border border, RunMode mode) {
    this.history = history;
    this.border = border;
    this.wantsSticky = mode != RunMode.UNTYPED;
  }

  @Override
  public boolean beforeCancel(String call, List<Awaitable> awaited, List<Awaitable> ofCall)
      throws InterruptedException {
    border.enter(Border.asksFor(call));
    return false;
  }

  @Override
  public void afterStoring() throws InterruptedException {
    if (wantsSticky) {
      history.store(STICKY, Bytes.EMPTY);
    }
  }

  @Override
  public void afterReplaying() {
    history.replayCall(STICKY);
  }

  @Override
  public Optional<Integer> positionDespiteCancel(
      Awaitable awaited, Optional<Integer> result, Optional<Integer> failure) {
    return result.filter(
        it -> awaited instanceof StepWork || it < history.positionOf(EntryKind.CANCEL.entry()));
  }

  @Override
  public boolean hasSettledWithResult(Awaitable call) {
    return false;
  }

  @Override
  public boolean isSticky() {
    return history.has(STICKY);
  }

  @Override
  public boolean wantsSticky() {
    return wantsSticky;
  }

  @Override
  public void makeSticky() {
    wantsSticky = true;
  }
}
