package dev.mesh.task.replay.ending;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.TryNote;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.InvalidTaskException;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.replay.calls.Calls;
import dev.mesh.task.replay.flow.Border;
import dev.mesh.task.replay.flow.CallGate;
import dev.mesh.task.replay.flow.Flow;
import dev.mesh.task.replay.flow.Scopes;
import dev.mesh.task.replay.flow.StartedCalls;
import dev.mesh.task.replay.flow.StepRunner;
import dev.mesh.task.replay.flow.Stuck;
import dev.mesh.task.replay.flow.Waits;
import dev.mesh.task.replay.history.FailureLog;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.KindPolicy;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.history.UnstoredFailure;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.RunOutput;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.replay.host.StepRequest;
import dev.mesh.task.steps.OutcomeUnknown;
import dev.mesh.task.steps.WrongVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Makes the last report of a run: its outcome, and the requests that go with it. */
public final class RunReport {

  /** How far the ending of a task has come. */
  private enum Verdict {
    /** The run has had no ending, or one with a return. */
    NONE,
    /** The task fails for good, and needs an operator. */
    STUCK,
    /** Nothing works any more, and no undo is left. */
    SETTLED,
    /** The task has failed and is undone, so none of its steps may run again. */
    UNWOUND
  }

  private final Supplier<Endings> endings;
  private final Supplier<RunInput> task;
  private final RunHost host;
  private final RunHistory history;
  private final UnsentRequests unsent;
  private final StepRunner steps;
  private final StoredFailures failures;
  private final Waits waits;
  private final Supplier<HandlerRules> rules;
  private final CallGate gate;
  private final Flow flow;
  private final Scopes scopes;
  private final Border border;
  private final RunEnd end;
  private final FailureLog log;
  private final Decisions decisions;
  public volatile Optional<Throwable> reportedFailure = Optional.empty();
  private Verdict verdict = Verdict.NONE;
  private boolean isCancelled;

  public RunReport(
      Supplier<RunInput> task,
      RunHost host,
      Calls calls,
      RunHistory history,
      UnsentRequests unsent,
      StepRunner steps,
      StoredFailures failures,
      Border border,
      Waits waits,
      StartedCalls started,
      FailureLog log,
      Supplier<HandlerRules> rules,
      Supplier<Endings> endings) {
    this.endings = endings;
    this.task = task;
    this.host = host;
    this.history = history;
    this.unsent = unsent;
    this.steps = steps;
    this.failures = failures;
    this.border = border;
    this.waits = waits;
    this.rules = rules;
    this.log = log;
    this.decisions = new Decisions(history, failures, started);
    this.gate = calls.gate();
    this.flow = calls.flow();
    this.scopes = calls.scopes();
    this.end = calls.end();
  }

  public RunOutput ofResult(Bytes result) {
    return logged(report(Outcome.SUCCESS, result, Optional.empty()), Optional.empty());
  }

  /** Returns the report of a wait after which the run may go on. */
  public RunOutput ofWait(Bytes wait) throws InterruptedException {
    Thread.interrupted(); // as at the end of a run
    end.checkGoesOn();
    return new RunOutput(Outcome.SUSPENDED, wait, lastRequests(Outcome.SUSPENDED, wait));
  }

  /** Returns the report of a handler that has thrown. */
  public RunOutput ofFailure(Throwable failure) {
    return logged(fail(failure), Optional.of(failure));
  }

  /** The way from an exception through the undos to a report. */
  public interface Unwinding {
    RunOutput after(Throwable thrown) throws Exception;
  }

  /** Returns the report of an unwinding, unless the run has ended or the task is stuck. */
  public RunOutput ofUnwinding(Throwable failure, Unwinding unwinding) {
    Thread.interrupted(); // an interrupt that the handler has left must not cut the ending short
    Throwable thrown = end.takeFailure().orElse(failure);
    if (end.isDecided() || end.isStopped()) {
      return ofFailure(thrown);
    } else if (thrown instanceof Stuck stuck) {
      return ofStuck(stuck);
    }
    scopes.main.shield();
    try {
      return unwinding.after(thrown);
    } catch (Throwable other) {
      // The failure of a started call changes the reason. Each call is got only once, so this ends.
      return end.isDecided() || failures.isOfStep(other)
          ? ofUnwinding(StoredFailures.unwrap(other), unwinding)
          : ofFailure(other);
    }
  }

  /** Returns the report of an exact task that has settled after its cancel. */
  RunOutput ofCancel() {
    verdict = Verdict.SETTLED;
    return ofThrownCancel();
  }

  /** Returns the report of a handler that has ended with its cancel. */
  public RunOutput ofThrownCancel() {
    isCancelled = true;
    return ofResult(Bytes.EMPTY);
  }

  RunOutput ofSettled(Throwable failure) {
    verdict = Verdict.SETTLED;
    return ofFailure(failure);
  }

  RunOutput ofStuck(Stuck stuck) {
    Throwable cause = stuck.getCause();
    if (stuck.isOfUndo() && isDefect(cause) && replayedCall(cause).isEmpty()) {
      return ofFailure(cause);
    }
    verdict = Verdict.STUCK;
    RunOutput report = fail(stuck.getCause());
    Bytes error =
        report.outcome().isFailure()
            ? Bytes.utf8(
                report.output().asUtf8() + stuck.advice(failures.sourcesOf(stuck.getCause())))
            : report.output();
    return logged(
        new RunOutput(report.outcome(), error, report.requests()), Optional.of(stuck.getCause()));
  }

  public RunOutput ofUnwound(Throwable failure, String error) {
    verdict = Verdict.UNWOUND;
    log.endUndos();
    return logged(
        report(Outcome.PERMANENT_FAILURE, Bytes.utf8(error), Optional.of(failure)),
        Optional.of(failure));
  }

  /** Returns whether no retry follows this failure of a typed kind. */
  public boolean endsTask(Throwable failure) {
    if (hasEndlessTries()) {
      return !isWrongVersion(failure) && !isDefect(failure);
    }
    int retries =
        task.get().facts().ownRetries().orElse(rules.get().policy().orElseThrow().kind().retries());
    boolean isLastAttempt =
        Behaviour.ENDINGS.isAt(host.level()) && task.get().facts().failures() >= retries;
    return !isWrongVersion(failure)
        && (isLastAttempt || isPermanent(failure) || holdsForGood(failure) || isLastWord(failure));
  }

  /** Returns whether the task waits for a fix, and has no named retries to use up. */
  private boolean hasEndlessTries() {
    return rules.get().waitsForFix()
        && !rules.get().fixMark().orElseThrow().isCounted()
        && task.get().facts().ownRetries().isEmpty();
  }

  /** Returns whether the task must wait for a fix after this failure. */
  private boolean isDefect(Throwable failure) {
    return hasEndlessTries()
        && !isPermanent(failure)
        && !isCalledFinal(failure)
        && !decisions.hasEndedCall(failure)
        && replayedCall(failure).filter(decisions::isGivenUp).isEmpty();
  }

  /**
   * Returns the call behind an exception, if each try would get the same failure from that call.
   */
  private Optional<String> replayedCall(Throwable failure) {
    return failures.sourcesOf(failure).stream()
        .filter(it -> !EntryKind.STEP.matches(it) || staysStored(failure))
        .findFirst();
  }

  /** Tells the ledger that the failure of a task that waits for a fix is a decision. */
  void noteDecision() throws InterruptedException {
    if (rules.get().waitsForFix() && Behaviour.WAITS_FOR_FIX.isAt(host.level())) {
      unsent.add(UnsentRequests.store(EntryKind.DECIDED.entry(), Bytes.EMPTY));
    }
  }

  /** Other code may cause no refusal, so a task that waits for a fix does not fail by one. */
  private Outcome outcomeOfRefusal() {
    return hasFixMark() ? Outcome.WRONG_VERSION : Outcome.PERMANENT_FAILURE;
  }

  /** A child of any kind can have the mark of its parent. */
  private boolean hasFixMark() {
    return rules.get().waitsForFix() || history.has(EntryKind.FIX);
  }

  /**
   * Returns whether the exception has an unknown outcome of a call that no operator has supplied.
   */
  public boolean isUnknown(Throwable thrown) {
    return failures
        .sourcesOfUnknown(thrown)
        // A child that has settled may end with this exception, too.
        .filter(
            it -> EntryKind.STEP.matches(it) || history.has(EntryKind.UNKNOWN_OUTCOME.entry(it)))
        .anyMatch(it -> !history.has(EntryKind.SUPPLIED.entry(it)));
  }

  /** Returns whether a failure is permanent, or would come again in each retry. */
  public boolean failsForGood(Throwable failure) {
    return !isWrongVersion(failure) && (isPermanent(failure) || holdsForGood(failure));
  }

  /** Keeps the stack of a failure behind the stacks of its undos. */
  void beginEnding(Throwable failure) {
    log.beginEnding(failures.originalOf(failure));
  }

  /** Keeps the stack of a failure whose ending may take further runs. */
  void keepStack(Throwable failure) {
    noteStack(Outcome.FAILURE, Optional.of(failure));
  }

  /**
   * Counts an exception against the worker, if the code of the handler or an undo has caused it. A
   * permanent one also stands for the failures that the handler has caught.
   */
  public void tally(Throwable failure, String error) {
    if (verdict != Verdict.STUCK && (isPermanent(failure) || rules.get().isPermanent(failure))) {
      steps.tally.forgetFailures();
    } else if (end.decision().isEmpty()
        && failures.sourcesOf(failure).isEmpty()
        && !(isPermanent(failure) || isCalledFinal(failure) || isWrongVersion(failure))
        && !(verdict == Verdict.STUCK && failure instanceof OutcomeUnknown)) {
      steps.tally.addFailure(error);
    }
  }

  /** Requests the state of the key, unless an earlier run has come further than this one. */
  void addKeyState() throws InterruptedException {
    if (history.isReplayed() && history.waitAhead.distantEntry().isEmpty()) {
      history.addKeyState();
    }
  }

  public String errorOf(Throwable failure) {
    return RunTexts.shortenError(
        isPermanent(failure) || isWrongVersion(failure)
            ? String.valueOf(failure.getMessage())
            : host.describe(failures.originalOf(failure)));
  }

  private boolean isPermanent(Throwable failure) {
    return failure instanceof PermanentFailure
        || (failure instanceof InvalidTaskException
            && !(hasFixMark() && decisions.isInvalidTaskOfCall(failure)))
        || endings.get().isPermanent(failure);
  }

  /** The mesh's refusal of a child counts like one of the library, except in an undo. */
  private Optional<String> refusedChild(Throwable failure) {
    return decisions
        .refusedChild(failure)
        .filter(any -> verdict == Verdict.NONE && !isPermanent(failure) && !isCalledFinal(failure));
  }

  private boolean isWrongVersion(Throwable failure) {
    return failure instanceof WrongVersion
        || refusedChild(failure).isPresent()
        || (hasFixMark()
            && decisions.isRefusal(failure)
            && !(failures.comesAgain(failure)
                && failures.sourcesOf(failure).stream().anyMatch(decisions::isGivenUp)))
        || StoredFailures.withCauses(failure)
            .anyMatch(
                it -> it instanceof UnstoredFailure || it.equals(end.unhandled().orElse(null)));
  }

  /**
   * Returns whether each retry would get the same failure of a child, or a job has no retry left.
   */
  private boolean isLastWord(Throwable failure) {
    if (rules.get().policy().filter(it -> it.kind().isJob()).isPresent()) {
      return stepsBehind(failure).anyMatch(it -> !it.hasError())
          && Behaviour.LAST_ATTEMPT.isAt(host.level());
    }
    return failures.sourcesOf(failure).stream().anyMatch(it -> EntryKind.of(it).isChild())
        && !gate.allowsOtherWay()
        && rules.get().allows(Behaviour.LAST_ATTEMPT, host);
  }

  private RunOutput logged(RunOutput report, Optional<Throwable> thrown) {
    if (isFailure(report.outcome())) {
      Optional<Throwable> own = thrown.filter(any -> end.decision().isEmpty());
      reportedFailure = own.map(failures::originalOf);
      log.log(
          own.flatMap(it -> stepsBehind(it).findFirst()).map(StepWork::entry),
          "an attempt has failed: " + report.output().asUtf8(),
          reportedFailure);
    }
    return report;
  }

  private static boolean isFailure(Outcome outcome) {
    return outcome.isFailure() || outcome == Outcome.WRONG_VERSION;
  }

  /** Returns the steps whose failure has ended the handler. */
  public Stream<StepWork> stepsBehind(Throwable failure) {
    List<String> sources = failures.sourcesOf(failure);
    return steps.all().stream().filter(it -> sources.contains(it.name));
  }

  private RunOutput fail(Throwable failure) {
    if (failures.comesAgain(failure) && !history.isReplayed()) {
      // Other code has caught this failure, and gone on.
      return report(Outcome.WRONG_VERSION, Bytes.utf8(border.leftOut("fails")), Optional.empty());
    }
    boolean isFinal = isPermanent(failure);
    boolean isWrongVersion = isWrongVersion(failure);
    String error = errorOf(failure);
    tally(failure, error);
    if (!isWrongVersion && verdict == Verdict.NONE && isDefect(failure)) {
      error += replayedCall(failure).map(decisions::adviceOn).orElse("");
      error += decisions.adviceAfterCancel(failure);
    } else {
      error += refusedChild(failure).map(decisions::adviceOn).orElse("");
    }
    endings.get().beforeFailure(failure);
    Outcome outcome = isFinal ? Outcome.PERMANENT_FAILURE : Outcome.FAILURE;
    return report(
        isWrongVersion ? Outcome.WRONG_VERSION : outcome, Bytes.utf8(error), Optional.of(failure));
  }

  /** Returns the report of an end, unless one of the handler's calls has decided another end. */
  private RunOutput report(Outcome ownOutcome, Bytes ownOutput, Optional<Throwable> thrown) {
    Optional<RunEnd.Decision> decided = end.decision();
    Outcome outcome =
        decided
            .map(RunEnd.Decision::outcome)
            .map(it -> it == Outcome.PERMANENT_FAILURE ? outcomeOfRefusal() : it)
            .orElse(ownOutcome);
    Bytes output = decided.map(RunEnd.Decision::output).orElse(ownOutput);
    Thread.interrupted(); // an interrupt that the handler has left must not cut the report short
    if (end.isStopped() || outcome == Outcome.STEP) {
      return lastReport();
    } else if (!gate.close()) {
      return new RunOutput(outcomeOfRefusal(), Bytes.utf8(CallGate.OVERLAP), List.of());
    }
    boolean isOwnFailure = outcome.isFailure() && decided.isEmpty();
    boolean isDefect = isOwnFailure && verdict == Verdict.NONE && isDefect(thrown.orElseThrow());
    try {
      if (outcome == Outcome.PERMANENT_FAILURE
          || (verdict == Verdict.STUCK && outcome.isFailure())) {
        addKeyState();
      }
      if (end.decision().isEmpty() && verdict != Verdict.UNWOUND) {
        steps.drain();
        outcome =
            outcome == Outcome.FAILURE
                    && (isFinal(thrown.orElseThrow()) || verdict == Verdict.STUCK)
                    && !isDefect
                ? Outcome.PERMANENT_FAILURE
                : outcome;
        if (outcome != Outcome.SUCCESS) {
          boolean isRetried = outcome == Outcome.FAILURE && host.takesNotes();
          steps.unseen.drop(
              steps.all(),
              it ->
                  isRetried
                      && StoredFailures.withCauses(thrown.orElseThrow()).noneMatch(it::equals));
        }
      }
      if (outcome == Outcome.PERMANENT_FAILURE
          && end.decision().isEmpty()
          && verdict == Verdict.NONE
          && mustBlockKey(thrown.orElseThrow())) {
        outcome = Outcome.FAILURE;
        unsent.add(UnsentRequests.store(EntryKind.LAST_ATTEMPT.entry(), Bytes.EMPTY));
      } else if (outcome == Outcome.FAILURE && end.decision().isEmpty() && !isDefect) {
        prepareRetry(thrown.orElseThrow());
      }
      if (isOwnFailure && (verdict != Verdict.NONE || outcome == Outcome.PERMANENT_FAILURE)) {
        noteDecision();
      }
      noteStack(outcome, thrown.filter(any -> end.decision().isEmpty()).or(end::refusal));
      if (outcome.isFailure() && rules.get().policy().isPresent()) {
        addNotesOfKind(thrown.filter(any -> end.decision().isEmpty()));
      }
      List<StepRequest> requests = lastRequests(outcome, output);
      return end.isStopped() ? lastReport() : new RunOutput(outcome, output, requests);
    } catch (InterruptedException | CancellationException over) {
      return lastReport();
    } catch (PermanentFailure refusal) {
      return new RunOutput(outcomeOfRefusal(), Bytes.utf8(refusal.getMessage()), List.of());
    }
  }

  /** A failure for good would pass the key on, although its state may lack an effect. */
  private boolean mustBlockKey(Throwable failure) {
    return history.has(EntryKind.KEY)
        && Behaviour.LAST_ATTEMPT.isAt(host.level())
        && StoredFailures.withCauses(failure).anyMatch(OutcomeUnknown.class::isInstance);
  }

  private void addNotesOfKind(Optional<Throwable> thrown) throws InterruptedException {
    if (!host.takesNotes()) {
      host.warn("peers of 0.3 know only the task's own retries, and not those of its kind");
      return;
    }
    KindPolicy policy = rules.get().policy().orElseThrow();
    for (StepRequest note : policy.notesFor(task.get(), thrown, host.level())) {
      unsent.add(note);
    }
  }

  /** A stored exception has lost its frames, so the stack from its step says more. */
  private void noteStack(Outcome outcome, Optional<Throwable> thrown) {
    if (outcome == Outcome.SUCCESS) {
      log.note(Optional.empty());
    } else if (isFailure(outcome)
        && !(log.hasStack() && thrown.filter(failures::comesAgain).isPresent())) {
      log.note(thrown.map(failures::originalOf));
    }
  }

  /** Spares the task the retries that cannot help. */
  private void prepareRetry(Throwable failure) throws InterruptedException {
    if (isLastWord(failure)) {
      unsent.add(UnsentRequests.store(EntryKind.LAST_ATTEMPT.entry(), Bytes.EMPTY));
    } else {
      endings.get().beforeRetry(failure);
    }
  }

  /** Works like {@link #holdsForGood}, and removes a stored failure that does not hold. */
  private boolean isFinal(Throwable failure) throws InterruptedException {
    return holdsForGood(failure)
        || (failures.comesAgain(failure) && !failures.undo(failure, history, finalSteps()));
  }

  private List<String> finalSteps() {
    return steps.all().stream().filter(it -> it.hasFinalFailure).map(StepWork::entry).toList();
  }

  /** Returns whether a retry would end the same way, because the failure holds for good. */
  private boolean holdsForGood(Throwable failure) {
    return isCalledFinal(failure) || staysStored(failure);
  }

  private boolean isCalledFinal(Throwable failure) {
    return rules.get().isPermanent(failure)
        || stepsBehind(failure).anyMatch(it -> it.hasFinalFailure || it.isPermanent(failure));
  }

  private boolean staysStored(Throwable failure) {
    boolean mayUndo = host.takesNotes() && !border.marks.hasUnstoredTake();
    return failures.comesAgain(failure)
        && !(mayUndo && failures.canUndo(failure, history, finalSteps()));
  }

  private List<StepRequest> lastRequests(Outcome outcome, Bytes output)
      throws InterruptedException {
    if (outcome != Outcome.SUCCESS && outcome != Outcome.CONTINUED) {
      steps.lost.leave();
    }
    boolean isEnd = outcome == Outcome.SUCCESS || outcome.isFailure();
    Optional<WaitNote> timeOut =
        isEnd && host.takesNotes() && end.decision().isEmpty()
            ? flow.withdrawTimeOut()
            : Optional.empty();
    history.addTags();
    history.addState();
    if (!history.hasExactMark()) {
      for (StepRequest request : endings.get().lastRequestsWithoutMark(outcome, output)) {
        unsent.add(request);
      }
    }
    if (timeOut.isPresent()) {
      history.note(timeOut.get());
    } else if (outcome != Outcome.SUCCESS
        && outcome.isAnsweredWithTask()
        && (waits.hasRunStep() || history.hasUndone())) {
      // A step that has failed is no longer open, so that a fix may replace it.
      history.note(history.noteWith(steps.working()));
    }
    List<StepRequest> requests =
        new ArrayList<>(unsent.takeRest(output.length(), outcome != Outcome.SUCCESS));
    if (waits.hasUnknownStep() && requests.stream().noneMatch(StepRequest::showsSteps)) {
      requests.add(0, unsent.begun());
    }
    requests.addAll(requests.indexOf(UnsentRequests.EXACT) + 1, unsent.shielded.marksFor(requests));
    if (Behaviour.TRY_REPORTS.isAt(host.level())) {
      tryNote(outcome).ifPresent(it -> requests.add(new StepRequest.Plain(it.toCommand())));
    }
    if (isEnd
        && history.hasExactMark()
        && end.decision().isEmpty()
        && (verdict == Verdict.SETTLED || verdict == Verdict.UNWOUND)) {
      requests.add(
          new StepRequest.Plain(
              outcome == Outcome.SUCCESS
                  ? StepCommand.Store.SETTLED_CANCEL
                  : StepCommand.Store.SETTLED));
    }
    return requests;
  }

  /** A failed call of the worker itself, such as an upload, counts against that worker, too. */
  private Optional<TryNote> tryNote(Outcome outcome) {
    end.decision()
        .filter(it -> it.outcome() == Outcome.FAILURE && it.thread().isEmpty())
        .ifPresent(it -> steps.tally.addFailure(it.output().asUtf8()));
    return steps.tally.noteFor(outcome, isCancelled);
  }

  /**
   * Tells the ledger that no step of a stopped run works any more, so that a clean-up may begin.
   */
  private RunOutput lastReport() {
    return unsent.isBegunStored() && !steps.hasThreads() && unsent.shielded.lateResults().isEmpty()
        ? new RunOutput(Outcome.STEP, Bytes.EMPTY, List.of(unsent.begun()))
        : ofStop(false);
  }

  /**
   * Returns the report of a run that was stopped. Any thread may call this at any time.
   *
   * @param isAbandoned whether the handler still runs on another thread
   */
  public RunOutput ofStop(boolean isAbandoned) {
    List<StepRequest> marks =
        new ArrayList<>(waits.hasUnknownStep() ? List.of(unsent.begun()) : List.of());
    if (!marks.isEmpty() && host.takesNotes() && (isAbandoned || steps.hasThreads())) {
      marks.add(new StepRequest.Plain(StepCommand.Store.WORKING)); // the clean-up must still wait
    }
    marks.addAll(unsent.shielded.lateResults());
    return new RunOutput(Outcome.STEP, Bytes.EMPTY, marks);
  }
}
