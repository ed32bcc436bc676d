package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.HandlerRules;
import dev.mesh.task.replay.history.Release02Histories;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunHistory.Entry;
import dev.mesh.task.replay.history.StartedCall;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.StoredFailures;
import dev.mesh.task.replay.history.UnstoredFailure;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.WrongVersion;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The law of a history: a handler sees what it has seen before, and does something new only when it
 * has come across everything that it has done before. Used by one thread at a time.
 *
 * <ul>
 *   <li>{@link Border} lies between the replay and new work.
 *   <li>{@link WaitLoop} lets {@link Waits} go on until {@link Outcomes} has an outcome.
 *   <li>{@link #get} gives the handler an outcome.
 * </ul>
 *
 * <p>A <i>call</i> is a text that names a call of the handler in the same way in every run.
 */
public final class Flow {
  private final Supplier<HandlerRules> rules;
  private final Scopes scopes;
  private final RunHistory history;
  private final StepRunner steps;
  private final RunEnd end;
  private final StoredFailures failures;
  private final Cancellation cancels;
  private final Waits waits;
  private final WaitLoop loop;
  private final Border border;
  private final Outcomes outcomes;
  private final StartedCalls started;
  private final RunHost host;
  private boolean hasWarnedOfUnkept;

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
      WaitLoop loop,
      Border border,
      Outcomes outcomes,
      StartedCalls started,
      RunHost host,
      Scopes scopes,
      Supplier<HandlerRules> rules) {
    this.rules = rules;
    this.scopes = scopes;
    this.history = history;
    this.steps = steps;
    this.end = end;
    this.failures = failures;
    this.cancels = cancels;
    this.waits = waits;
    this.loop = loop;
    this.border = border;
    this.outcomes = outcomes;
    this.started = started;
    this.host = host;
  }

  // ---- starts and signals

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
    border.cross(start);
    return true;
  }

  /** Gives a signal its number. The history gets a mark of it when the handler goes on. */
  private void take(Awaitable.Signal signal) throws InterruptedException {
    signal.take();
    history.askFor(signal.entry());
    if (border.marks.meet(signal)) {
      // A history of data format 4 has no marks, and only the first signal of each name.
      if (!signal.isFirst() && !history.isReplayed()) {
        border.checkReplayed(() -> "asks for '%s'".formatted(signal.entry()));
      }
      border.marks.add(signal);
    }
  }

  /** Notes that the handler asks for a timer without a name, see {@link RunHistory#isLateTimer}. */
  public boolean isLateTimer(String timer) {
    return history.isLateTimer(timer, border.marks.hasUnstoredTake());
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
    } else {
      started.find(awaitable).ifPresent(it -> it.isSeen = true);
    }
    Optional<Entry> stored = history.find(EntryKind.FAILED.entry(name));
    if (stored.isPresent()) {
      return Optional.of(failures.restore(name, stored.get().value()));
    } else if (history.has(name)) {
      return Optional.empty();
    } else if (history.has(EntryKind.UNKEPT.entry(name))) {
      abortOrWarn(outcomes.errorOf(awaitable).orElseThrow().value().asUtf8());
    }
    Throwable failure =
        awaitable instanceof StepWork step
            ? step.failure.orElseThrow().thrown()
            : failures.ofTask(
                name, outcomes.errorOf(awaitable).orElseThrow().value().asUtf8(), history);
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
    if (cancels.rules().wantsSticky()) {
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
        && outcomes.positionOf(step).isEmpty()) {
      steps.giveUp(step);
      throw new UnstoredFailure(step.name, history);
    }
    loop.await(awaitable);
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

  /** Returns whether an earlier run has gone on from a failure that hid this unknown outcome. */
  private boolean wasHidden(Awaitable element, List<Awaitable> earlier) {
    return rules.get().isExact()
        && (started.isUnknown(element) || history.has(EntryKind.SUPPLIED.entry(element.entry())))
        && earlier.stream().anyMatch(it -> history.has(EntryKind.FAILED.entry(it.entry())));
  }

  /** Waits for all outcomes, and returns the results or throws the first failure in the list. */
  public List<Bytes> getAll(String call, List<Awaitable> awaitables) throws Exception {
    awaitables.forEach(cancels::checkMayAwait);
    for (Awaitable awaitable : awaitables) {
      if (awaitable instanceof Awaitable.Signal signal && !rules.get().isExact()) {
        take(signal);
      } else if (awaitable instanceof StepWork step) {
        steps.want(step);
      }
    }
    loop.awaitAll(call, awaitables, i -> !wasHidden(awaitables.get(i), awaitables.subList(0, i)));
    boolean hasFailed = false;
    for (Awaitable awaitable : awaitables) {
      if (awaitable instanceof Awaitable.Signal signal && !signal.isTaken()) {
        take(signal);
      }
      // An earlier failure hides an unknown outcome from the handler, so a settling must still find
      // it.
      if (!(hasFailed && rules.get().isExact() && started.isUnknown(awaitable))) {
        hasFailed |= failureOf(awaitable).isPresent();
      }
    }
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
    OpenWait wait = loop.open(entry, OpenWait.Sort.FIRST, awaitables);
    loop.replayHeard(wait);
    history.replayCall(entry);
    if (!history.has(entry)) {
      decide(entry, awaitables.get(loop.awaitAny(wait, awaitables, List.of())), awaitables);
    }
    String stored = history.find(entry).orElseThrow().value().asUtf8();
    int first = loop.winnerAmong(awaitables, stored);
    if (first == WaitLoop.NONE) {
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
      } else if (i != first) {
        started.markLoser(awaitables.get(i));
      } else if (rules.get().isExact() && Behaviour.STANDING_WORK.isAt(host.level())) {
        started.markWinner(awaitables.get(i));
      }
    }
    cancels.got(awaitables.get(first));
    waits.got(awaitables.get(first));
    return first;
  }

  private void decide(String entry, Awaitable winner, List<Awaitable> awaitables)
      throws InterruptedException {
    border.marks.store(); // the signals that this wait has set aside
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
  public boolean version(String mark, Bytes value) throws InterruptedException {
    if (versions.containsKey(mark)) {
      return versions.get(mark);
    }
    cancels.replay(mark);
    history.replayCall(mark);
    if (!history.has(mark) && history.isReplayed() && !history.hasWaitAhead()) {
      if (rules.get().isExact()) {
        border.enter(() -> "asks for '%s'".formatted(mark));
      } else {
        border.cross(mark);
      }
      history.store(mark, value);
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
      if (scopes.isInListener() && Behaviour.LISTENER_SCOPES.isAt(host.level())) {
        border.enter(
            Border.asksFor(entry)); // the listener has acted, so no cancel keeps its answer back
      } else {
        border.cross(entry);
      }
      history.reply(entry, value);
    }
  }

  /** Stores the entry of a call on a handle, unless an earlier run has. */
  public void tell(String entry, Bytes value) throws InterruptedException {
    cancels.checkMayStart();
    cancels.replay(entry);
    history.replayCall(entry);
    if (!history.has(entry)) {
      border.cross(entry);
      history.store(entry, value);
    }
  }

  // ---- the end

  /** Returns when nothing else is left to do. */
  public void complete() throws Exception {
    awaitStarted();
    border.checkReplayed(() -> "has ended");
    border.storeSeen();
    history.addKeyState(); // the entries above may be the first that need mesh.exact
  }

  /**
   * Gets the started calls from an index on that are no losers, and that the handler has not got.
   */
  public void getStarted(int from, Predicate<StartedCall> counts) throws Exception {
    for (StartedCall call : started.all().subList(from, started.all().size())) {
      if (started.isToGet(call) && counts.test(call)) {
        get(call.outcome());
      }
    }
  }

  /** Waits for such calls inside {@code uncancellable}, and gets none of them. */
  public void awaitShielded() throws InterruptedException {
    for (StartedCall call : started.all()) {
      if (call.isWanted && !call.isSeen && call.isShielded) {
        loop.await(call.outcome());
      }
    }
  }

  /** Waits for the steps that the handler has started and never asked for. */
  public void awaitStarted() throws Exception {
    if (cancels.isSticking()) {
      scopes.current().shielded(this::getWantedSteps); // they belong to the compensation
    } else {
      getWantedSteps();
    }
  }

  private void getWantedSteps() throws Exception {
    for (StepWork step : steps.all()) {
      if (step.isWanted && !step.isSeen) {
        get(step);
      }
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
