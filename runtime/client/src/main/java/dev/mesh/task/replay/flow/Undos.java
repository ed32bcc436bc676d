package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.Announcement;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.Started;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The undos of a run, and the way to them: settle, and then run them one by one. An undo is handler
 * code, so it runs outside the gate, and later runs replay it.
 */
public final class Undos {
  private record Registered(StartedCall call, CallId id, CallGate.Action code) {}

  private final RunHistory history;
  private final CallGate gate;
  private final Flow flow;
  private final Border border;
  private final Settling settling;
  private final StartedCalls started;
  private final Cancellation cancels;
  private final CallNames names;
  private final Listeners listeners;
  private final RunEnd end;
  private final Supplier<HandlerRules> rules;

  /** The undos that have not run, in the order of their calls. */
  private final List<Registered> open = new ArrayList<>();

  private boolean isUndoing;

  public Undos(
      RunHistory history,
      CallGate gate,
      Flow flow,
      Border border,
      Settling settling,
      StartedCalls started,
      Cancellation cancels,
      CallNames names,
      Listeners listeners,
      RunEnd end,
      Supplier<HandlerRules> rules) {
    this.history = history;
    this.gate = gate;
    this.flow = flow;
    this.border = border;
    this.settling = settling;
    this.started = started;
    this.cancels = cancels;
    this.names = names;
    this.listeners = listeners;
    this.end = end;
    this.rules = rules;
  }

  /** Refuses an undo or {@code unwind} in another kind, and inside an undo. */
  public void checkAllowed(String what) {
    if (!rules.get().hasUndos()) {
      throw end.refuseAndLeave(
          "the handler %s, which only an exact kind can; declare its kind with exact()"
              .formatted(what));
    }
    checkOutsideUndo(what);
  }

  public void checkOutsideUndo(String what) {
    if (isUndoing) {
      throw end.refuseAndLeave(
          "the handler %s inside an undo; let an undo only take back its own call".formatted(what));
    }
  }

  /** Notes a step or an owned child that the handler has started, with its undo. */
  public void register(StartedCall call, CallId id, Optional<CallGate.Action> undo) {
    if (!rules.get().hasUndos()) {
      return;
    }
    if (undo.isEmpty()) {
      checkNoneIsAnnounced(call.name);
    }
    started.add(call);
    undo.ifPresent(it -> open.add(new Registered(call, id, it)));
  }

  public void checkNoneIsAnnounced(String call) {
    if (history.announcementOf(call).filter(Announcement::hasUndo).isPresent()) {
      throw end.wrongVersion(
          "an earlier run has started '%s' with an undo, which this code lacks; keep the undo for older tasks, and retry this task"
              .formatted(call));
    }
  }

  /** Returns whether an ending has an undo to run, or may have one when it has settled. */
  public boolean hasAny(boolean isReturn) {
    return candidates(isReturn)
        .map(Registered::call)
        .anyMatch(it -> hasBegun(it) || (cancels.isExact() && mayStillBegin(it)));
  }

  private boolean mayStillBegin(StartedCall call) {
    return call instanceof StepWork step
        ? step.isShielded && step.state != StepWork.State.IDLE
        : started.isOpenChild(call);
  }

  private Stream<Registered> candidates(boolean isReturn) {
    return open.stream().filter(it -> !isReturn || !hasGivenResult(it.call()));
  }

  private boolean hasGivenResult(StartedCall call) {
    return call.isSeen && history.has(call.name) && !history.has(EntryKind.FAILED.entry(call.name));
  }

  private boolean hasBegun(StartedCall call) {
    return call instanceof StepWork
        ? !cancels.isExact() || positionOf(call) >= 0
        : history.has(call.name) || history.has(EntryKind.UNKEPT.entry(call.name));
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

  /** Does the handler's call {@code unwind}. */
  public void unwind() {
    checkAllowed("calls unwind()");
    listeners.checkOutside("calls unwind()");
    listeners.mute(1);
    cancels.shield(1);
    try {
      if (cancels.isExact()) {
        gate.quietRun(() -> flow.tell(names.next(EntryKind.UNWIND_CALL), Bytes.EMPTY));
      }
      run(false);
    } finally {
      cancels.shield(-1);
      listeners.mute(-1);
    }
  }

  /** Settles, unless the history shows that an earlier run has gone on from this settling. */
  public void settle(boolean isReturn) throws InterruptedException {
    if (!cancels.isExact()) {
      settling.stopSteps();
    } else if (history.isReplayed()) {
      settling.settle(it -> !isReturn || it.hasUndo, () -> border.enter(() -> "has ended"));
      settling.checkKnown(List.of());
    }
  }

  /**
   * Settles, and runs the undos. Call this inside {@code uncancellable}.
   *
   * @param isReturn spares the calls whose result the handler has got
   */
  public void run(boolean isReturn) {
    gate.quietRun(
        () -> {
          settle(isReturn);
          settling.close();
        });
    List<Registered> due = new ArrayList<>(candidates(isReturn).toList());
    open.clear();
    if (cancels.isExact()) {
      due.sort(Comparator.comparingInt(it -> positionOf(it.call())));
    }
    Collections.reverse(due);
    for (Registered undo : due) {
      if (hasBegun(undo.call()) && !hasMissedTurn(undo.call())) {
        runOne(undo);
      }
    }
    gate.quietRun(() -> settle(true)); // the losers inside the undos
  }

  /**
   * An older task does not await its children, so one may have completed after an earlier run has
   * passed its undo.
   */
  private boolean hasMissedTurn(StartedCall call) {
    return !cancels.isExact()
        && call instanceof StartedCall.Child
        && history.hasUnreplayedBefore(history.positionOf(call.name));
  }

  private void runOne(Registered undo) {
    int before = started.all().size();
    isUndoing = true;
    names.inherited = undo.id();
    try {
      undo.code().run();
      gate.run(
          () -> {
            flow.getStarted(before, any -> true);
            markUndone(undo.call());
          });
    } catch (Throwable failure) {
      end.checkGoesOn();
      throw end.fail(new Stuck(StoredFailures.unwrap(failure), adviceFor(undo.call(), before)));
    } finally {
      isUndoing = false;
      names.inherited = CallId.NONE;
    }
  }

  /**
   * Names a failed undo, and the last of its children that has no result. A retry of the parent
   * alone would not run that child.
   */
  private String adviceFor(StartedCall undone, int firstOwnCall) {
    String remedy =
        started.all().stream()
            .skip(firstOwnCall)
            .filter(
                it -> it instanceof StartedCall.Child && it.isSeen && !history.isSettled(it.name))
            .reduce((earlier, later) -> later)
            .flatMap(it -> history.find(EntryKind.START.entry(it.name)))
            .map(
                it ->
                    "its child %s and then this task".formatted(Started.Child.of(it.value()).id()))
            .orElse("this task");
    return " (in the undo of %s; fix the cause, and retry %s)".formatted(undone.name, remedy);
  }

  private void markUndone(StartedCall call) throws InterruptedException {
    String entry = EntryKind.UNDONE.entry(call.name);
    history.replay(entry);
    if (cancels.isExact() && !history.has(entry)) {
      border.cross(entry);
      history.store(entry, Bytes.EMPTY);
    }
  }
}
