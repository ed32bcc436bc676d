package dev.mesh.protocols.tasks.dispatch;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.bids.Contender;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.WorkerAccount;
import dev.mesh.protocols.tasks.bids.WorkerAccounts;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.ChildRoom;
import dev.mesh.protocols.tasks.books.DeskSettings;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.AfterCommit;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Endings;
import dev.mesh.protocols.tasks.books.TaskListener;
import dev.mesh.protocols.tasks.books.ValueChecks;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.Compensations;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryKind.Author;
import dev.mesh.protocols.tasks.history.EntryKind.Trait;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.History.Wait;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.history.Reserve;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Change.WaitForFix.Cause;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.messages.Orders.StepId;
import dev.mesh.protocols.tasks.messages.UseOfSteps;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Attempts;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides what follows from the result of a handler: new entries in its history, and then the end
 * of the task, a retry after a pause, a wait, or another worker. A result is confirmed to its
 * worker when the log has committed that decision.
 */
public final class Results {
  private static final long ROOM_PAUSE_MILLIS = 1_000;

  /**
   * How often a task is offered to all workers again while one that can run it may still come. Each
   * round takes {@link TaskRow.Unfit#MILLIS}.
   */
  private static final int MAX_ROUNDS = 6;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Endings endings;
  private final ValueReferences references;
  private final TaskListener listener;
  private final WorkerAccounts workers;
  private final TaskQueue queue;
  private final Markets markets;
  private final WorkerCaches caches;
  private final KeyBatches batches;
  private final LedgerState state;
  private final DeskSettings settings;
  private final ChildRoom room;
  private final StoppedRuns stopped;
  private final RandomSource random;
  private final LastWaits lastWaits = new LastWaits();
  private Map<PeerId, EndedRuns> runs = new LinkedHashMap<>();

  /** The latest result of each task that is not committed yet. A copy of it is dropped. */
  private final Map<String, Result> uncommitted = new HashMap<>();

  Results(Books books, Markets markets, TaskQueue queue, KeyBatches batches, RandomSource random) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.endings = books.endings();
    this.references = books.references();
    this.listener = books.listener();
    this.markets = markets;
    this.workers = markets.peers();
    this.queue = queue;
    this.caches = queue.caches();
    this.batches = batches;
    this.state = books.state();
    this.settings = books.settings();
    this.room = new ChildRoom(state, books.shares(), books.queues());
    this.stopped = new StoppedRuns(state, drafts, references);
    this.random = random;
  }

  public LastWaits lastWaits() {
    return lastWaits;
  }

  public StoppedRuns stopped() {
    return stopped;
  }

  /** Returns the number of runs by worker since the last call. */
  public Map<PeerId, EndedRuns> takeRuns() {
    Map<PeerId, EndedRuns> taken = runs;
    runs = new LinkedHashMap<>();
    return taken;
  }

  public void receive(WorkerAccount worker, Result result) {
    if (!result.equals(uncommitted.put(result.id(), result))) {
      receive(
          result,
          verdict -> {
            uncommitted.remove(result.id(), result);
            answer(worker, result, verdict);
          });
    }
  }

  /** Works like {@link #write} for a result that the run itself has sent. */
  public void receive(Result result, AfterCommit then) {
    write(
        result,
        verdict -> {
          if (verdict == Verdict.DONE || result.outcome() == Outcome.STEP) {
            then.run(verdict);
          } else {
            stopped.runEnded(result.id(), result.token(), () -> then.run(verdict));
          }
        });
  }

  private void answer(WorkerAccount worker, Result result, Verdict verdict) {
    Outcome outcome = result.outcome();
    if (outcome != Outcome.STEP) {
      worker.confirm(result.id(), result.token());
    } else if (verdict == Verdict.DONE) {
      if (state.stops().mustTellRun(result.id())) {
        worker.stopping(result.id(), result.token());
      }
      worker.stored(StepId.of(result));
    } else {
      worker.revoke(result.id(), result.token());
    }
    if (verdict == Verdict.DONE && (outcome == Outcome.SUCCESS || outcome.isFailure())) {
      EndedRuns run = outcome.isFailure() ? new EndedRuns(0, 1) : new EndedRuns(1, 0);
      runs.merge(worker.peer(), run, EndedRuns::plus);
    }
  }

  /**
   * Writes what follows from a result.
   *
   * @param then gets {@link Verdict#DONE} if all of the result counts, when that is committed
   */
  void write(Result result, AfterCommit then) {
    endings.guard(
        result.id(),
        result.token(),
        () -> decide(result.failedIfTooLarge(), then),
        any -> then.run(Verdict.STALE));
  }

  private void decide(Result report, AfterCommit then) {
    Result result = KeyBatches.withoutBatch(report).without(it -> it.kind() == EntryKind.TRY);
    TaskRow task = accepting(result).orElse(null);
    Optional<String> missing =
        task == null
            ? Optional.empty()
            : ValueChecks.missingValue(result, task.record().history(), references);
    if (task == null && !UseOfSteps.isShownBy(result)) {
      then.run(Verdict.STALE);
    } else if (task == null) {
      stopped.recordLate(result, then);
    } else if (missing.isPresent()) {
      conclude(
          task,
          new Result(
              result.id(),
              result.token(),
              result.startedAt(),
              Outcome.FAILURE,
              Bytes.utf8(missing.get())),
          any -> then.run(Verdict.STALE));
    } else if (stopsForSignals(task, result, then)
        || checksLastWait(task, report, then)
        || refusesEnding(task, result, then)) {
      return;
    } else if (result.commands().isEmpty()) {
      conclude(task, result, learning(task, report, then));
    } else {
      writeWithCommands(task, result, learning(task, report, then));
    }
    if (task != null && result.outcome() != Outcome.STEP) {
      lastWaits.release(result.id());
    }
    if (task != null && task.isHead() && result.outcome() == Outcome.SUCCESS && missing.isEmpty()) {
      batches.write(task, report).ifPresent(it -> queue.awardNext(it, task.bytes()));
    }
  }

  /** Keeps an older worker from undoing a task that waits for a fix, and returns whether it has. */
  private boolean refusesEnding(TaskRow task, Result result, AfterCommit then) {
    Optional<StepCommand.Store> ending = FixPolicy.undecidedEnding(task, result);
    if (ending.isPresent()) {
      List<StepCommand> earlier =
          result.commands().subList(0, result.commands().indexOf(ending.get()));
      writeWithCommands(
          task,
          new Result(
              result.id(), result.token(), result.startedAt(), Outcome.STEP, Bytes.EMPTY, earlier),
          verdict -> {});
      refuse(task, result, FixPolicy.errorOf(ending.get()), then);
    }
    return ending.isPresent();
  }

  private void refuse(TaskRow task, Result result, String error, AfterCommit then) {
    fail(task, result, Bytes.utf8(error), any -> then.run(Verdict.STALE));
  }

  /** Fails a task for a reason that is no decision of its handler. */
  private void fail(TaskRow task, Result result, Bytes error, AfterCommit then) {
    if (FixPolicy.covers(task, result.commands())) {
      waitForFix(task, result, error.asUtf8(), then);
    } else {
      end(task, result, Status.FAILED, error, then);
    }
  }

  private void waitForFix(TaskRow task, Result result, String error, AfterCommit then) {
    Draft draft = drafts.latestToRewrite(task, 0);
    Cause cause = result.outcome() == Outcome.WRONG_VERSION ? Cause.WRONG_VERSION : Cause.FAILURE;
    draft.entry.add(new Change.WaitForFix(result.id(), result.token(), error, cause));
    draft.then(then);
  }

  /** Stops a run that needs more of its signals, and returns whether it has done so. */
  private boolean stopsForSignals(TaskRow task, Result result, AfterCommit then) {
    History history = task.record().history();
    if (!WindowCheck.appliesTo(history) || !state.has(Behaviour.SIGNALS_IN_PLACE)) {
      return false;
    }
    WindowCheck check = new WindowCheck(history, result);
    Optional<Change.WidenWindow> widening = check.widening();
    if (widening.isPresent()) {
      writeWithCommands(task, check.finishedWork(), verdict -> {});
      stop(task, widening.get(), then);
    }
    return widening.isPresent();
  }

  /** Puts off a result that may have missed a signal, and returns whether it has done so. */
  private boolean checksLastWait(TaskRow task, Result report, AfterCommit then) {
    if (!state.has(Behaviour.HEARD_SIGNALS) || !task.record().history().isExact()) {
      return false;
    }
    lastWaits.follow(task.record().history(), report, clock.steady());
    if (!lastWaits.needsCheck(report) || task.record().isStopping()) {
      return false;
    } else if (drafts.isEmpty()) {
      return stopsForListener(task, report, then);
    }
    // The history lacks the signals that are on their way through the log.
    record(
        task,
        report,
        stopped.noEntries(),
        any -> {
          if (accepting(report).filter(it -> stopsForListener(it, report, then)).isEmpty()) {
            write(report, then);
          }
        });
    return true;
  }

  private boolean stopsForListener(TaskRow task, Result report, AfterCommit then) {
    History history = task.record().history();
    Optional<String> missed = lastWaits.takeMissed(history, report);
    if (missed.isPresent()) {
      record(task, report, LastWaits.finishedWork(history, report), verdict -> {});
      stop(task, new Change.WidenWindow(report.id(), report.token(), missed), then);
    }
    return missed.isPresent();
  }

  private void stop(TaskRow task, Change.WidenWindow change, AfterCommit then) {
    Draft draft = drafts.latestToRewrite(task, 0);
    draft.entry.add(change);
    draft.then(any -> then.run(Verdict.STALE));
  }

  /** Returns an action that first learns from a result, if that result counts. */
  private AfterCommit learning(TaskRow task, Result result, AfterCommit then) {
    Optional<Contender> worker = markets.holderOf(task.record());
    return verdict -> {
      if (verdict == Verdict.DONE && worker.isPresent()) {
        markets
            .learning()
            .reported(worker.get(), task, result, Retries.usesLastRetry(task, result));
      }
      then.run(verdict);
    };
  }

  private Optional<TaskRow> accepting(Result result) {
    Predicate<TaskRow> accepts = it -> it.record().accepts(result.token());
    return state.findBrief(result.id()).filter(accepts).flatMap(any -> state.find(result.id()));
  }

  private void writeWithCommands(TaskRow task, Result result, AfterCommit then) {
    History history = task.record().history();
    List<StepCommand> commands =
        new ArrayList<>(ExactReports.withoutOutdatedState(history, result));
    commands.removeIf(
        it -> !EntryKind.of(it.name()).has(Trait.REPLACING) && history.has(it.entry()));
    List<StepCommand> counted = new ArrayList<>(commands);
    counted.removeIf(it -> it.isNote() || it.equals(StepCommand.Store.BEGUN));
    if (result.outcome() != Outcome.SUCCESS && !fit(history, counted)) {
      String error =
          "the history is full at '%s': a task can have %s steps with %s bytes; store large results elsewhere, or continue the task as new"
              .formatted(
                  counted.get(0).name(),
                  state.bounds().historyEntries(),
                  state.bounds().historyBytes());
      refuse(task, result, error, then);
      return;
    }
    Optional<String> excess =
        ValueChecks.excess(task, commands, state.bounds())
            .or(() -> Compensations.obstacleForCopy(history, commands));
    if (excess.isPresent()) {
      refuse(task, result, excess.get(), then);
      return;
    }
    int withRoom = room.reserve(task, commands);
    if (withRoom < commands.size()) {
      List<StepCommand> stepsFirst = StepCommand.withStepsBefore(withRoom, commands);
      record(
          task,
          result,
          stepsFirst.subList(0, stepsFirst.indexOf(commands.get(withRoom))),
          verdict -> {});
      suspend(
          task, result, Wait.forTime(Wait.ROOM, ROOM_PAUSE_MILLIS), any -> then.run(Verdict.STALE));
    } else if (result.outcome() == Outcome.STEP) {
      record(task, result, commands, then);
    } else {
      record(task, result, commands, verdict -> {});
      conclude(task, result, then);
    }
  }

  private static boolean isState(StepCommand command) {
    return EntryKind.STATE.matches(command.name());
  }

  /** A published state takes the place of the previous one, and {@code begun:} takes no room. */
  private boolean fit(History history, List<StepCommand> commands) {
    Optional<HistoryEntry> replaced =
        history.find(EntryKind.STATE).filter(any -> commands.stream().anyMatch(Results::isState));
    int marks = history.has(EntryKind.BEGUN) ? 1 : 0;
    int entries = commands.size() - (replaced.isPresent() ? 1 : 0) - marks;
    int bytes =
        -replaced.map(HistoryEntry::bytes).orElse(0) - marks * EntryKind.BEGUN.entry().length();
    if (state.has(Behaviour.ENDINGS) && ExactReports.isEnding(history, commands)) {
      // The undos get as much room as the work that they undo.
      entries -= state.bounds().historyEntries();
      bytes -= state.bounds().historyBytes();
    }
    if (state.has(Behaviour.HISTORY_RESERVE) && history.isExact()) {
      Reserve reserve = Reserve.ofHandler(history, commands, state.bounds());
      entries -= reserve.entries();
      bytes -= reserve.bytes();
    }
    List<HistoryEntry> stored = new ArrayList<>(commands.size());
    for (StepCommand command : commands) {
      bytes += command.entryBytes();
      if (command instanceof StepCommand.Store store && !store.passesValueOn()) {
        stored.add(new HistoryEntry(store.name(), 0, store.value()));
      }
    }
    return commands.isEmpty()
        || state.attachments().overflow().hasRoom(history, Author.HANDLER, entries, bytes, stored);
  }

  /** Writes commands in as many changes as their size and their work need. */
  private void record(TaskRow task, Result result, List<StepCommand> commands, AfterCommit then) {
    LedgerBounds bounds = state.bounds();
    List<List<StepCommand>> parts = new ArrayList<>(1);
    for (List<StepCommand> some :
        StepCommand.split(commands, StepCommand::encodedBytes, bounds.entryBytes())) {
      parts.addAll(StepCommand.split(some, it -> workOf(task, it), bounds.lotBytes()));
    }
    for (int i = 0; i < parts.size(); i++) {
      List<StepCommand> part = parts.get(i);
      boolean isLast = i == parts.size() - 1;
      Draft draft = drafts.latest(task, part.stream().mapToLong(it -> workOf(task, it)).sum());
      draft.entry.add(new Change.CarryOut(result.id(), result.token(), part));
      draft.then(verdict -> {
        room.committed(result.id(), part);
        listener.changed(result.id());
        if (isLast) {
          then.run(verdict);
        }
      });
    }
  }

  private long workOf(TaskRow task, StepCommand command) {
    Optional<TaskRow> marked =
        state.children().judgedBy(task.record().history(), command).flatMap(state::findBrief);
    return command instanceof StepCommand.StartChild it
        ? Drafts.workOfAdding(it.content())
            + task.spec().headers().bytes()
            + it.notification().map(Drafts::workOfAdding).orElse(0L)
        : (long) command.encodedBytes() + marked.map(TaskRow::weight).orElse(0);
  }

  private void conclude(TaskRow task, Result result, AfterCommit then) {
    Outcome outcome = result.outcome();
    int failures = task.record().tries().failures();
    Optional<End> settled =
        ExactReports.settledEnd(task.record(), result, clock.wall())
            .filter(any -> state.has(Behaviour.ENDINGS));
    Optional<String> defect = FixPolicy.defectIn(task, result);
    if (defect.isPresent()) {
      waitForFix(task, result, defect.get(), then);
    } else if (settled.isPresent()) {
      endings.endSettled(task, result.token(), settled.get(), then);
    } else if (outcome == Outcome.SUCCESS) {
      end(task, result, Status.COMPLETED, result.output(), then);
    } else if (outcome == Outcome.PERMANENT_FAILURE
        && Compensations.leavesNothingToUndo(task.record().history(), result.commands())) {
      End end = new End(Status.COMPLETED, Bytes.EMPTY, result.startedAt(), clock.wall());
      endings.end(task, result.token(), end, !result.commands().isEmpty(), then);
    } else if (outcome == Outcome.STEP) {
      record(task, result, stopped.noEntries(), then);
    } else if (outcome == Outcome.SUSPENDED) {
      caches.waits(task.record(), result.commands());
      suspend(task, result, Wait.fromBytes(result.output()), then);
    } else if (Retries.isRetried(task, result)) {
      long notBefore =
          clock.steady() + backoff(Retries.attemptsOf(task, result.commands()), failures + 1);
      Draft draft = drafts.latest(task, 0);
      draft.entry.add(
          new Change.Retry(result.id(), result.token(), result.output().asUtf8(), notBefore));
      draft.then(then);
    } else if (outcome == Outcome.CONTINUED) {
      Continuation next = Continuation.fromBytes(result.output());
      if (result.output().length() > state.bounds().entryBytes()) {
        drafts.next();
      }
      Draft draft =
          drafts.latestToRewrite(task, result.output().length() + drafts.workOfPassingOn(task));
      draft.entry.add(new Change.ContinueAsNew(result.id(), result.token(), next));
      draft.then(verdict -> {
        listener.changed(result.id());
        then.run(verdict);
      });
    } else if (outcome == Outcome.WRONG_VERSION && mayFitElsewhere(task, result)) {
      Draft draft = drafts.latest(task, 0);
      draft.entry.add(new Change.PassOn(result.id(), result.token(), result.output().asUtf8()));
      draft.then(then);
    } else if (outcome == Outcome.WRONG_VERSION) {
      fail(task, result, result.output(), then);
    } else {
      end(task, result, Status.FAILED, result.output(), then);
    }
  }

  private void end(TaskRow task, Result result, Status how, Bytes output, AfterCommit then) {
    boolean isPermanent = result.outcome() == Outcome.PERMANENT_FAILURE;
    End end = new End(how, output, result.startedAt(), clock.wall(), isPermanent);
    endings.end(task, result.token(), end, !result.commands().isEmpty(), then);
  }

  private void suspend(TaskRow task, Result result, Wait wait, AfterCommit then) {
    long until = clock.steady() + Math.min(wait.millis(), Long.MAX_VALUE - clock.steady());
    Draft draft = drafts.latest(task, 0);
    draft.entry.add(new Change.Suspend(result.id(), result.token(), wait, until));
    draft.then(then);
  }

  /**
   * Returns the pause before the next retry: exponential backoff, shortened at random by up to
   * half.
   */
  private long backoff(Attempts attempts, int failures) {
    long pause = attempts.backoff().orElseGet(settings::backoff).after(failures).toMillis();
    return random.between(pause / 2, pause);
  }

  /**
   * Returns whether a worker with another build may run a task that its present worker cannot run.
   * The desk knows only the peers that are present, so it gives other workers some rounds to come.
   */
  private boolean mayFitElsewhere(TaskRow task, Result result) {
    WorkerId holder = task.record().award().orElseThrow().worker();
    TaskRow.Unfit unfit = task.waits().unfit();
    Requirement elsewhere =
        Requirement.fromBytes(task.requirement()).avoiding(List.of(holder.peer().value()));
    // A peer that has just started bids before its application has registered its handlers.
    int rounds =
        holder.isOutside() || workers.missesPeer()
            ? MAX_ROUNDS
            : Math.min(1, workers.ring().peers() - 1);
    if (FixPolicy.covers(task, result.commands())) { // each later try is another round
      rounds = Math.min(1, rounds);
    }
    return unfit.workers().size() < TaskRow.Unfit.MAX_WORKERS
        && (workers.hasWorkerFor(elsewhere) || unfit.rounds() < rounds);
  }
}
