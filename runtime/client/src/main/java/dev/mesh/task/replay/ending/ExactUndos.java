package dev.mesh.task.replay.ending;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.flow.CallNames;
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
        .quietRun(() -> {
          settle(isReturn);
          parts.settling().close();
        });
    List<Undos.Registered> due = parts.undos().take(isReturn);
    due.sort(Comparator.comparingInt(it -> -positionOf(it.call())));
    due.removeIf(it -> !hasBegun(it.call()));
    for (int i = 0; i < due.size(); i++) {
      if (!isAdded(due.get(i))) {
        run(due.get(i));
      } else if (history.hasMetLastOfUndos()) {
        tryAdded(due.subList(i, due.size()));
      }
    }
    parts.gate().quietRun(() -> settle(true)); // the losers inside the undos
  }

  private void run(Undos.Registered undo) {
    parts.undos().run(undo, () -> markUndone(undo.call()));
  }

  /** Keeps a replay from taking these children for losers, as it must in a history of 0.6. */
  void spareLaterWinners() {
    List<String> winners =
        parts.started().all().stream().filter(it -> it.hasWonLater).map(it -> it.name).toList();
    parts.border().marks.addStanding(parts.undos().drop(winners));
  }

  // ---- undos that a deploy has added

  private boolean isAdded(Undos.Registered undo) {
    return !history.knowsUndoOf(undo.call().name);
  }

  /**
   * Runs the first undo. Only its calls can tell whether an earlier run has begun it, or has gone
   * on without it. In the second case, the task gets a new run that does the same.
   */
  private void tryAdded(List<Undos.Registered> rest) {
    int before = parts.started().all().size();
    try {
      run(rest.get(0));
    } catch (Error left) {
      if (!wasPassedOver(before)) {
        throw left;
      }
      parts.end().withdrawDecision();
      parts
          .gate()
          .quietRun(() -> {
            for (Undos.Registered it : rest.stream().takeWhile(this::isAdded).toList()) {
              history.store(EntryKind.STANDS.entry(it.call().name), Bytes.EMPTY);
            }
            history.flush();
          });
      throw parts.end().leave(Outcome.STEP, Bytes.EMPTY);
    }
  }

  private boolean wasPassedOver(int firstOwnCall) {
    return parts.end().decision().filter(it -> it.outcome() == Outcome.WRONG_VERSION).isPresent()
        && Behaviour.STANDING_WORK.isAt(parts.host().level())
        && history.hasUnreplayedOnlyAfterUndos()
        && parts.started().all().stream()
            .skip(firstOwnCall)
            .noneMatch(it -> !CallNames.isDrawn(it.name) && history.hasTraceOf(it.name));
  }

  // ---- what the history says of a call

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
