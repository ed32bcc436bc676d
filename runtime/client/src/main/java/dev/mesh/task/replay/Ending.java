package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.flow.Stuck;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.steps.Cancelled;
import java.util.Optional;

/**
 * The way from the end of a handler to the end of its task. For an exact kind, that is: stop,
 * settle, undo, end.
 *
 * <p>The reason is a return, a cancel, or a failure that no retry follows. The entry {@code
 * unwind:} keeps the reason before anything is undone, and from then on decides in place of the
 * handler. {@link Undos} settles and undoes, and {@link RunReport} makes the report.
 */
final class Ending {
  private static final String RETURN = "return";
  private static final String CANCEL = "cancel";
  private static final String FAILURE = "failure ";

  private final RunParts parts;

  Ending(RunParts parts) {
    this.parts = parts;
  }

  private Optional<String> storedReason() {
    return parts.history.find(EntryKind.UNWIND).map(it -> it.value().asUtf8());
  }

  // ---- a handler that has returned

  /** Returns when the result may be reported. Any exception counts as the handler's own. */
  void beforeResult() throws Exception {
    if (!parts.rules.isExact()) {
      undoOlderTask();
    } else if (parts.cancels.isSeen()) {
      throw new Cancelled("the handler has returned after its cancel");
    } else {
      parts.gate.run(() -> parts.flow.getStarted(0, any -> true));
      endWithReturn();
    }
    parts.gate.run(parts.flow::complete);
  }

  /** Returns when the task may start afresh. */
  void beforeContinuation() throws Exception {
    parts.undos.checkOutsideUndo("continues as new");
    parts.listeners.checkOutside("continues as new");
    if (parts.rules.isExact()) {
      parts.listeners.mute(1);
      try {
        parts.gate.run(parts.flow::prepareExactContinuation);
        endWithReturn();
        parts.gate.run(parts.flow::complete);
      } finally {
        parts.listeners.mute(-1);
      }
    } else {
      undoOlderTask();
      parts.gate.run(parts.flow::prepareContinuation);
    }
  }

  private void endWithReturn() {
    if (!storedReason().orElse(RETURN).equals(RETURN)) {
      throw parts.end.fail(new PermanentFailure("the ending of the task has begun"));
    } else if (parts.history.isExact()) {
      unwind(RETURN);
    }
  }

  // ---- a handler that has thrown

  RunOutput afterFailure(Throwable failure, boolean isCleanup) {
    if (!parts.rules.hasUndos()) {
      return parts.report.ofFailure(failure, isCleanup);
    }
    Thread.interrupted(); // an interrupt that the handler has left must not cut the ending short
    Throwable thrown = parts.end.takeFailure().orElse(failure);
    if (parts.end.isDecided() || parts.end.isStopped()) {
      return parts.report.ofFailure(thrown, false);
    } else if (thrown instanceof Stuck stuck) {
      return parts.report.ofStuck(stuck);
    }
    parts.cancels.shield(1);
    try {
      return parts.rules.isExact() ? end(thrown) : endOlderTask(thrown, isCleanup);
    } catch (Throwable other) {
      // The failure of a started call changes the reason. Each call is got only once, so this ends.
      return parts.end.isDecided() || parts.failures.isOfStep(other)
          ? afterFailure(StoredFailures.unwrap(other), isCleanup)
          : parts.report.ofFailure(other, false);
    }
  }

  private RunOutput end(Throwable thrown) throws Exception {
    if (storedReason().isPresent()) {
      return resume(storedReason().get(), thrown);
    } else if (parts.cancels.isThrownBy(thrown)) {
      parts.gate.run(() -> parts.flow.getStarted(0, it -> it.isShielded));
      unwind(CANCEL);
      return cancelled();
    } else if (isRetried(thrown)) {
      return parts.report.ofFailure(thrown, false);
    }
    parts.gate.run(parts.flow::awaitShielded);
    if (!parts.history.isExact()) {
      return parts.report.ofFailure(thrown, false);
    } else if (isUnknown(thrown)) {
      return parts.report.ofStuck(new Stuck(thrown));
    }
    String error = parts.report.errorOf(thrown);
    parts.report.keepStack(thrown);
    unwind(FAILURE + error);
    return storedReason().isPresent()
        ? parts.report.ofUnwound(thrown, error)
        : parts.report.ofSettled(thrown);
  }

  /**
   * The result of a step that still works can keep a stored failure from being removed, so this
   * waits for such steps.
   */
  private boolean isRetried(Throwable thrown) throws Exception {
    if (parts.failures.comesAgain(thrown) && !parts.report.endsTask(thrown)) {
      parts.gate.run(parts.steps::drain);
    }
    return !parts.report.endsTask(thrown);
  }

  /** Goes on with the ending of an earlier run. */
  private RunOutput resume(String reason, Throwable thrown) throws Exception {
    if (reason.equals(RETURN)) {
      throw parts.end.wrongVersion(
          "the handler has returned in an earlier run, but does not return now; let older tasks take their old way, and retry this task");
    }
    unwind(reason);
    if (reason.equals(CANCEL)) {
      return cancelled();
    }
    String error = reason.substring(reason.indexOf(' ') + 1);
    boolean isSame =
        parts.report.errorOf(thrown).equals(error) || parts.failures.comesAgain(thrown);
    return parts.report.ofUnwound(isSame ? thrown : new PermanentFailure(error), error);
  }

  private RunOutput cancelled() throws Exception {
    parts.gate.run(parts.flow::complete);
    return parts.report.ofCancel();
  }

  /**
   * Returns whether the exception has an unknown outcome of a call that no operator has supplied.
   */
  private boolean isUnknown(Throwable thrown) {
    return parts
        .failures
        .sourcesOfUnknown(thrown)
        // A child that has settled may end with this exception, too.
        .filter(
            it ->
                EntryKind.STEP.matches(it)
                    || parts.history.has(EntryKind.UNKNOWN_OUTCOME.entry(it)))
        .anyMatch(it -> !parts.history.has(EntryKind.SUPPLIED.entry(it)));
  }

  // ---- all reasons

  private void unwind(String reason) {
    boolean isReturn = reason.equals(RETURN);
    parts.cancels.shield(1);
    parts.gate.quietRun(() -> begin(reason));
    if (storedReason().isPresent()) {
      runUndos(isReturn);
    } else {
      parts.gate.quietRun(() -> parts.undos.settle(isReturn));
    }
    parts.border.checkReplayed(() -> "has ended");
  }

  private void runUndos(boolean isReturn) {
    parts.threads.guarded(
        "an undo",
        () -> {
          parts.undos.run(isReturn);
          return isReturn;
        });
  }

  /** Meets {@code unwind:}, or stores it if there is something to undo or to cancel. */
  private void begin(String reason) throws InterruptedException {
    String entry = EntryKind.UNWIND.entry();
    parts.outcomes.beginEnding();
    if (parts.history.has(entry)) {
      if (parts.history.hasUnreplayedBefore(parts.history.positionOf(entry))) {
        throw parts.end.wrongVersion(parts.border.leftOut("has ended"));
      }
      parts.history.replayCall(entry);
    } else if (parts.undos.hasAny(reason.equals(RETURN)) || parts.started.hasOpenAttachedChild()) {
      parts.border.enter(() -> "has ended");
      parts.history.store(entry, Bytes.utf8(reason));
      if (!parts.steps.working().isEmpty()) {
        parts.history.flush(); // the results of interrupted steps must not overtake the entry
      }
    } else {
      parts.border.checkReplayed(() -> "has ended");
      if (reason.startsWith(FAILURE)) {
        parts.report.addKeyState();
        parts.border.keepRetryable();
      } else {
        parts.border.storeSeen();
      }
    }
  }

  // ---- a task that has begun before its kind became exact

  private void undoOlderTask() throws Exception {
    if (parts.undos.hasAny(false)) {
      parts.gate.run(parts.flow::awaitStarted);
      boolean isReturn = !parts.cancels.isSeen();
      if (parts.undos.hasAny(isReturn)) {
        parts.cancels.shield(1);
        try {
          runUndos(isReturn);
        } finally {
          parts.cancels.shield(-1);
        }
      }
    }
  }

  private RunOutput endOlderTask(Throwable thrown, boolean isCleanup) throws Exception {
    if (parts.cancels.isThrownBy(thrown)) {
      undoOlderTask();
    } else if (parts.undos.hasAny(false) && parts.report.endsTask(thrown) && !isUnknown(thrown)) {
      parts.gate.run(parts.flow::awaitShielded);
      runUndos(false);
      parts.border.checkReplayed(() -> "fails");
      return parts.report.ofUnwound(thrown, parts.report.errorOf(thrown));
    }
    return parts.report.ofFailure(thrown, isCleanup);
  }
}
