package dev.mesh.task.replay.ending;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.flow.Scope;
import dev.mesh.task.replay.flow.Stuck;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.Cancelled;
import java.util.List;
import java.util.Optional;

/**
 * The way from the end of an exact handler to the end of its task: stop, settle, undo, end.
 *
 * <p>The reason is a return, a cancel, or a failure that no retry follows. The entry {@code
 * unwind:} keeps the reason before anything is undone, and from then on decides in place of the
 * handler. {@link ExactUndos} settles and undoes, and {@link RunReport} makes the report.
 */
public final class ExactEndings implements Endings {
  private final EndingParts parts;
  private final ExactUndos undos;

  public ExactEndings(EndingParts parts) {
    this.parts = parts;
    this.undos = new ExactUndos(parts);
  }

  private Optional<Reason> storedReason() {
    return parts.history().find(EntryKind.UNWIND).map(it -> new Reason(it.value().asUtf8()));
  }

  @Override
  public void unwind() {
    parts
        .gate()
        .quietRun(() -> parts.flow().tell(parts.names().next(EntryKind.UNWIND_CALL), Bytes.EMPTY));
    undos.run(false);
  }

  // ---- a handler that has returned

  @Override
  public void beforeResult() throws Exception {
    if (parts.cancels().isSeen()) {
      throw new Cancelled("the handler has returned after its cancel");
    }
    parts.gate().run(() -> parts.flow().getStarted(0, any -> true));
    endWithReturn();
  }

  /** Throws a cancel even inside {@code uncancellable}. */
  @Override
  public void beforeContinuation() throws Exception {
    Scope main = parts.mainFlow();
    main.muted(() -> {
      parts.gate().run(() -> main.unshielded(this::reachContinuation));
      endWithReturn();
    });
  }

  private void reachContinuation() throws Exception {
    parts.cancels().checkMayStart();
    parts.flow().getStarted(0, any -> true);
    parts.cancels().replay(CONTINUE);
    if (!parts.outcomes().isEndingAhead()) {
      parts.border().cross(CONTINUE);
    }
  }

  private void endWithReturn() throws Exception {
    if (!storedReason().orElse(Reason.RETURN).equals(Reason.RETURN)) {
      throw parts.end().fail(new PermanentFailure("the ending of the task has begun"));
    } else if (parts.history().hasExactMark()) {
      settleAndUndo(Reason.RETURN);
    }
    parts.gate().run(parts.flow()::complete);
  }

  // ---- a handler that has thrown

  @Override
  public RunOutput afterFailure(Throwable thrown) {
    return parts.report().ofUnwinding(thrown, this::end);
  }

  private RunOutput end(Throwable thrown) throws Exception {
    if (storedReason().isPresent()) {
      return resume(storedReason().get(), thrown);
    } else if (parts.cancels().isThrownBy(thrown)) {
      parts.gate().run(() -> parts.flow().getStarted(0, it -> it.isShielded));
      settleAndUndo(Reason.CANCEL);
      return cancelled();
    } else if (isRetried(thrown)) {
      return parts.report().ofFailure(thrown);
    }
    parts.listeners().warnOfSkippedCleanup();
    parts.gate().run(parts.flow()::awaitShielded);
    if (!parts.history().hasExactMark()) {
      return parts.report().ofFailure(thrown);
    } else if (parts.report().isUnknown(thrown)) {
      return parts.report().ofStuck(new Stuck(thrown));
    }
    String error = parts.report().errorOf(thrown);
    parts.report().keepStack(thrown);
    parts.report().tally(thrown, error);
    parts.report().beginEnding(thrown);
    settleAndUndo(Reason.ofFailure(error));
    return storedReason().isPresent()
        ? parts.report().ofUnwound(thrown, error)
        : parts.report().ofSettled(thrown);
  }

  /**
   * The result of a step that still works can keep a stored failure from being removed, so this
   * waits for such steps.
   */
  private boolean isRetried(Throwable thrown) throws Exception {
    if (parts.failures().comesAgain(thrown) && !parts.report().endsTask(thrown)) {
      parts.gate().run(parts.steps()::drain);
    }
    return !parts.report().endsTask(thrown);
  }

  /** Goes on with the ending of an earlier run. */
  private RunOutput resume(Reason reason, Throwable thrown) throws Exception {
    if (reason.equals(Reason.RETURN)) {
      throw parts
          .end()
          .wrongVersion(
              "the handler has returned in an earlier run, but does not return now; let older tasks take their old way, and retry this task");
    } else if (reason.isFailure()) {
      parts.report().beginEnding(thrown);
    }
    settleAndUndo(reason);
    if (reason.equals(Reason.CANCEL)) {
      return cancelled();
    }
    String error = reason.error();
    boolean isSame =
        parts.report().errorOf(thrown).equals(error) || parts.failures().comesAgain(thrown);
    return parts.report().ofUnwound(isSame ? thrown : new PermanentFailure(error), error);
  }

  private RunOutput cancelled() throws Exception {
    parts.gate().run(parts.flow()::complete);
    return parts.report().ofCancel();
  }

  // ---- all reasons

  private void settleAndUndo(Reason reason) {
    boolean isReturn = reason.equals(Reason.RETURN);
    parts.mainFlow().shield();
    parts.gate().quietRun(() -> begin(reason));
    if (storedReason().isPresent()) {
      parts.guarded(() -> undos.run(isReturn));
    } else {
      parts.gate().quietRun(() -> undos.settle(isReturn));
    }
    parts.border().checkReplayed(() -> "has ended");
  }

  /** Meets {@code unwind:}, or stores it if there is something to undo or to cancel. */
  private void begin(Reason reason) throws InterruptedException {
    String entry = EntryKind.UNWIND.entry();
    parts.outcomes().beginEnding();
    if (parts.history().has(entry)) {
      parts.history().passOverRolledBackCalls();
      if (parts.history().hasUnreplayedBefore(parts.history().positionOf(entry))) {
        throw parts.end().wrongVersion(parts.border().leftOut("has ended"));
      }
      parts.history().replayCall(entry);
    } else if (undos.hasAny(reason.equals(Reason.RETURN))
        || parts.started().hasOpenAttachedChild()) {
      if (reason.equals(Reason.RETURN)) {
        undos.spareLaterWinners();
      }
      parts.border().enter(() -> "has ended");
      if (reason.isFailure()) {
        parts.report().noteDecision();
      }
      parts.history().store(entry, Bytes.utf8(reason.text()));
      if (!parts.steps().working().isEmpty()) {
        parts.history().flush(); // the results of interrupted steps must not overtake the entry
      }
    } else {
      parts.border().checkReplayed(() -> "has ended");
      if (reason.isFailure()) {
        parts.report().addKeyState();
        parts.border().keepRetryable();
      } else {
        parts.border().storeSeen();
      }
    }
  }

  // ---- the report

  /** A retry would get the cancel of a step or a child again. */
  @Override
  public boolean isPermanent(Throwable failure) {
    return StoredFailures.withCauses(failure).anyMatch(Cancelled.class::isInstance);
  }

  /** A run without calls has had no border, so the state of its key leaves with its result. */
  @Override
  public List<StepRequest> lastRequestsWithoutMark(Outcome outcome, Bytes output) {
    boolean hasResult = outcome == Outcome.SUCCESS || outcome == Outcome.CONTINUED;
    return hasResult ? parts.keyState().change().stream().toList() : List.of();
  }
}
