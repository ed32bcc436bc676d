package dev.mesh.task.replay.flow;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.WaitNote;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.task.replay.history.Awaitable;
import dev.mesh.task.replay.history.RunEnd;
import dev.mesh.task.replay.history.RunHistory;
import dev.mesh.task.replay.history.RunWarnings;
import dev.mesh.task.replay.history.StepWork;
import dev.mesh.task.replay.history.UnsentRequests;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import dev.mesh.task.replay.host.StepRequest;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a run does while its handler waits: it notes where the handler stands and runs the steps
 * that are due. If no step works, the run parks or ends. Used by one thread at a time.
 */
public final class Waits {
  /** The pauses between two looks at the ledger while steps work and other events are awaited. */
  private static final long FIRST_POLL_MILLIS = 20;

  private static final long LONGEST_POLL_MILLIS = 500;

  /** Keeps the run alive through a wait, and returns false if it must end. */
  public interface Keeper {
    boolean park(Bytes wait) throws InterruptedException;
  }

  private final RunInput task;
  private final RunWarnings warnings;
  private final Keeper keeper;
  private final RunHost host;
  private final RunHistory history;
  private final UnsentRequests unsent;
  private final StepRunner steps;
  private final RunEnd end;
  private final Cancellation cancels;
  private final Notices notices;
  private final ReadTypes types;
  private final Supplier<CallNaming> naming;

  /** The call of the latest note. */
  private String noted = "";

  private volatile boolean hasRunStep;

  public Waits(
      RunInput task,
      RunHost host,
      RunHistory history,
      UnsentRequests unsent,
      StepRunner steps,
      RunEnd end,
      Cancellation cancels,
      Notices notices,
      ReadTypes types,
      Supplier<CallNaming> naming,
      RunWarnings warnings,
      Keeper keeper) {
    this.warnings = warnings;
    this.keeper = keeper;
    this.naming = naming;
    this.task = task;
    this.host = host;
    this.history = history;
    this.unsent = unsent;
    this.steps = steps;
    this.end = end;
    this.cancels = cancels;
    this.notices = notices;
    this.types = types;
  }

  public boolean hasRunStep() {
    return hasRunStep;
  }

  /** Returns whether a step may have had an effect that the ledger knows nothing about. */
  public boolean hasUnknownStep() {
    return hasRunStep && !unsent.isBegunStored();
  }

  /** Notes that the handler has got an outcome, in a replay or for the first time. */
  void got(Awaitable outcome) {
    if (outcome instanceof Awaitable.Event && EntryKind.of(outcome.entry()).isChild()) {
      naming.get().countChildWait();
    }
  }

  /** Lets the present call send a new note, because it now awaits other entries. */
  void forgetNote() {
    noted = "";
  }

  /** Notes what later runs must know about this code. */
  void noteCode() {
    naming
        .get()
        .takeNote()
        .ifPresent(it -> unsent.addRider(UnsentRequests.store(EntryKind.CALLS.entry(), it)));
    if (host.takesNotes()) {
      types
          .takeNote(Behaviour.VALUE_ADDITIONS.isAt(host.level()))
          .ifPresent(it -> unsent.addRider(UnsentRequests.store(EntryKind.TYPES.entry(), it)));
    }
  }

  /**
   * Returns when something may have changed, or ends the run.
   *
   * @param listened the next signals of the listeners
   * @param round how often the call has come here before
   */
  void advance(OpenWait wait, List<Awaitable> awaited, List<Awaitable> listened, int round)
      throws InterruptedException {
    List<Awaitable> all = Stream.concat(awaited.stream(), listened.stream()).toList();
    boolean awaitsLedger = false;
    for (Awaitable awaitable : all) {
      if (awaitable instanceof StepWork step) {
        steps.want(step);
      } else {
        awaitsLedger = true;
      }
    }
    Predicate<StepWork> mayStart =
        it ->
            !cancels.isPending() || it.isShielded || (cancels.isShielded() && awaited.contains(it));
    List<StepWork> due = takeDue(mayStart, all);
    boolean goesAhead = all.equals(due) && mayGoAhead(due);
    if (!steps.isWorking()) {
      suspend(eventsOf(awaited, listened));
      return;
    } else if (!due.isEmpty() || !wait.call().equals(noted)) {
      if (!due.isEmpty() && !goesAhead && listened.isEmpty() && canKeepWindow(wait)) {
        unsent.add(new StepRequest.Plain(StepCommand.Store.AWAITS_ALL));
      }
      noted = wait.call();
      history.awaits(all);
      note(goesAhead);
    }
    start(due, mayStart, all.equals(due), goesAhead);
    if (!steps.isWorking() || cancels.isDue()) {
      return; // the answer to the note has brought the cancel
    }
    if (awaitsLedger || !steps.retryTimers().isEmpty()) {
      // Events that have happened during a step come before that step's end.
      steps.awaitWork(pollMillis(round), history::refresh);
    } else {
      steps.awaitWork(Long.MAX_VALUE, () -> {});
    }
  }

  /**
   * Works like {@link #advance} for a settling, which starts only steps inside {@code
   * uncancellable}.
   *
   * @param events the entries of the ledger that it waits for
   */
  void advanceSettling(List<Awaitable> open, List<String> events, int round)
      throws InterruptedException {
    List<Awaitable> awaited =
        open.subList(0, Math.min(open.size(), Wait.MAX_ENTRIES)); // for the note

    List<StepWork> due = takeDue(it -> it.isShielded, awaited);
    if (!steps.isWorking()) {
      suspend(events);
      return;
    } else if (!due.isEmpty()) {
      noted = "";
      history.awaits(awaited);
      note(false);
      start(due, any -> true, false, false);
    }
    if (events.isEmpty()) {
      steps.awaitQuietly(Long.MAX_VALUE, () -> {});
    } else {
      steps.awaitWork(pollMillis(round), history::refresh);
    }
  }

  private static long pollMillis(int round) {
    return Math.min(FIRST_POLL_MILLIS << Math.min(round, 10), LONGEST_POLL_MILLIS);
  }

  /**
   * Takes and announces the next steps. A stopping worker takes none, and ends the run between two
   * steps.
   */
  private List<StepWork> takeDue(Predicate<StepWork> mayStart, List<Awaitable> awaited)
      throws InterruptedException {
    if (!notices.isHandingOver()) {
      List<StepWork> due = steps.takeDue(mayStart);
      steps.announce(due);
      return due;
    } else if (steps.isWorking() || !steps.hasDue(mayStart)) {
      return List.of();
    }
    steps.lost.leave();
    history.awaits(awaited);
    history.note(history.noteWith(List.of()));
    history.flush();
    throw end.leave(Outcome.STEP, Bytes.EMPTY);
  }

  /** Returns whether signals wait outside the history, and this is an {@code all} of all steps. */
  private boolean canKeepWindow(OpenWait wait) {
    return wait.sort() == OpenWait.Sort.GET
        && wait.outcomes().size() > 1
        && history.find(EntryKind.BACKLOG).filter(it -> !it.value().isEmpty()).isPresent()
        && steps.areAllSteps(wait.outcomes());
  }

  /** Returns whether this is a lone repeatable step that needs no commit before its work. */
  private boolean mayGoAhead(List<StepWork> due) {
    return hasRunStep
        && due.size() == 1
        && due.get(0).isRepeatable
        && !due.get(0).isShielded
        && steps.hasOneStep()
        && !host.storesEachStep()
        && unsent.holdsOnlyRepeatable();
  }

  /** Requests the note. The very first step does not wait for it, nor does one that goes ahead. */
  private void note(boolean goesAhead) throws InterruptedException {
    WaitNote note = history.noteWith(steps.working());
    // A cancelled task keeps too little for a late report of its first step, except in this case.
    boolean isFirst =
        !hasRunStep
            && history.isEmpty()
            && !(history.hasExactMark() && steps.all().stream().anyMatch(it -> it.isShielded))
            && task.payload().length() <= TaskRecord.MAX_KEPT_PAYLOAD
            && LargeValue.referredBy(task.payload()).isEmpty();
    if (!isFirst && !goesAhead) {
      if (!hasRunStep && !unsent.isBegunStored() && !history.hasExactMark()) {
        history.store(EntryKind.BEGUN.entry(), Bytes.EMPTY);
      }
      history.note(note);
    } else if (host.takesNotes()) {
      unsent.addStart(UnsentRequests.store(EntryKind.NOTE.entry(), note.toBytes()));
    }
  }

  private void start(
      List<StepWork> due, Predicate<StepWork> mayStart, boolean isAwaited, boolean goesAhead)
      throws InterruptedException {
    if (due.isEmpty()) {
      return;
    }
    steps.markStarts(due);
    history.addState();
    if (!goesAhead || !unsent.holdsOnlyRepeatable()) {
      history.flush();
    }
    hasRunStep = true;
    end.checkGoesOn();
    boolean runsHere = isAwaited && steps.hasOneStep();
    for (StepWork step : due) {
      notices.readCancel(); // it may have come since the step before has begun
      if (!mayStart.test(step)) {
        steps.withdraw(step);
      } else if (!runsHere) {
        steps.runInParallel(step);
      } else if (cancels.isShielded()) {
        steps.runHere(step);
      } else {
        notices.runExposed(step);
      }
    }
  }

  private List<String> eventsOf(List<Awaitable> awaited, List<Awaitable> listened) {
    Stream<String> events =
        awaited.stream().filter(it -> !(it instanceof StepWork)).map(Awaitable::entry);
    Stream<String> ownRetries =
        awaited.stream()
            .flatMap(it ->
                it instanceof StepWork step
                    ? Stream.of(step.retryTimer(step.retried))
                    : Stream.of());
    return Stream.of(
            events,
            ownRetries,
            steps.retryTimers().stream(),
            listened.stream().map(Awaitable::entry))
        .flatMap(it -> it)
        .distinct()
        .toList();
  }

  private Wait waitFor(List<String> events) {
    if (events.size() <= Wait.MAX_ENTRIES || Behaviour.WIDE_WAITS.isAt(host.level())) {
      return Wait.forAny(events, history.readCount());
    }
    if (events.stream().skip(Wait.MAX_ENTRIES).anyMatch(EntryKind.SIGNAL::matches)) {
      warnings.add(
          "the handler waits for more than %d things at once, so its listeners may run late; finish the upgrade to release 0.7"
              .formatted(Wait.MAX_ENTRIES));
    }
    return Wait.forAny(events.subList(0, Wait.MAX_ENTRIES));
  }

  private void suspend(List<String> events) throws InterruptedException {
    host.obstacleToWait()
        .ifPresent(why -> {
          throw end.refuse(why);
        });
    Bytes wait = waitFor(events).toBytes();
    if (!keeper.park(wait)) {
      throw end.leave(Outcome.SUSPENDED, wait);
    }
    noted = "";
    hasRunStep = false;
  }
}
