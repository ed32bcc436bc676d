package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.Release02Histories;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunHistory.Entry;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnstoredFailure;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunTexts;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.WrongVersion;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The law of a history: a handler sees what it has seen before, and does something new only when it
 * has come across everything that it has done before. Used by one thread at a time.
 *
 * <ul>
 *   <li>{@link #beginNew} is the border between the replay and new work. It finds changed code,
 *       stores the failures that the handler has caught, and delivers a cancel.
 *   <li>{@link #awaitAny} lets {@link Waits} go on until an outcome is there.
 *   <li>{@link #get} gives the handler an outcome.
 * </ul>
 *
 * <p>A <i>call</i> is a text that names a call of the handler in the same way in every run.
 */
public final class Flow {
  private static final String CONTINUE = "continueAsNew:";

  /** The value of the mark of a signal that the handler could not read, and has gone on from. */
  private static final Bytes SKIPPED = Bytes.utf8("skipped");

  private final RunHistory history;
  private final StepRunner steps;
  private final RunEnd end;
  private final StoredFailures failures;
  private final Cancellation cancels;
  private final Waits waits;
  private final RunHost host;
  private boolean hasWarnedOfUnkept;

  /** The marks of the signals that the handler has got and not yet acted on. */
  private final Map<String, Bytes> takenSignals = new LinkedHashMap<>();

  /** The answer to each version that the handler has asked for, by its mark. */
  private final Map<String, Boolean> versions = new HashMap<>();

  /** The latest wait for signals that has timed out. */
  private Optional<WaitNote> lapsed = Optional.empty();

  public Flow(
      RunHistory history,
      StepRunner steps,
      RunEnd end,
      StoredFailures failures,
      Cancellation cancels,
      Waits waits,
      RunHost host) {
    this.history = history;
    this.steps = steps;
    this.end = end;
    this.failures = failures;
    this.cancels = cancels;
    this.waits = waits;
    this.host = host;
  }

  // ---- the border

  /** Prepares a call that adds to the history or waits. */
  void beginNew(String call) throws InterruptedException {
    checkReplayed(() -> "asks for '%s'".formatted(RunTexts.plain(call)));
    history.begin();
    history.forgetWait();
    waits.noteCode();
    cancels.deliver(call);
  }

  /** Stops the run unless it has met the whole history. Then stores what it has seen. */
  private void checkReplayed(Supplier<String> what) throws InterruptedException {
    if (!history.isReplayed()) {
      throw end.wrongVersion(leftOut(what.get()));
    }
    history.addTags();
    failures.storeSeen(history);
    steps.unseen.store();
    for (Map.Entry<String, Bytes> mark : takenSignals.entrySet()) {
      history.store(mark.getKey(), mark.getValue());
    }
    takenSignals.clear();
  }

  /** Says that the handler does something although it has not met the whole history. */
  public String leftOut(String what) {
    String difference =
        history
            .firstUnreplayed()
            .map(it -> "has left out '%s' of an earlier run".formatted(RunTexts.plain(it)))
            .orElseGet(
                () ->
                    "takes the signal '%s' at another point than an earlier run did"
                        .formatted(history.movedSignal()));
    return "the handler %s, but %s; let older tasks take their old way (steps.version tells them apart), and retry this task"
        .formatted(what, difference);
  }

  /** Returns whether no earlier run has started a timer or a child, so that this run must. */
  public boolean isNew(String entry) throws InterruptedException {
    String start = EntryKind.START.entry(entry);
    cancels.checkMayStart();
    cancels.replay(start);
    history.replay(entry);
    history.replayCall(start);
    if (history.has(start) || history.has(entry)) {
      return false;
    } else if (EntryKind.RUN.matches(entry) && Release02Histories.mayLackFailure(history)) {
      throw new UnstoredFailure(entry, history);
    }
    beginNew(start);
    return true;
  }

  /** Gives a signal its number. The history gets a mark of it when the handler goes on. */
  private void take(Awaitable.Signal signal) throws InterruptedException {
    signal.take();
    String mark = EntryKind.TAKEN.entry(signal.entry());
    history.replayMark(signal.name(), mark);
    if (!history.has(mark) && !takenSignals.containsKey(mark)) {
      // A history of data format 4 has no marks, and only the first signal of each name.
      if (!signal.isFirst() && !history.isReplayed()) {
        checkReplayed(() -> "asks for '%s'".formatted(signal.entry()));
      }
      takenSignals.put(mark, Bytes.EMPTY);
    }
  }

  /** Notes that the handler could not read a signal, so that later code skips it too. */
  public void skip(Awaitable signal) {
    takenSignals.replace(EntryKind.TAKEN.entry(signal.entry()), SKIPPED);
  }

  /** Returns whether the handler has taken a signal that the history has no mark of. */
  public boolean hasUnmarkedSignal() {
    return !takenSignals.isEmpty();
  }

  public boolean wasSkipped(Awaitable signal) {
    return history
        .find(EntryKind.TAKEN.entry(signal.entry()))
        .filter(it -> it.value().equals(SKIPPED))
        .isPresent();
  }

  /** Notes that the handler asks for a timer without a name, see {@link RunHistory#isLateTimer}. */
  public boolean isLateTimer(String timer) {
    return history.isLateTimer(timer, hasUnmarkedSignal());
  }

  /**
   * Stops the run if a timer without a name has ended only because it has taken the place of an
   * earlier one, which the code no longer has.
   */
  public void checkPlace(String timer, boolean isLate) {
    if (isLate && history.isReplayed() && !history.hasWaitAhead()) {
      throw end.wrongVersion(
          "the handler asks for '%s' at a later point than an earlier run did; keep each sleep and time-out for older tasks (steps.version tells them apart), and retry this task"
              .formatted(timer));
    }
  }

  // ---- waiting

  /** Returns the position of an outcome in the history; empty if there is none yet. */
  private Optional<Integer> positionOf(Awaitable awaitable) {
    String name = awaitable.entry();
    Optional<Entry> stored = history.find(EntryKind.FAILED.entry(name));
    if (stored.isPresent()) {
      return stored.map(Entry::position);
    }
    Optional<Integer> result = history.find(name).map(Entry::position);
    if (awaitable instanceof StepWork step) {
      return cancels.isDue()
          ? result
          : result.or(() -> step.failure.map(StepWork.Failure::position));
    } else if (cancels.isDue()) {
      // The cancel came before any later event, and has caused the ends of the children.
      return result.filter(it -> it < history.positionOf(EntryKind.CANCEL.entry()));
    }
    return result.or(() -> errorOf(awaitable).map(Entry::position));
  }

  private Optional<Entry> errorOf(Awaitable task) {
    return history.find(EntryKind.ENDED.entry(task.entry())).filter(it -> !it.value().isEmpty());
  }

  /** Returns the index of the awaitable whose outcome came first. */
  private int awaitAny(String call, List<Awaitable> awaitables) throws InterruptedException {
    end.goOn();
    cancels.replay(call);
    history.replayWait(awaitables);
    for (int round = 0; ; round++) {
      int first = -1;
      int earliest = Integer.MAX_VALUE;
      for (int i = 0; i < awaitables.size(); i++) {
        int position = positionOf(awaitables.get(i)).orElse(Integer.MAX_VALUE);
        first = position < earliest ? i : first;
        earliest = Math.min(position, earliest);
      }
      if (first >= 0) {
        history.reach(earliest);
        return first;
      }
      beginNew(call);
      waits.advance(call, awaitables, round);
      end.checkGoesOn();
    }
  }

  // ---- outcomes

  /**
   * Returns the failure of an awaitable that has its outcome, and notes that the handler sees it.
   */
  private Optional<Throwable> failureOf(Awaitable awaitable) {
    String name = awaitable.entry();
    cancels.got(awaitable);
    waits.got(awaitable);
    if (awaitable instanceof StepWork step) {
      step.isSeen = true;
    }
    Optional<Entry> stored = history.find(EntryKind.FAILED.entry(name));
    if (stored.isPresent()) {
      return Optional.of(failures.restore(name, stored.get().value()));
    } else if (history.has(name)) {
      return Optional.empty();
    } else if (history.has(EntryKind.UNKEPT.entry(name))) {
      abortOrWarn(errorOf(awaitable).orElseThrow().value().asUtf8());
    }
    Throwable failure =
        awaitable instanceof StepWork step
            ? step.failure.orElseThrow().thrown()
            : failures.ofTask(name, errorOf(awaitable).orElseThrow().value().asUtf8(), history);
    if (!(failure instanceof Cancelled)) {
      failures.seen(name, failure, awaitable instanceof StepWork step ? step.tookMillis : 0);
    }
    return Optional.of(failure);
  }

  /**
   * Deals with a result that the mesh could not keep. The other task has succeeded, so the handler
   * must not compensate for a failure. A handler with the rules of 0.3 may count on catching one.
   */
  private void abortOrWarn(String reason) {
    if (cancels.wantsSticky()) {
      throw end.abort(reason);
    } else if (!hasWarnedOfUnkept) {
      hasWarnedOfUnkept = true;
      host.warn(
          "the handler gets a failure for a task that has completed: %s. To fail this task instead, use a typed kind or stickyCancel()"
              .formatted(reason));
    }
  }

  /** Waits for an outcome, and returns the result or throws the failure. */
  public Bytes get(Awaitable awaitable) throws Exception {
    cancels.checkMayAwait(awaitable);
    if (awaitable instanceof StepWork step
        && Release02Histories.mayLackFailure(history)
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
    if (failure instanceof WrongVersion wrong) {
      throw end.unhandled(wrong);
    } else if (failure instanceof Exception exception) {
      throw exception;
    } else if (failure instanceof Error error) {
      throw error;
    } else if (failure != null) {
      throw new UndeclaredThrowableException(failure);
    }
    host.noteRead(awaitable.entry());
    return history.find(awaitable.entry()).orElseThrow().value();
  }

  /** Waits for all outcomes, and returns the results or throws the first failure in the list. */
  public List<Bytes> getAll(String call, List<Awaitable> awaitables) throws Exception {
    awaitables.forEach(cancels::checkMayAwait);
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
  public int first(String entry, List<Awaitable> awaitables) throws InterruptedException {
    cancels.checkMayStart();
    history.replayCall(entry);
    if (!history.has(entry)) {
      cancels.replay(entry);
      history.replayWait(awaitables);
      beginNew(entry);
      decide(entry, awaitables.get(awaitAny(entry, awaitables)), awaitables);
    }
    String stored = history.find(entry).orElseThrow().value().asUtf8();
    int first = awaitables.stream().map(Awaitable::entry).toList().indexOf(stored);
    if (first < 0) {
      throw end.wrongVersion(
          "in an earlier run, '%s' came first at '%s', where the handler no longer waits for it; let older tasks take their old way (steps.version tells them apart), and retry this task"
              .formatted(stored, entry));
    }
    for (int i = 0; i < awaitables.size(); i++) {
      if (i != first && awaitables.get(i) instanceof StepWork loser) {
        if (loser.isGivenUp) {
          steps.want(loser); // as the run did that has waited here
        }
        loser.isWanted = false;
      } else if (i == first && awaitables.get(i) instanceof Awaitable.Signal signal) {
        take(signal);
      } else if (awaitables.get(i) instanceof StepWork winner) {
        steps.want(winner);
      }
    }
    cancels.got(awaitables.get(first));
    waits.got(awaitables.get(first));
    return first;
  }

  private void decide(String entry, Awaitable winner, List<Awaitable> awaitables)
      throws InterruptedException {
    history.store(entry, Bytes.utf8(winner.entry()));
    List<String> awaited =
        Stream.concat(
                Stream.of(winner), awaitables.stream().filter(Awaitable.Signal.class::isInstance))
            .map(Awaitable::entry)
            .toList();
    if (EntryKind.of(winner.entry()).isTimer() && awaited.size() > 1) {
      lapsed = Optional.of(new WaitNote(List.of(), awaited, Optional.of(entry)));
    }
  }

  /** Returns whether the task has the mark of a version, which it gets unless it is beyond it. */
  public boolean version(String mark) throws InterruptedException {
    if (versions.containsKey(mark)) {
      return versions.get(mark);
    }
    cancels.replay(mark);
    history.replayCall(mark);
    if (!history.has(mark) && history.isReplayed() && !history.hasWaitAhead()) {
      beginNew(mark);
      history.store(mark, Bytes.EMPTY);
    }
    versions.put(mark, history.has(mark));
    return history.has(mark);
  }

  /**
   * Sends a reply, unless an earlier run has. A reply has the name of its signal, and so does not
   * show the handler's place.
   */
  public void reply(String entry, Bytes value) throws InterruptedException {
    cancels.replay(entry);
    history.replay(entry);
    if (!history.has(entry)) {
      beginNew(entry);
      history.reply(entry, value);
    }
  }

  // ---- the end

  /** Returns the handler's result when nothing else is left to do. */
  public Bytes complete(Bytes result) throws Exception {
    awaitStarted();
    checkReplayed(() -> "has ended");
    return result;
  }

  /** Returns when the task may start afresh. A cancelled task may not. */
  public void prepareContinuation() throws Exception {
    cancels.replay(CONTINUE);
    awaitStarted();
    beginNew(CONTINUE);
    if (cancels.isCleanup()) {
      throw cancels.cancel();
    }
  }

  /** Waits for the steps that the handler has started and never asked for. */
  private void awaitStarted() throws Exception {
    // After a sticky cancel, these are steps of the clean-up.
    int shield = cancels.isSticking() ? 1 : 0;
    cancels.shield(shield);
    try {
      for (StepWork step : steps.all()) {
        if (step.isWanted && !step.isSeen) {
          get(step);
        }
      }
    } finally {
      cancels.shield(-shield);
    }
  }

  /**
   * Returns a note in place of the last call's entry, if that call has timed out. The ledger then
   * decides whether a signal has come after all.
   */
  public Optional<WaitNote> withdrawTimeOut() {
    return lapsed.filter(it -> history.withdrawLastCall(it.lapsed().orElseThrow()));
  }
}
