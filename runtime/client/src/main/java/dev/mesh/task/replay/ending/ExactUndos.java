package dev.mesh.task.replay.ending;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.flow.Undos;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Settles an exact run, and then undoes each call that has begun. The call that began last comes
 * first.
 */
final class ExactUndos {
  private final EndingParts parts;
  private final RunHistory history;

  ExactUndos(EndingParts parts) {
    this.parts = parts;
    this.history = parts.history();
  }

  /** Returns whether an ending has an undo to run, or may have one when it has settled. */
  boolean hasAny(boolean isReturn) {
    return parts.undos().hasAny(isReturn, it -> hasBegun(it) || mayStillBegin(it));
  }

  /** Settles, unless the history shows that an earlier run has gone on from this settling. */
  void settle(boolean isReturn) throws InterruptedException {
    if (history.isReplayed()) {
      parts
          .settling()
          .settle(it -> !isReturn || it.hasUndo, () -> parts.border().enter(() -> "has ended"));
      parts.settling().checkKnown(List.of());
    }
  }

  /**
   * Settles, and runs the undos. Call this in a shielded scope.
   *
   * @param isReturn spares the calls whose result the handler has got
   */
  void run(boolean isReturn) {
    parts
        .gate()
        .quietRun(
            () -> {
              settle(isReturn);
              parts.settling().close();
            });
    List<Undos.Registered> due = parts.undos().take(isReturn);
    due.sort(Comparator.comparingInt(it -> -positionOf(it.call())));
    for (Undos.Registered undo : due) {
      if (hasBegun(undo.call())) {
        parts.undos().run(undo, () -> markUndone(undo.call()));
      }
    }
    parts.gate().quietRun(() -> settle(true)); // the losers inside the undos
  }

  private boolean hasBegun(StartedCall call) {
    return call instanceof StepWork ? positionOf(call) >= 0 : parts.started().hasCompleted(call);
  }

  private boolean mayStillBegin(StartedCall call) {
    return call instanceof StepWork step
        ? step.isShielded && step.state != StepWork.State.IDLE
        : parts.started().isOpenChild(call);
  }

  private int positionOf(StartedCall call) {
    // A stopped step fails even if it has never begun.
    boolean isStopped = history.has(EntryKind.STOP.entry(call.name));
    return Stream.of(EntryKind.ANNOUNCED, EntryKind.FAILED, EntryKind.STEP)
        .filter(kind -> !(isStopped && kind == EntryKind.FAILED))
        .mapToInt(kind -> history.positionOf(kind.entry(call.name)))
        .filter(it -> it >= 0)
        .findFirst()
        .orElse(-1);
  }

  private void markUndone(StartedCall call) throws InterruptedException {
    String entry = EntryKind.UNDONE.entry(call.name);
    history.replay(entry);
    if (!history.has(entry)) {
      parts.border().cross(entry);
      history.store(entry, Bytes.EMPTY);
    }
  }
}
