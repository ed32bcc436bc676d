package dev.mesh.protocols.tasks.state;

import static dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict.doneIf;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.History;
import dev.mesh.protocols.tasks.history.Notes;
import dev.mesh.protocols.tasks.history.StepCommand;
import dev.mesh.protocols.tasks.history.Unread;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Counts.Counter;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Award;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.ledger.TaskRecord.Status;
import dev.mesh.protocols.tasks.ledger.Tries;
import dev.mesh.protocols.tasks.ledger.Tries.Note;
import dev.mesh.protocols.tasks.spec.Limit;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.WorkerId;
import dev.mesh.protocols.tasks.table.CurrentEntry;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.values.Account;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import dev.mesh.protocols.tasks.workflows.EarlyStops;
import dev.mesh.protocols.tasks.workflows.FixWaits;
import dev.mesh.protocols.tasks.workflows.Followers;
import dev.mesh.protocols.tasks.workflows.Keys;
import dev.mesh.protocols.tasks.workflows.NextTasks;
import dev.mesh.protocols.tasks.workflows.ReusedIds;
import dev.mesh.protocols.tasks.workflows.Signals;
import dev.mesh.protocols.tasks.workflows.Stops;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/**
 * The rule for each change of a {@link LedgerState}. Begin with {@link #table}.
 *
 * <table>
 *   <caption>The states of a task</caption>
 *   <tr><th>from</th><th>change</th><th>to</th></tr>
 *   <tr><td>unknown</td><td>{@link #submit}</td><td>waiting, or held at once</td></tr>
 *   <tr><td>waiting</td><td>{@link #award}</td><td>held</td></tr>
 *   <tr><td>held</td><td>{@link #retry}, {@link #giveBack}, {@link #passOn}, {@link #suspend},
 *       {@link #continueAsNew}, {@link #widenWindow}, {@link #waitForFix}</td><td>waiting</td></tr>
 *   <tr><td>waiting, held</td><td>{@link #end}</td><td>failed, or ended on a page</td></tr>
 *   <tr><td>waiting</td><td>{@link #endInBatch}</td><td>ended on a page</td></tr>
 *   <tr><td>failed</td><td>{@link #reopen}</td><td>waiting</td></tr>
 *   <tr><td>failed</td><td>{@link #cancelFailed}</td><td>ended on a page</td></tr>
 *   <tr><td>failed</td><td>{@link RetentionRules#dropFailed}</td><td>known by its id, or unknown</td></tr>
 *   <tr><td>ended on a page</td><td>{@link RetentionRules#forget}</td><td>known by its id, later unknown</td></tr>
 *   <tr><td>any, if exact</td><td>{@link Stops}</td><td>stopping, or stuck</td></tr>
 *   <tr><td>any</td><td>{@link Repairs}</td><td>waiting, the same, or unknown</td></tr>
 *   <tr><td>unknown, ended on a page</td><td>{@link Signals#queueOrStart}, {@link NextTasks}</td><td>waiting</td></tr>
 *   <tr><td>unknown, failed, ended on a page</td><td>{@link ReusedIds#start}</td><td>waiting</td></tr>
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
final class LedgerRules {
  private final LedgerState state;
  private final StoredTasks tasks;
  private final CurrentEntry entry;
  private final EntryFrame frame;

  LedgerRules(LedgerState state, EntryFrame frame) {
    this.state = state;
    this.tasks = state.tasks;
    this.entry = state.entry;
    this.frame = frame;
  }

  /** Returns a new table with the rule of each change. */
  RuleTable table() {
    RetentionRules retention = new RetentionRules(state);
    return new RuleTable()
        // a task's way
        .on(Change.Submit.class, it -> submit(it, this::awarded))
        .on(Change.StartAgain.class, state.reusedIds()::start)
        .on(Change.Award.class, this::award)
        .on(Change.Started.class, this::started)
        .on(Change.End.class, this::end)
        .on(Change.EndSettled.class, this::endSettled)
        .on(Change.Retry.class, this::retry)
        .on(Change.WaitForFix.class, this::waitForFix)
        .on(Change.TryAgain.class, this::tryAgain)
        .on(Change.GiveBack.class, this::giveBack)
        .on(Change.PassOn.class, this::passOn)
        .on(Change.OfferAgain.class, this::offerAgain)
        .on(Change.Reopen.class, this::reopen)
        .on(Change.ReopenBy.class, this::reopenBy)
        .on(Change.Revisit.class, this::revisit)
        .on(Change.Skip.class, this::skip)
        .on(Change.EndInBatch.class, this::endInBatch)
        // workflows
        .on(Change.CarryOut.class, this::carryOut)
        .on(Change.Suspend.class, it -> suspend(it, task -> state.workflows.begun(task.fit())))
        .on(Change.ContinueAsNew.class, this::continueAsNew)
        .on(Change.WidenWindow.class, this::widenWindow)
        .on(Change.Signal.class, state.signals::first)
        .on(Change.QueueSignal.class, state.signals::queue)
        .on(Change.SignalOrStart.class, state.signals::queueOrStart)
        .on(Change.Post.class, state.signals::post)
        .on(Change.CancelFailed.class, it -> cancelFailed(it.id(), ""))
        .on(Change.CancelFailedBy.class, it -> cancelFailed(it.id(), it.caller()))
        .on(Change.RunEnded.class, it -> doneIf(state.cleanups.runEnded(it.id(), it.token())))
        .on(Change.RepairTask.class, new Repairs(state, this)::apply)
        // values and retention
        .always(
            Change.PutPiece.class,
            it -> state.attachments.values().upload(it.piece(), new Account(it.kind(), true)))
        .on(Change.DropValue.class, it -> doneIf(state.attachments.values().drop(it.value())))
        .always(Change.BoundResults.class, it -> state.shared.setBound(it.bytes()))
        .on(Change.SetRetention.class, retention::set)
        .on(Change.SetCompat.class, this::setCompat)
        .on(Change.SetDrained.class, this::setDrained)
        .on(Change.DropArchived.class, retention::dropArchived)
        .on(Change.DropFailed.class, retention::dropFailed)
        .always(Change.ForgetIds.class, retention::forgetIds)
        .on(
            Change.DeleteKeyState.class,
            it -> doneIf(state.keyRows.deleteState(it.key(), it.version())))
        .on(
            Change.SetTeam.class,
            it -> state.teams.set(it.team()) ? Verdict.DONE : Verdict.TOO_MANY)
        .on(Change.ClearPage.class, retention::clearPage)
        .always(Change.Forget.class, retention::forget)
        .always(Change.Sweep.class, it -> sweep())
        .always(Change.EndPage.class, it -> state.ended.endPage(it.page()))
        // the whole ledger
        .on(Change.Pause.class, this::pause)
        .on(
            Change.DeclareExact.class,
            it -> state.exactKinds.add(it.kind()) ? Verdict.DONE : Verdict.TOO_MANY)
        .on(
            Change.SetLimit.class,
            it -> state.limitKeys().override(it.limit()) ? Verdict.DONE : Verdict.TOO_MANY)
        .always(Change.ResetLimit.class, it -> state.limitKeys().reset(it.key()))
        .always(Change.Seal.class, it -> state.seals.add(it.call()))
        .always(
            Change.CancelGroup.class, it -> state.groups.beginCancel(it.name(), state.order, ""))
        .always(
            Change.CancelGroupBy.class,
            it -> state.groups.beginCancel(it.name(), state.order, it.caller()))
        .on(
            Change.GroupCancelled.class,
            it -> doneIf(state.groups.endCancel(it.name(), it.order())))
        .always(Change.RaiseTokens.class, it -> state.raiseNumbers(it.floor()))
        // other ledgers
        .on(Change.Grant.class, it -> state.limits.grant(it.ticket()))
        .on(Change.YieldPermit.class, it -> yieldPermit(it.id(), false))
        .on(Change.Shelve.class, it -> yieldPermit(it.id(), true))
        .always(Change.Deliver.class, it -> frame.receive(it.letters()))
        .always(Change.Delivered.class, it -> state.mail.confirm(it.ledger(), it.lastLetter()));
  }

  // ---- from the submission to the start

  /**
   * Adds a task, unless its id is in use.
   *
   * @param awarded returns a task with an award
   */
  Verdict submit(Change.Submit change, BiFunction<TaskRow, WorkerId, TaskRow> awarded) {
    if ((!change.isNew() || state.ownIds.hasAny()) && tasks.isKnown(change.id())) {
      return verdictOnKnownId(change.id(), change.content());
    }
    TaskRow task = tasks.newTask(change.id(), change.content());
    if (tasks.unknownPredecessor(task).isPresent()) {
      return Verdict.NO_PREDECESSOR;
    }
    if (task.spec().serial().isPresent()) {
      tasks.accept(task);
      // The award counts only if the task has got its key.
      change.winner().ifPresent(it -> award(new Change.Award(change.id(), it)));
    } else {
      tasks.accept(change.winner().map(it -> awarded.apply(task, it)).orElse(task));
    }
    return Verdict.DONE;
  }

  private Verdict verdictOnKnownId(String id, TaskContent content) {
    Optional<TaskRecord> known = tasks.findBrief(id).map(TaskRow::record);
    if (known.filter(TaskRecord::isOpen).isPresent()) {
      return known.get().content().digest() == content.digest() ? Verdict.EXISTS : Verdict.CONFLICT;
    }
    boolean isKept =
        known.isPresent()
            || state.ended.isKept(state.ended.pageOf(id))
            || state.ended.archive().findBrief(id).isPresent();
    return isKept ? Verdict.ENDED : Verdict.FORGOTTEN;
  }

  private TaskRow awarded(TaskRow task, WorkerId winner) {
    return task.with(task.record().awarded(winner, ++state.token, entry.wall()));
  }

  private Verdict award(Change.Award change) {
    TaskRow task = tasks.open(change.id()).orElse(null);
    if (task != null && state.limitOrder.bypassLane(task)) {
      return Verdict.TOO_MANY;
    } else if (task == null || task.record().isHeld() || task.isBlocked(entry.steady())) {
      return Verdict.STALE;
    }
    Optional<Limit> full = state.limits.obstacleFor(task);
    if (full.isPresent()) {
      state.limitOrder.refused(task, full.get());
      // A worker wants the task, so it asks with its own rank again.
      if (task.permit().isShelved()) {
        tasks.replace(task, state.limits.release(task, OptionalLong.empty()));
      }
      return Verdict.TOO_MANY;
    }
    TaskRow next = state.workflows.woken(task);
    next = entry.has(Behaviour.AWARD_ENDS_START_TIME) ? next.pastStartTime(entry.stamp()) : next;
    next = change.isInTurn() ? next : next.with(next.seat().inRound(0));
    hold(task, awarded(next, change.winner()));
    return Verdict.DONE;
  }

  /** Stores a task with its new award. A claimed task starts at once. */
  void hold(TaskRow task, TaskRow awarded) {
    tasks.replace(task, awarded);
    if (awarded.record().award().orElseThrow().worker().isOutside()) {
      started(new Change.Started(task.id(), state.token, entry.wall()));
    }
  }

  Optional<TaskRow> heldUnder(String id, long token) {
    return state.heldTask(id).filter(it -> it.record().accepts(token));
  }

  private Verdict started(Change.Started change) {
    long at = change.startedAt();
    return tasks.change(
        heldUnder(change.id(), change.token()).filter(TaskRow::awaitsStart),
        it -> state.firstLimits.started(it, at));
  }

  private Verdict revisit(Change.Revisit change) {
    tasks.open(change.id()).ifPresent(state.keys::revisitDelayed);
    tasks.open(change.id()).ifPresent(state.limitOrder::revisit);
    return tasks.change(tasks.open(change.id()), task -> task);
  }

  private Verdict yieldPermit(String id, boolean isShelved) {
    return tasks.change(
        tasks.open(id).filter(it -> it.permit().isHeld() && !it.record().isHeld()),
        it -> state.limits.yielded(it, isShelved));
  }

  // ---- runs after which the task waits again

  private Verdict retry(Change.Retry change) {
    Optional<TaskRow> task =
        tasks.accepting(change.id(), change.token()).filter(it -> !runsAgainForSignal(it));
    task.ifPresent(this::countFailedAttempt);
    return tasks.change(
        task,
        it ->
            waiting(
                FixWaits.sound(it),
                Award.State.FAILED,
                0,
                Stops.mayHaveMissedCancel(it) ? 0 : change.notBefore(),
                change.error()));
  }

  private Verdict waitForFix(Change.WaitForFix change) {
    Optional<TaskRow> task =
        tasks.accepting(change.id(), change.token()).filter(it -> !runsAgainForSignal(it));
    task.ifPresent(this::countFailedAttempt);
    return tasks.change(
        task, it -> state.earlyStops.reported(FixWaits.parked(it, change, entry.stamp())));
  }

  private Verdict tryAgain(Change.TryAgain change) {
    return tasks.change(
        tasks.open(change.id()).filter(state.defects::isParked),
        it -> FixWaits.onTry(it, entry.stamp()));
  }

  private Verdict giveBack(Change.GiveBack change) {
    return tasks.change(
        heldUnder(change.id(), change.token()),
        it -> waiting(it, Award.State.RETURNED, change.lost() ? 1 : 0, 0, change.why()));
  }

  private Verdict passOn(Change.PassOn change) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        it ->
            waiting(it, Award.State.SUSPENDED, 0, 0, change.why())
                .unfit(entry.has(Behaviour.UNFIT_SESSIONS), entry.steady()));
  }

  private TaskRow waiting(TaskRow task, Award.State how, int losses, long notBefore, String why) {
    TaskRecord record = task.record();
    Note note = record.award().orElseThrow().note(entry.wall(), why);
    int failures = how == Award.State.FAILED ? 1 : 0;
    Tries tries = record.tries().with(failures, losses, notBefore, note);
    return state.earlyStops.reported(task.with(record.waiting(how, tries)));
  }

  private Verdict offerAgain(Change.OfferAgain change) {
    return tasks.change(
        tasks.open(change.id()), it -> it.with(it.waits().with(it.waits().unfit().nextRound())));
  }

  private Verdict carryOut(Change.CarryOut change) {
    List<StepCommand> commands = change.commands();
    tasks
        .accepting(change.id(), change.token())
        .ifPresent(it -> state.signals.queueEarly(it, commands));
    Optional<TaskRow> task = tasks.accepting(change.id(), change.token());
    if (task.isEmpty()) {
      state.cleanups.reportedLate(change.id(), change.token(), commands);
      commands.forEach(it -> state.workflows.storeLate(change.id(), change.token(), it));
      tasks.change(
          tasks.open(change.id()).filter(EarlyStops::isPutOff), state.earlyStops::reported);
    }
    // A run emits and notes before it knows whether its code fits the history.
    boolean isReplay = StepCommand.areOnlyNotes(commands);
    return tasks.change(
        task,
        it ->
            state.earlyStops.reported(
                state.workflows.carryOut(
                    isReplay || FixWaits.standsStill(it, commands) ? it : it.fit(), commands)));
  }

  /**
   * Lets a task wait.
   *
   * @param marked returns the task with the marks that its wait leaves
   */
  Verdict suspend(Change.Suspend change, UnaryOperator<TaskRow> marked) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        task -> {
          TaskRow next = marked.apply(FixWaits.sound(task));
          long until = Stops.mayHaveMissedCancel(task) ? entry.steady() : change.until();
          next = next.with(next.record().suspended(change.awaits(), until));
          next = state.earlyStops.reported(next);
          state.deadlocks.suspended(next);
          return state.dependencies.await(next, change.awaits().task().stream().toList());
        });
  }

  private Verdict continueAsNew(Change.ContinueAsNew change) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        it ->
            state.earlyStops.reported(
                state.workflows.continued(state.keys.continued(it.fit()), change.next())));
  }

  private Verdict widenWindow(Change.WidenWindow change) {
    return tasks.change(
        tasks.accepting(change.id(), change.token()),
        it ->
            it.with(it.record().waiting(Award.State.SUSPENDED, it.record().tries()))
                .with(state.windows.widened(it, change.signal())));
  }

  // ---- ends

  /** Returns the task that an end applies to. */
  Optional<TaskRow> ending(Change.End change) {
    return tasks
        .open(change.id())
        .filter(it -> change.token() == 0 || it.record().accepts(change.token()))
        .filter(it ->
            !it.record().history().has(EntryKind.TERMINATED)
                || change.end().status() == Status.CANCELLED);
  }

  private Verdict end(Change.End change) {
    TaskRow task = ending(change).orElse(null);
    if (task == null
        || (change.token() != 0 && runsAgainForSignal(task))
        || staysOpen(task, change)) {
      return Verdict.STALE;
    }
    Optional<End> actual =
        task.isProxy() && Cleanups.isStop(change.end())
            ? state.proxies.stop(task)
            : Optional.of(state.stops.unsettled(task.record(), change.end()));
    actual.ifPresent(it -> end(task, change.token(), it));
    return doneIf(actual.isPresent());
  }

  /** Lets an exact task go on in place of an end, so that its handler gets the cancel. */
  private boolean staysOpen(TaskRow task, Change.End change) {
    End end = change.end();
    if (Cleanups.isStop(end) && state.stops.settlesFirst(task.record())) {
      tasks.replace(task, state.stops.stopped(task, end));
      return true;
    } else if (Cleanups.isStop(end)) {
      Optional<TaskRow> stopping = state.earlyStops.putOff(task, end);
      stopping.ifPresent(it -> tasks.replace(task, it));
      return stopping.isPresent();
    } else if (end.status() == Status.FAILED
        && change.token() != 0
        && (Stops.mayHaveMissedCancel(task) || EarlyStops.isPutOff(task))) {
      countFailedAttempt(task);
      tasks.replace(task, waiting(task, Award.State.FAILED, 0, 0, end.output().asUtf8()));
      return true;
    }
    return false;
  }

  private Verdict endSettled(Change.EndSettled change) {
    Optional<TaskRow> task =
        tasks
            .open(change.id())
            .filter(it ->
                !it.record().history().has(EntryKind.TERMINATED)
                    && it.record().accepts(change.token())
                    && !runsAgainForSignal(it));
    task.ifPresent(it -> end(it, change.token(), change.end()));
    return doneIf(task.isPresent());
  }

  /** The run has had no other effect, so its result counts whenever it rests on the right state. */
  private Verdict endInBatch(Change.EndInBatch change) {
    String id = change.id();
    boolean hasSameInput =
        tasks
            .open(id)
            .filter(it -> it.record().order() == change.order() && it.record().award().isEmpty())
            .flatMap(Keys::soleInputOf)
            .filter(it -> LargeValue.of(it).equals(change.seen()))
            .isPresent();
    if (!hasSameInput || award(new Change.Award(id, change.worker())) != Verdict.DONE) {
      return Verdict.STALE;
    }
    long token = state.token;
    change
        .next()
        .map(it -> new StepCommand.Store(EntryKind.NEXT_KEY_STATE.entry(), it))
        .ifPresent(it -> carryOut(new Change.CarryOut(id, token, List.of(it))));
    End end = new End(Status.COMPLETED, change.result(), entry.wall(), entry.wall());
    return end(new Change.End(id, token, end));
  }

  private void end(TaskRow open, long token, End end) {
    Status how = end.status();
    TaskRow task =
        how == Status.COMPLETED && state.nextTasks.takesBacklogOf(open)
            ? open
            : state.windows.withoutBacklog(open);
    if (how == Status.COMPLETED) {
      state
          .attachments
          .chunksOf(task.id(), task.kind())
          .ifPresent(it -> it.completed(token, task.record().history()));
    }
    TaskRow last = how == Status.FAILED ? state.shared.withCopies(task) : withTimeOut(task, how);
    if (how == Status.COMPLETED) {
      last = state.nextStates.marked(state.workflows.warnedOfRefusals(last));
      last = state.lateChildren.completed(last, end);
    }
    last = state.followers.marked(state.keys.lifetimes().warned(last, how));
    close(task, last, state.workflows.ended(last, end), end);
    countEnd(task, how, token != 0);
    state.kinds.hourOf(task.kind()).ended(end, entry.steady());
    if (how == Status.COMPLETED) {
      state.nextTasks.completed(task);
    }
  }

  /**
   * Stores the end of a task, and tells all that wait for it.
   *
   * @param last the task with its final history
   * @param record the ended task, as users see it
   */
  void close(TaskRow task, TaskRow last, TaskRecord record, End end) {
    Status how = end.status();
    int page = state.ended.number();
    TaskRow ended = Keys.afterEnd(task, end).moved(record, entry.steady(), page);
    if (how == Status.FAILED) {
      tasks.replace(task, ended);
      state.failures.add(state.markedIfOld(ended));
    } else {
      tasks.moveToPage(task, ended);
    }
    state.groups.update(
        task, how == Status.FAILED ? 1 : 0, it -> it.plusOpen(-1).plusEnded(how, 1).endingOn(page));
    state.kept.add(last, record);
    state.shared.release(task);
    state.watchers.ended(task, end);
    state.keys.ended(task, end);
  }

  /** Lets a task run again in place of an end, see {@link Notes#withLateSignal}. */
  private boolean runsAgainForSignal(TaskRow task) {
    TaskRecord waiting = task.record().waiting(Award.State.SUSPENDED, task.record().tries());
    Optional<History> again =
        Notes.withLateSignal(waiting.history(), entry.wall()).filter(any -> !waiting.isStopping());
    again.ifPresent(it -> tasks.replace(task, task.with(waiting).with(it)));
    return again.isPresent();
  }

  private TaskRow withTimeOut(TaskRow task, Status how) {
    History history = task.record().history();
    return how == Status.COMPLETED && history.has(EntryKind.NOTE)
        ? task.with(Notes.withTimeOut(history, entry.wall()))
        : task;
  }

  private void countEnd(TaskRow task, Status how, boolean byAttempt) {
    if (how == Status.COMPLETED) {
      state.kinds.add(task.kind(), Counter.COMPLETED_TOTAL, 1);
    } else if (how == Status.FAILED) {
      state.kinds.add(task.kind(), Counter.FAILED_TOTAL, 1);
      if (byAttempt) {
        countFailedAttempt(task);
      }
    }
  }

  private void countFailedAttempt(TaskRow task) {
    boolean isOutside = task.record().award().orElseThrow().worker().isOutside();
    state.kinds.add(
        task.kind(), isOutside ? Counter.OUTSIDE_FAILURES_TOTAL : Counter.PEER_FAILURES_TOTAL, 1);
  }

  // ---- failed tasks

  Verdict reopen(Change.Reopen change) {
    Optional<TaskRow> failed = tasks.find(change.id()).map(state.children::settled);
    if (failed.filter(it -> it.record().isOpen()).isPresent()) {
      return Verdict.EXISTS;
    } else if (failed.isEmpty()
        || failed.get().hasPassed()
        || isDiscarded(failed.get())
        || RetryRefusals.of(state, change.id()).isPresent()) {
      return Verdict.STALE;
    }
    TaskRecord task = failed.get().record();
    List<String> warnings = Audience.ofRetry(state, task);
    Optional<Followers.Notification> notification =
        entry.has(Behaviour.CAREFUL_REPAIRS)
            ? state.followers.notificationOf(task)
            : Optional.empty();
    reopen(failed.get());
    notification.ifPresent(it -> state.followers.notifyAgain(task.id(), it));
    warn(task.id(), warnings);
    return Verdict.DONE;
  }

  private Verdict reopenBy(Change.ReopenBy change) {
    Verdict verdict = reopen(new Change.Reopen(change.id()));
    tasks.change(
        tasks.find(change.id()).filter(any -> verdict == Verdict.DONE),
        it -> it.with(it.record().remarked(entry.wall(), "retried by " + change.caller())));
    return verdict;
  }

  void reopen(TaskRow failed) {
    TaskRecord again = failed.record().reopened(state.order++, entry.wall());
    reopen(Optional.of(failed), failed, state.workflows.seeded(again, failed.record().seed()));
  }

  /**
   * Opens a task again.
   *
   * @param failed the row that the task has now, if it has one
   * @param source the row whose ties and waits the task keeps
   */
  void reopen(Optional<TaskRow> failed, TaskRow source, TaskRecord again) {
    TaskRecord next = state.workflows.following(source.record(), again);
    TaskRow task = state.workflows.retried(source.moved(next, entry.steady(), 0).fit());
    task = state.dependencies.await(task, task.waits().tasks());
    task = task.isProxy() ? state.proxies.retried(task) : task;
    state.keys.reopened(task);
    state.watchers.opened(task.id());
    if (failed.isPresent()) {
      state.failures.remove(failed.get());
      tasks.replace(failed.get(), task);
    } else {
      tasks.add(task);
    }
    state.groups.update(task, failed.isPresent() ? -1 : 0, it -> withoutFailure(it).plusOpen(1));
    tasks.countOpened(task);
    if (failed.filter(it -> it.record().isStuck()).isEmpty()) {
      state.workflows.reopened(task);
    }
  }

  /** Adds warnings to an open task. */
  void warn(String id, List<String> warnings) {
    tasks.change(
        tasks.find(id).filter(any -> !warnings.isEmpty()),
        it -> it.with(Audience.withWarnings(it.record().history(), warnings, entry.wall())));
  }

  /** The leader refuses the retry of such a task, but a retry may be in the log at a discard. */
  boolean isDiscarded(TaskRow task) {
    return entry.has(Behaviour.NO_RETRY_AFTER_DISCARD)
        && task.record().content().isPayloadUnknown();
  }

  private Verdict skip(Change.Skip change) {
    Optional<TaskRow> blocker =
        tasks.find(change.id()).filter(it -> it.isHead() && it.record().hasFailed());
    blocker.ifPresent(state.keys::skip);
    return doneIf(blocker.isPresent());
  }

  private Verdict cancelFailed(String id, String caller) {
    Optional<TaskRow> exact =
        tasks.find(id).filter(state.stops::reopensForCancel).map(state.children::settled);
    if (exact.isPresent()) {
      TaskRecord before = exact.get().record();
      TaskRecord again = before.reopenedForCancel(state.order++, entry.wall());
      reopen(exact, exact.get(), state.workflows.seeded(again, before.seed()));
      return tasks.change(tasks.open(id), it -> state.stops.cancelled(it, caller));
    }
    TaskRow failed =
        tasks.find(id).filter(state.cleanups::canUndo).map(state.children::settled).orElse(null);
    if (failed == null) {
      return Verdict.STALE;
    }
    End end = End.cancelledBy(caller, entry.wall());
    int page = state.ended.number();
    TaskRow task =
        failed
            .with(failed.record().withoutEnd())
            .with(Unread.removedFrom(failed.record().history()));
    TaskRecord record = state.workflows.ended(task, end);
    state.failures.remove(failed);
    tasks.moveToPage(failed, failed.moved(record, entry.steady(), page));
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

  // ---- the whole ledger

  private Verdict setDrained(Change.SetDrained change) {
    if (change.isDrained()) {
      return state.drains.add(change.worker()) ? Verdict.DONE : Verdict.TOO_MANY;
    }
    state.drains.remove(change.worker());
    return Verdict.DONE;
  }

  private Verdict setCompat(Change.SetCompat change) {
    return state.compat.set(change.kind(), change.compat()) ? Verdict.DONE : Verdict.TOO_MANY;
  }

  private void sweep() {
    state.groups.sweep(state.bounds.lot());
    state.limits.sweep(state.bounds.lot());
    state.holds.sweep();
    state.keys.sweep();
    state.keyRows.states().countOld(state.bounds.backgroundBytes());
    state.blockedHeads.countOld(state.bounds.backgroundBytes(), tasks);
  }

  private Verdict pause(Change.Pause change) {
    if (!change.paused()) {
      state.paused.remove(change.kind());
    } else if (state.paused.size() >= state.bounds.pausedKinds()
        && !state.isPaused(change.kind())) {
      return Verdict.TOO_MANY;
    } else {
      state.paused.add(change.kind());
    }
    return Verdict.DONE;
  }
}
