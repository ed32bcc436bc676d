package dev.mesh.release05;

import dev.mesh.task.replay.ending.EndingParts;
import dev.mesh.task.replay.ending.RunReport;
import dev.mesh.task.replay.flow.Undos;
import dev.mesh.task.replay.flow.WaitLoop;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunOutput;

/**
 * The endings of a task that began before its kind became exact. Its undos stand in for the
 * compensations of its earlier code, so they leave no entries of their own, and no child is
 * awaited.
 */
public final class OlderTasks extends Cleanups {
  public OlderTasks(
      EndingParts parts, WaitLoop loop, RunHost host, RunWarnings warnings, HandlerRules rules) {
    super(parts, loop, host, warnings, rules);
  }

  @Override
  public void beforeResult() throws Exception {
    undoAtEnd();
    super.beforeResult();
  }

  @Override
  public void beforeContinuation() throws Exception {
    undoAtEnd();
    super.beforeContinuation();
  }

  @Override
  public RunOutput afterFailure(Throwable thrown) {
    return parts.report().ofUnwinding(thrown, this::end);
  }

  @Override
  public void unwind() {
    runUndos(false);
  }

  private RunOutput end(Throwable thrown) throws Exception {
    RunReport report = parts.report();
    if (parts.cancels().isThrownBy(thrown)) {
      undoAtEnd();
    } else if (hasUndos(false) && report.endsTask(thrown) && !report.isUnknown(thrown)) {
      parts.gate().run(parts.flow()::awaitShielded);
      parts.guarded(() -> runUndos(false));
      parts.border().checkReplayed(() -> "fails");
      String error = report.errorOf(thrown);
      report.tally(thrown, error);
      return report.ofUnwound(thrown, error);
    }
    return super.afterFailure(thrown);
  }

  private void undoAtEnd() throws Exception {
    if (hasUndos(false)) {
      parts.gate().run(parts.flow()::awaitStarted);
      boolean isReturn = !parts.cancels().isSeen();
      if (hasUndos(isReturn)) {
        parts.mainFlow().shielded(() -> parts.guarded(() -> runUndos(isReturn)));
      }
    }
  }

  private boolean hasUndos(boolean isReturn) {
    return parts.undos().hasAny(isReturn, this::mayHaveBegun);
  }

  private void runUndos(boolean isReturn) {
    parts
        .gate()
        .quietRun(() -> {
          stopSteps();
          parts.settling().close();
        });
    for (Undos.Registered undo : parts.undos().take(isReturn)) {
      if (mayHaveBegun(undo.call()) && !hasMissedTurn(undo.call())) {
        parts.undos().run(undo, () -> {});
      }
    }
    parts.gate().quietRun(this::stopSteps); // the losers inside the undos
  }

  private void stopSteps() throws InterruptedException {
    while (parts.steps().isWorking()) {
      parts.settling().haltSteps();
      parts.steps().awaitWork(Long.MAX_VALUE, () -> {});
      parts.end().checkGoesOn();
    }
  }

  private boolean mayHaveBegun(StartedCall call) {
    return call instanceof StepWork || parts.started().hasCompleted(call);
  }

  /** A child may have completed after an earlier run has passed its undo. */
  private boolean hasMissedTurn(StartedCall call) {
    return call instanceof StartedCall.Child
        && parts.history().hasUnreplayedBefore(parts.history().positionOf(call.name));
  }
}
