package dev.mesh.protocols.tasks.state;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.KindRetention;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.data.Repair;
import dev.mesh.protocols.tasks.ended.EndedTasks;
import dev.mesh.protocols.tasks.ended.PageSummary;
import dev.mesh.protocols.tasks.ledger.Changes;
import dev.mesh.protocols.tasks.ledger.Continuation;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LedgerId;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.ledger.Stamp;
import dev.mesh.protocols.tasks.ledger.StepCommand;
import dev.mesh.protocols.tasks.ledger.StepNames;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.Steps.Wait;
import dev.mesh.protocols.tasks.ledger.TaskContent;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.ledger.WorkerId;
import dev.mesh.protocols.tasks.stores.Account;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * What each change does to a {@link LedgerState}.
 *
 * <table>
 *   <caption>The states of a task</caption>
 *   <tr><th>from</th><th>change</th><th>to</th></tr>
 *   <tr><td>unknown</td><td>{@link #submit}</td><td>waiting, or held at once</td></tr>
 *   <tr><td>waiting</td><td>{@link #award}</td><td>held</td></tr>
 *   <tr><td>held</td><td>{@link #retry}, {@link #giveBack}, {@link #passOn}, {@link #suspend},
 *       {@link #continueAsNew}</td><td>waiting</td></tr>
 *   <tr><td>waiting, held</td><td>{@link #end}</td><td>failed, or ended on a page</td></tr>
 *   <tr><td>failed</td><td>{@link #reopen}</td><td>waiting</td></tr>
 *   <tr><td>failed</td><td>{@link #cancelFailed}</td><td>ended on a page</td></tr>
 *   <tr><td>failed</td><td>{@link #dropFailed}</td><td>known by its id, or unknown</td></tr>
 *   <tr><td>ended on a page</td><td>{@link #forget}</td><td>known by its id, later unknown</td></tr>
 *   <tr><td>any</td><td>{@link #repair}</td><td>waiting, the same, or unknown</td></tr>
 *   <tr><td>unknown, ended on a page</td><td>{@link #signalOrStart}</td><td>waiting</td></tr>
 * </table>
 *
 * <p>The guarantees for tasks are enforced here:
 *
 * <ul>
 *   <li>{@link #submit}: one task for each id, and no task before its predecessors;
 *   <li>{@link #award}: every award has a higher fencing token than all earlier ones, and no task
 *       starts before its wait is over or beyond its limit;
 *   <li>{@link #end}: a task ends at most once, and only with the result of its latest award.
 * </ul>
 */
final class LedgerRules implements Changes {
  private final LedgerState state;
  private final CurrentEntry entry;
  private final Signals signals;

  private final EntryFrame frame;

  LedgerRules(LedgerState state, EntryFrame frame) {
    this.state = state;
    this.frame = frame;
    this.entry = state.entry;
    this.signals = new Signals(state);
  }

  @Override
  public void begin(Stamp stamp, LedgerId ledger) {
    frame.begin(stamp, ledger);
  }

  @Override
  public void beginUnstamped(long wallMillis) {
    frame.beginUnstamped(wallMillis);
  }

  @Override
  public Verdict apply(String task, Function<Changes, Verdict> change) {
    return frame.apply(task, change);
  }

  // ---- a task's way

  @Override
  public Verdict submit(String id, TaskContent content, Optional<WorkerId> winner, boolean isNew) {
    if (isNew || !state.isKnown(id)) {
      return add(id, content, winner);
    }
    Optional<TaskRecord> known = state.findBrief(id).map(TaskRow::record);
    if (known.filter(TaskRecord::isOpen).isPresent()) {
      return known.get().content().digest() == content.digest() ? Verdict.EXISTS : Verdict.CONFLICT;
    }
    boolean isKept =
        known.isPresent()
            || state.ended.isKept(state.ended.pageOf(id))
            || state.ended.archive().findBrief(id).isPresent();
    return isKept ? Verdict.ENDED : Verdict.FORGOTTEN;
  }

  private Verdict add(String id, TaskContent content, Optional<WorkerId> winner) {
    TaskRow task = state.newTask(id, content);
    if (state.unknownPredecessor(task).isPresent()) {
      return Verdict.NO_PREDECESSOR;
    }
    if (task.spec().serial().isPresent()) {
      state.accept(task);
      winner.ifPresent(it -> award(id, it)); // only if the task has got its key
    } else {
      state.accept(winner.isPresent() ? awarded(task, winner.get()) : task);
    }
    return Verdict.DONE;
  }

  /** Returns an open task that is about to change. */
  Optional<TaskRow> open(String id) {
    return state.find(id).filter(task -> task.record().isOpen()).map(state.children::settled);
  }

  private TaskRow awarded(TaskRow task, WorkerId winner) {
    long token = ++state.token;
    return task.with(
        entry.isStamped
            ? task.record().awarded(winner, token, entry.wall())
            : task.record().awardedInFormat4(winner, token, entry.wall()));
  }

  @Override
  public Verdict award(String id, WorkerId winner) {
    return award(id, winner, true);
  }

  @Override
  public Verdict awardOutOfTurn(String id, WorkerId winner) {
    return award(id, winner, false);
  }

  private Verdict award(String id, WorkerId winner, boolean isInTurn) {
    TaskRow task = open(id).orElse(null);
    if (task == null
        || (entry.isStamped && (task.record().isHeld() || task.isBlocked(entry.steady())))) {
      return Verdict.STALE;
    } else if (entry.isStamped && !state.limits.mayAward(task)) {
      if (task.permit()
          .isShelved()) { // a worker wants the task, so it asks with its own rank again
        state.replace(task, state.limits.release(task, OptionalLong.empty()));
      }
      return Verdict.TOO_MANY;
    }
    TaskRow next = entry.isStamped ? state.workflows.woken(task) : task;
    next = entry.isAtLevel3() ? next.pastStartTime(entry.stamp) : next;
    state.replace(task, awarded(isInTurn ? next : next.with(next.seat().inRound(0)), winner));
    if (winner.isOutside()) {
      started(id, state.token, entry.wall()); // a claimed task starts at once
    }
    return Verdict.DONE;
  }

  @Override
  public Verdict started(String id, long token, long startedAt) {
    Optional<TaskRow> task =
        state.heldTask(id).filter(it -> it.record().accepts(token) && it.awaitsStart());
    return change(
        task,
        it ->
            state.limits.release(
                state.firstLimits.started(it, startedAt), OptionalLong.of(startedAt)));
  }

  @Override
  public Verdict end(String id, long token, End end) {
    TaskRow task = open(id).filter(it -> token == 0 || it.record().accepts(token)).orElse(null);
    if (task == null || (token != 0 && runsAgainForSignal(task))) {
      return Verdict.STALE;
    }
    Optional<End> actual =
        task.isStandIn() && Cleanups.isStop(end) ? state.standIns.stop(task) : Optional.of(end);
    actual.ifPresent(it -> end(task, token, it));
    return actual.isPresent() ? Verdict.DONE : Verdict.STALE;
  }

  private void end(TaskRow task, long token, End end) {
    Status how = end.status();
    if (how == Status.COMPLETED) {
      state.belongings.chunksOf(task.id()).ifPresent(it -> it.completed(token));
    }
    TaskRow last = how == Status.FAILED ? state.shared.withCopies(task) : withTimeOut(task, how);
    int page = state.ended.number();
    TaskRecord record =
        entry.isStamped
            ? state.workflows.ended(last, end)
            : OldHistories.unmarked(task.record()).ended(end, state.bounds);
    // In data format 4, only a failed task kept its payload, and pages were closed accordingly.
    record = entry.isStamped || how == Status.FAILED ? record : record.withoutPayload();
    TaskRow ended = state.markedIfOld(Keys.afterEnd(task, end).moved(record, entry.steady(), page));
    if (how == Status.FAILED) {
      state.replace(task, ended);
      state.failures.add(ended);
    } else {
      state.moveToPage(task, ended);
    }

    state.groups.update(
        task, how == Status.FAILED ? 1 : 0, it -> it.plusOpen(-1).plusEnded(how, 1).endingOn(page));
    state.kept.add(last, record);
    state.shared.release(task);
    state.watchers.ended(task, end);
    state.keys.ended(task, end);
    countEnd(task, how, token != 0);
    if (entry.isStamped) {
      state.kinds.hourOf(task.kind()).ended(end, entry.steady());
    }
  }

  @Override
  public Verdict skip(String id) {
    Optional<TaskRow> blocker = state.find(id).filter(it -> it.isHead() && it.record().hasFailed());
    blocker.ifPresent(state.keys::skip);
    return blocker.isPresent() ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict revisit(String id) {
    return change(open(id), task -> task);
  }

  @Override
  public Verdict cancelFailed(String id) {
    TaskRow failed =
        state.find(id).filter(state.cleanups::canUndo).map(state.children::settled).orElse(null);
    if (failed == null) {
      return Verdict.STALE;
    }
    End end = new End(Status.CANCELLED, Bytes.EMPTY, 0, entry.wall());
    int page = state.ended.number();
    TaskRow task =
        failed
            .with(failed.record().withoutEnd())
            .with(failed.record().steps().without(StepNames.UNTAKEN));
    TaskRecord record = state.workflows.ended(task, end);
    state.failures.remove(failed);
    state.moveToPage(failed, failed.moved(record, entry.steady(), page));
    state.groups.update(
        failed, -1, it -> withoutFailure(it).plusEnded(Status.CANCELLED, 1).endingOn(page));
    state.kept.add(task, record);
    state.watchers.opened(id);
    state.watchers.ended(failed, end);
    state.keys.ended(failed, end);
    return Verdict.DONE;
  }

  /** Data format 4 may have dropped the counts of a group that still has a failed task. */
  private static TaskGroup withoutFailure(TaskGroup group) {
    return group.plusEnded(Status.FAILED, group.equals(TaskGroup.EMPTY) ? 0 : -1);
  }

  @Override
  public Verdict runEnded(String id, long token) {
    return state.cleanups.runEnded(id, token) ? Verdict.DONE : Verdict.STALE;
  }

  /** Lets a task run again in place of an end, see {@link Notes#withLateSignal}. */
  private boolean runsAgainForSignal(TaskRow task) {
    TaskRecord waiting = task.record().waiting(Award.State.SUSPENDED, task.record().tries());
    Optional<Steps> again = Notes.withLateSignal(waiting.steps(), entry.wall());
    again.ifPresent(it -> state.replace(task, task.with(waiting).with(it)));
    return again.isPresent();
  }

  private TaskRow withTimeOut(TaskRow task, Status how) {
    Steps steps = task.record().steps();
    return how == Status.COMPLETED && steps.has(StepNames.NOTE)
        ? task.with(Notes.withTimeOut(steps, entry.wall()))
        : task;
  }

  private void countEnd(TaskRow task, Status how, boolean byAttempt) {
    if (how == Status.COMPLETED) {
      countTotal(task, Counter.COMPLETED_TOTAL);
    } else if (how == Status.FAILED) {
      countTotal(task, Counter.FAILED_TOTAL);
      if (byAttempt) {
        countFailedAttempt(task);
      }
    }
  }

  private void countFailedAttempt(TaskRow task) {
    boolean isOutside = task.record().award().orElseThrow().worker().isOutside();
    countTotal(task, isOutside ? Counter.OUTSIDE_FAILURES_TOTAL : Counter.PEER_FAILURES_TOTAL);
  }

  private void countTotal(TaskRow task, Counter counter) {
    if (entry.isStamped) {
      state.kinds.add(task.kind(), counter, 1);
    }
  }

  @Override
  public Verdict retry(String id, long token, String error, long notBefore) {
    Optional<TaskRow> task = accepting(id, token).filter(it -> !runsAgainForSignal(it));
    task.ifPresent(this::countFailedAttempt);
    return change(task, it -> waiting(it, Award.State.FAILED, 0, notBefore, error));
  }

  @Override
  public Verdict giveBack(String id, long token, boolean lost, String why) {
    Optional<TaskRow> task = state.heldTask(id).filter(it -> it.record().accepts(token));
    return change(task, it -> waiting(it, Award.State.RETURNED, lost ? 1 : 0, 0, why));
  }

  private TaskRow waiting(TaskRow task, Award.State how, int losses, long notBefore, String why) {
    Note note = task.record().award().orElseThrow().note(entry.wall(), why);
    int failures = how == Award.State.FAILED ? 1 : 0;
    Tries before = task.record().tries();
    Tries tries =
        entry.isStamped
            ? before.with(failures, losses, notBefore, note)
            : before.withInFormat4(failures, losses, notBefore, note);
    return task.with(task.record().waiting(how, tries));
  }

  @Override
  public Verdict step(String id, long token, Step step) {
    return change(accepting(id, token), task -> task.with(task.record().stepped(step)));
  }

  @Override
  public Verdict record(String id, long token, List<StepCommand> commands) {
    Optional<TaskRow> task = accepting(id, token);
    if (task.isEmpty()) {
      state.cleanups.reportedLate(id, token, commands.stream().anyMatch(StepCommand::isNote));
    }
    // A run emits and notes before it knows whether its code fits the history.
    boolean isReplay = !commands.isEmpty() && commands.stream().allMatch(StepCommand::isNote);
    return change(task, it -> state.workflows.carryOut(isReplay ? it : it.fit(), commands));
  }

  @Override
  public Verdict continueAsNew(String id, long token, Continuation next) {
    return change(
        accepting(id, token),
        task -> state.workflows.continued(state.keys.continued(task.fit()), next));
  }

  @Override
  public Verdict passOn(String id, long token, String why) {
    return change(
        accepting(id, token),
        task -> waiting(task, Award.State.SUSPENDED, 0, 0, why).unfit(entry.steady()));
  }

  @Override
  public Verdict offerAgain(String id) {
    return change(open(id), task -> task.with(task.waits().with(task.waits().unfit().nextRound())));
  }

  @Override
  public Verdict suspend(String id, long token, Wait wait, long until) {
    return change(
        accepting(id, token),
        task -> {
          TaskRow next = entry.isStamped ? state.workflows.begun(task.fit()) : task;
          return state.dependencies.await(
              next.with(next.record().suspended(wait, until)), wait.task().stream().toList());
        });
  }

  /** Returns a task if it is open and still accepts a fencing token. */
  private Optional<TaskRow> accepting(String id, long token) {
    return state.find(id).filter(task -> task.record().accepts(token));
  }

  Verdict change(Optional<TaskRow> task, UnaryOperator<TaskRow> next) {
    task.ifPresent(it -> state.replace(it, next.apply(it)));
    return task.isPresent() ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict signal(String id, Step signal) {
    return open(id).map(task -> signals.first(task, signal)).orElse(Verdict.STALE);
  }

  @Override
  public Verdict queueSignal(String id, Step signal, String signalId) {
    return open(id).map(task -> signals.queue(task, signal, signalId)).orElse(Verdict.STALE);
  }

  @Override
  public Verdict reopen(String id, Optional<TaskRecord> record) {
    Optional<TaskRow> failed = state.find(id).map(state.children::settled);
    if (failed.filter(it -> it.record().isOpen()).isPresent()) {
      return Verdict.EXISTS;
    }
    boolean mayHaveFailed =
        state.ended.pageOf(id) != EndedTasks.UNKNOWN && !state.ended.hasCompleted(id);
    Optional<TaskRow> source =
        failed.or(() -> record.filter(any -> mayHaveFailed).map(it -> TaskRow.of(it, 0)));
    if (source.isEmpty() || source.get().hasPassed() || isDiscarded(source.get())) {
      return Verdict.STALE;
    }
    TaskRecord again = record.orElse(source.get().record()).reopened(state.order++, entry.wall());
    again = entry.isStamped ? again : again.waiting(Award.State.FAILED, Tries.NONE);
    TaskRow task = state.workflows.retried(source.get().moved(again, entry.steady(), 0).fit());
    task = state.dependencies.await(task, task.waits().tasks());
    task = task.isStandIn() ? state.standIns.retried(task) : task;
    state.keys.reopened(task);
    state.watchers.opened(id);
    if (failed.isPresent()) {
      state.failures.remove(failed.get());
      state.replace(failed.get(), task);
    } else {
      state.add(task);
    }
    state.groups.update(task, failed.isPresent() ? -1 : 0, it -> withoutFailure(it).plusOpen(1));
    state.countOpened(task);
    state.workflows.reopened(task);
    return Verdict.DONE;
  }

  /** The leader refuses the retry of such a task, but a retry may be in the log at a discard. */
  private boolean isDiscarded(TaskRow task) {
    return entry.isAtLevel3() && task.record().content().isPayloadUnknown();
  }

  @Override
  public Verdict signalOrStart(String id, TaskContent content, Step signal, String signalId) {
    return signals.queueOrStart(id, content, signal, signalId);
  }

  @Override
  public Verdict repair(String id, Repair repair, String call) {
    return new Repairs(state, this).apply(id, repair, call);
  }

  @Override
  public Verdict putPiece(String kind, LargeValue.Piece piece) {
    state.belongings.values.upload(piece, new Account(kind, true));
    return Verdict.DONE;
  }

  // ---- retention

  @Override
  public Verdict dropValue(LargeValue value) {
    return state.belongings.values.drop(value) ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict dropArchived(String id, long order) {
    return state.kept.drop(id, order) ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict setRetention(KindRetention retention) {
    return state.kept.retentions.set(retention) ? Verdict.DONE : Verdict.TOO_MANY;
  }

  @Override
  public Verdict dropFailed(String id, long order) {
    Optional<TaskRow> task =
        state.find(id).filter(it -> it.record().hasFailed() && it.record().order() == order);
    task.ifPresent(state::removeFailed);
    task.ifPresent(state.failures::dropped);
    return task.isPresent() ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict forget(int firstKept, int firstKnown) {
    for (PageSummary page : state.ended.forget(firstKept, firstKnown)) {
      page.tallies().forEach(it -> state.kinds.add(it.kind(), Counter.of(it.end()), -it.tasks()));
    }
    for (boolean goesOn = !entry.isStamped; goesOn; ) {
      List<Failures.Failure> old =
          state.failures.oldest(state.bounds.lot()).stream()
              .filter(it -> it.page() < firstKept)
              .toList();
      old.forEach(it -> dropFailed(it.id(), it.order()));
      goesOn = old.size() == state.bounds.lot();
    }
    return Verdict.DONE;
  }

  @Override
  public Verdict sweep() {
    state.groups.sweep(state.bounds.lot());
    state.limits.sweep(state.bounds.lot());
    state.holds.sweep();
    state.keys.sweep();
    return Verdict.DONE;
  }

  @Override
  public Verdict endPage(int page) {
    state.ended.endPage(page);
    return Verdict.DONE;
  }

  // ---- the whole ledger

  @Override
  public Verdict pause(String kind, boolean on) {
    if (!on) {
      state.paused.remove(kind);
    } else if (state.paused.size() >= state.bounds.pausedKinds() && !state.isPaused(kind)) {
      return Verdict.TOO_MANY;
    } else {
      state.paused.add(kind);
    }
    return Verdict.DONE;
  }

  @Override
  public Verdict seal(String call) {
    state.seals.add(call);
    return Verdict.DONE;
  }

  @Override
  public Verdict cancelGroup(String name) {
    state.groups.beginCancel(name, state.order);
    return Verdict.DONE;
  }

  @Override
  public Verdict groupCancelled(String name, long order) {
    return state.groups.endCancel(name, order) ? Verdict.DONE : Verdict.STALE;
  }

  @Override
  public Verdict boundResults(long bytes) {
    state.shared.setBound(bytes);
    return Verdict.DONE;
  }

  @Override
  public Verdict raiseTokens(long floor) {
    state.token = Math.max(state.token, floor);
    return Verdict.DONE;
  }

  // ---- other ledgers

  @Override
  public Verdict grant(String ticket) {
    return state.limits.grant(ticket);
  }

  @Override
  public Verdict yieldPermit(String id) {
    return change(withUnusedPermit(id), it -> state.limits.yielded(it, false));
  }

  @Override
  public Verdict shelve(String id) {
    return change(withUnusedPermit(id), it -> state.limits.yielded(it, true));
  }

  private Optional<TaskRow> withUnusedPermit(String id) {
    return open(id).filter(it -> it.permit().isHeld() && !it.record().isHeld());
  }

  @Override
  public Verdict deliver(Letter.Batch letters) {
    state.mail.receive(letters, letter -> frame.receive(letters.from(), letter));
    return Verdict.DONE;
  }

  @Override
  public Verdict delivered(int ledger, long lastLetter) {
    state.mail.confirm(ledger, lastLetter);
    return Verdict.DONE;
  }
}
