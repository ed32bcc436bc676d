package dev.mesh.task.replay;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.task.TasksException;
import dev.mesh.task.replay.RunHistory.Entry;
import dev.mesh.task.steps.Cancelled;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The law of a history: a handler sees what it has seen before, and does something new only when it
 * has come across everything that it has done before. Used by one thread at a time.
 *
 * <ul>
 *   <li>{@link #beginNew} is the border between the replay and new work. It finds changed code,
 *       stores the failures that the handler has caught, and delivers a cancel.
 *   <li>{@link #awaitAny} runs steps until an outcome is there, or ends the run for a wait.
 *   <li>{@link #get} gives the handler an outcome.
 * </ul>
 *
 * <p>A <i>call</i> is a text that names a call of the handler in the same way in every run.
 */
final class Flow {
  /** The pauses between two looks at the ledger while steps work and other events are awaited. */
  private static final long FIRST_POLL_MILLIS = 20;

  private static final long LONGEST_POLL_MILLIS = 500;

  private static final String CONTINUE = "continueAsNew:";

  private final RunInput task;
  private final RunHost host;
  private final RunHistory history;
  private final StepRunner steps;
  private final RunEnd end;
  private final StoredFailures failures;

  /** The marks of the signals that the handler has got and not yet acted on. */
  private final Set<String> takenSignals = new LinkedHashSet<>();

  private boolean hasSeenCancel;

  /** The depth of the blocks that a cancel must not skip. */
  private int shields;

  private volatile boolean hasRunStep;

  Flow(
      RunInput task,
      RunHost host,
      RunHistory history,
      StepRunner steps,
      RunEnd end,
      StoredFailures failures) {
    this.task = task;
    this.host = host;
    this.history = history;
    this.steps = steps;
    this.end = end;
    this.failures = failures;
  }

  /** Returns whether a step may have had an effect that the ledger knows nothing about. */
  boolean hasUnknownStep() {
    return hasRunStep && !history.isBegunStored();
  }

  // ---- the border

  /** Prepares a call that adds to the history or waits. */
  void beginNew(String call) throws InterruptedException {
    checkReplayed(() -> "asks for '%s'".formatted(RunTexts.plain(call)));
    if (isCancelDue()) {
      history.store(StepNames.CANCELLED, Bytes.utf8(call));
      throw cancel();
    }
  }

  /** Stops the run unless it has met the whole history. Then stores what it has seen. */
  private void checkReplayed(Supplier<String> what) throws InterruptedException {
    if (!history.isReplayed()) {
      throw end.wrongVersion(
          "the handler %s, but has left out '%s' of an earlier run; let older tasks take their old way (see version), and retry this task"
              .formatted(what.get(), RunTexts.plain(history.firstUnreplayed())));
    }
    failures.storeSeen(history);
    for (String mark : takenSignals) {
      history.store(mark, Bytes.EMPTY);
    }
    takenSignals.clear();
  }

  /** Gives a signal its number. The history gets a mark of it when the handler goes on. */
  private void take(Awaitable.Signal signal) throws InterruptedException {
    signal.take();
    String mark = StepNames.TAKEN + signal.entry();
    history.replay(mark);
    if (!history.has(mark) && !takenSignals.contains(mark)) {
      // A history of data format 4 has no marks, and only the first signal of each name.
      if (!signal.isFirst() && !history.isReplayed()) {
        checkReplayed(() -> "asks for '%s'".formatted(signal.entry()));
      }
      takenSignals.add(mark);
    }
  }

  // ---- cancels

  private boolean isCleanup() {
    return history.has(StepNames.CANCEL);
  }

  /** Returns whether a clean-up has replayed what the handler did before the cancel. */
  boolean hasReachedCancel() {
    int cancel = history.find(StepNames.CANCEL).orElseThrow().position();
    return history.isReplayed()
        || history.find(history.firstUnreplayed()).orElseThrow().position() > cancel;
  }

  boolean isShielded() {
    return shields > 0;
  }

  void shield(int change) {
    shields += change;
  }

  private boolean isCancelDue() {
    return shields == 0 && isCancelPending();
  }

  private boolean isCancelPending() {
    return !hasSeenCancel && isCleanup();
  }

  /** Throws the cancel if an earlier run has got it from this call. */
  void replayCancel(String call) {
    if (isCancelDue()
        && history
            .find(StepNames.CANCELLED)
            .filter(it -> it.value().asUtf8().equals(call))
            .isPresent()) {
      history.replay(StepNames.CANCELLED);
      throw cancel();
    }
  }

  /** Ends the steps that were started before the cancel, and returns the exception. */
  private Cancelled cancel() {
    hasSeenCancel = true;
    Cancelled cancelled = new Cancelled("the task was cancelled, or has expired");
    for (StepWork step : steps.all()) {
      if (!step.isShielded && step.state != StepWork.State.RUNNING && !steps.isSettled(step)) {
        steps.giveUp(step);
        step.failure = Optional.of(new StepWork.Failure(cancelled, history.nextPosition()));
      }
    }
    return cancelled;
  }

  // ---- waiting

  /** Returns the position of an outcome in the history; empty if there is none yet. */
  private Optional<Integer> positionOf(Awaitable awaitable) {
    String name = awaitable.entry();
    Optional<Entry> stored = history.find(StepNames.FAILED + name);
    if (stored.isPresent()) {
      return stored.map(Entry::position);
    }
    Optional<Integer> result = history.find(name).map(Entry::position);
    if (awaitable instanceof StepWork step) {
      return isCancelDue() ? result : result.or(() -> step.failure.map(StepWork.Failure::position));
    } else if (isCancelDue()) {
      // The cancel came before any later event, and has caused the ends of the children.
      return result.filter(it -> it < history.find(StepNames.CANCEL).orElseThrow().position());
    }
    return result.or(() -> errorOf(awaitable).map(Entry::position));
  }

  private Optional<Entry> errorOf(Awaitable task) {
    return history.find(StepNames.ENDED + task.entry()).filter(it -> !it.value().isEmpty());
  }

  /** Returns the index of the awaitable whose outcome came first. */
  private int awaitAny(String call, List<Awaitable> awaitables) throws InterruptedException {
    replayCancel(call);
    for (long poll = FIRST_POLL_MILLIS; ; poll = Math.min(2 * poll, LONGEST_POLL_MILLIS)) {
      int first = -1;
      int earliest = Integer.MAX_VALUE;
      for (int i = 0; i < awaitables.size(); i++) {
        int position = positionOf(awaitables.get(i)).orElse(Integer.MAX_VALUE);
        first = position < earliest ? i : first;
        earliest = Math.min(position, earliest);
      }
      if (first >= 0) {
        return first;
      }
      beginNew(call);
      advance(awaitables, poll);
      end.checkGoesOn();
    }
  }

  private void advance(List<Awaitable> awaited, long pollMillis) throws InterruptedException {
    boolean awaitsLedger = false;
    for (Awaitable awaitable : awaited) {
      if (awaitable instanceof StepWork step) {
        steps.want(step);
      } else {
        awaitsLedger = true;
      }
    }
    startSteps(awaited);
    if (!steps.isWorking()) {
      throw suspend(awaited);
    } else if (awaitsLedger || !steps.retryTimers().isEmpty()) {
      // Events that have happened during a step come before that step's end.
      steps.awaitWork(pollMillis, history::refresh);
    } else {
      steps.awaitWork(Long.MAX_VALUE, () -> {});
    }
  }

  private void startSteps(List<Awaitable> awaited) throws InterruptedException {
    List<StepWork> due =
        steps.takeDue(it -> !isCancelPending() || it.isShielded || awaited.contains(it));
    if (due.isEmpty()) {
      return;
    }
    // A cancelled task keeps too little for a late report of its first step, except in this case.
    boolean mayReportLate =
        history.isEmpty() && task.payload().length() <= TaskRecord.MAX_KEPT_PAYLOAD;
    if (!hasRunStep && !history.isBegunStored() && !mayReportLate) {
      history.store(StepNames.BEGUN, Bytes.EMPTY);
    }
    history.flush();
    hasRunStep = true;
    end.checkGoesOn();
    if (steps.hasOneStep() && awaited.equals(due)) {
      steps.runHere(due.get(0));
    } else {
      due.forEach(steps::runInParallel);
    }
  }

  private Error suspend(List<Awaitable> awaited) {
    host.obstacleToWait()
        .ifPresent(
            why -> {
              throw end.refuse(why);
            });
    Stream<String> events =
        awaited.stream().filter(it -> !(it instanceof StepWork)).map(Awaitable::entry);
    Stream<String> ownRetries =
        awaited.stream()
            .flatMap(
                it ->
                    it instanceof StepWork step
                        ? Stream.of(step.retryTimer(step.retried))
                        : Stream.of());
    List<String> entries =
        Stream.of(events, ownRetries, steps.retryTimers().stream())
            .flatMap(it -> it)
            .distinct()
            .limit(Wait.MAX_ENTRIES)
            .toList();
    return end.leave(Outcome.SUSPENDED, Wait.forAny(entries).toBytes());
  }

  // ---- outcomes

  /**
   * Returns the failure of an awaitable that has its outcome, and notes that the handler sees it.
   */
  private Optional<Throwable> failureOf(Awaitable awaitable) {
    String name = awaitable.entry();
    if (awaitable instanceof StepWork step) {
      step.isSeen = true;
    }
    Optional<Entry> stored = history.find(StepNames.FAILED + name);
    if (stored.isPresent()) {
      return Optional.of(failures.restore(name, stored.get().value()));
    } else if (history.has(name)) {
      return Optional.empty();
    }
    Throwable failure =
        awaitable instanceof StepWork step
            ? step.failure.orElseThrow().thrown()
            : new TasksException(
                TasksException.Code.NOT_COMPLETED,
                errorOf(awaitable).orElseThrow().value().asUtf8());
    if (!(failure instanceof Cancelled)) {
      failures.seen(name, failure);
    }
    return Optional.of(failure);
  }

  /** Waits for an outcome, and returns the result or throws the failure. */
  Bytes get(Awaitable awaitable) throws Exception {
    if (awaitable instanceof StepWork step
        && history.hasOldUnreplayed()
        && positionOf(step).isEmpty()) {
      steps.giveUp(step);
      throw new UnstoredFailure(step.name, history);
    }
    awaitAny(awaitable.entry(), List.of(awaitable));
    if (awaitable instanceof Awaitable.Signal signal) {
      take(signal);
    }
    return resultOf(awaitable);
  }

  /** Returns the result of an awaitable that has its outcome, or throws its failure. */
  private Bytes resultOf(Awaitable awaitable) throws Exception {
    Throwable failure = failureOf(awaitable).orElse(null);
    if (failure instanceof Exception exception) {
      throw exception;
    } else if (failure instanceof Error error) {
      throw error;
    } else if (failure != null) {
      throw new UndeclaredThrowableException(failure);
    }
    return history.find(awaitable.entry()).orElseThrow().value();
  }

  /** Waits for all outcomes, and returns the results or throws the first failure in the list. */
  List<Bytes> getAll(String call, List<Awaitable> awaitables) throws Exception {
    for (Awaitable awaitable : awaitables) {
      if (awaitable instanceof Awaitable.Signal signal) {
        take(signal);
      } else if (awaitable instanceof StepWork step) {
        steps.want(step);
      }
    }
    // The last one most likely ends last, so waiting for it first wakes the handler least often.
    for (int i = awaitables.size() - 1; i >= 0; i--) {
      awaitAny(call, List.of(awaitables.get(i)));
    }
    awaitables.forEach(this::failureOf);
    List<Bytes> results = new ArrayList<>();
    for (Awaitable awaitable : awaitables) {
      results.add(resultOf(awaitable));
    }
    return results;
  }

  /**
   * Returns the index of the awaitable that came first, which the history keeps as {@code entry}.
   */
  int first(String entry, List<Awaitable> awaitables) throws InterruptedException {
    history.replay(entry);
    if (!history.has(entry)) {
      replayCancel(entry);
      beginNew(entry);
      history.store(entry, Bytes.utf8(awaitables.get(awaitAny(entry, awaitables)).entry()));
    }
    String stored = history.find(entry).orElseThrow().value().asUtf8();
    int first = awaitables.stream().map(Awaitable::entry).toList().indexOf(stored);
    if (first < 0) {
      throw end.wrongVersion(
          "in an earlier run, '%s' came first at '%s', where the handler no longer waits for it; let older tasks take their old way (see version), and retry this task"
              .formatted(stored, entry));
    }
    for (int i = 0; i < awaitables.size(); i++) {
      if (i != first && awaitables.get(i) instanceof StepWork loser) {
        steps.giveUp(loser);
      } else if (i == first && awaitables.get(i) instanceof Awaitable.Signal signal) {
        take(signal);
      } else if (awaitables.get(i) instanceof StepWork winner) {
        steps.want(winner);
      }
    }
    return first;
  }

  /** Returns whether the task has the mark of a version, which it gets unless it is beyond it. */
  boolean version(String mark) throws InterruptedException {
    replayCancel(mark);
    history.replay(mark);
    if (!history.has(mark) && history.isReplayed()) {
      beginNew(mark);
      history.store(mark, Bytes.EMPTY);
    }
    return history.has(mark);
  }

  // ---- the end

  /** Returns the handler's result when nothing else is left to do. */
  Bytes complete(Bytes result) throws Exception {
    awaitStarted();
    checkReplayed(() -> "has ended");
    return result;
  }

  /** Returns when the task may start afresh. A cancelled task may not. */
  void prepareContinuation() throws Exception {
    replayCancel(CONTINUE);
    awaitStarted();
    beginNew(CONTINUE);
    if (isCleanup()) {
      throw cancel();
    }
  }

  /** Waits for the steps that the handler has started and never asked for. */
  private void awaitStarted() throws Exception {
    for (StepWork step : steps.all()) {
      if (step.isWanted && !step.isSeen) {
        get(step);
      }
    }
  }
}
