package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Forgetting;
import dev.mesh.protocols.tasks.books.Timers;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Chores;
import dev.mesh.protocols.tasks.dispatch.Claims;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.TaskGroup;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.ledger.TaskRecord.End;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.KeyCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.state.CleanupView;
import dev.mesh.protocols.tasks.state.EndLists;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.state.RetryRefusals;
import dev.mesh.protocols.tasks.state.TaskLists;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Handles the calls that applications send to the ledger's leader.
 *
 * <ul>
 *   <li>whether a new task is accepted: {@link Submissions}; keys: {@link KeyCalls};
 *   <li>signals: {@link SenderCalls}; histories and the results of programs: {@link WorkflowCalls};
 *   <li>large values: {@link Uploads}; streams and replies: {@link Readers};
 *   <li>repairs: {@link OperatorCalls}; counts: {@link KindReport}; workers: {@link WorkerCalls};
 *   <li>letters between ledgers: {@link MailSender}.
 * </ul>
 */
public final class CallHandler {
  /** A cancel of a group that takes longer is answered with the counts so far, and goes on. */
  private static final long CANCEL_ANSWER_MILLIS = 2_000;

  private final LedgerClock clock;
  private final Drafts drafts;
  private final AnswerQueue answers;
  private final TaskQueue queue;
  private final Chores chores;
  private final LedgerState state;
  private final Awards awards;
  private final Replies replies;
  private final Waiters waiters;
  private final Submissions submissions;
  private final TaskGroupWaiters groupWaiters;
  private final CleanupWaiters cleanupWaiters;
  private final Timers overdue = new Timers();
  private final Claims claims;
  private final WorkflowCalls workflows;
  private final SenderCalls senders;
  private final KeyCalls keys;
  private final WorkerCalls workers;
  private final Markets markets;
  private final TeamCalls teams;
  private final OperatorCalls operators;
  private final LimitCalls limits;
  private final Uploads uploads;
  private final Readers readers;
  private final MailSender mail;
  private final KindReport kinds;
  private final Map<Class<?>, BiConsumer<PeerId, Call>> rules = new HashMap<>();

  /** The calls whose seals are not committed yet. */
  private final Set<String> sealing = new HashSet<>();

  public CallHandler(Books books, Dispatch dispatch, Forgetting forgetting) {
    this.teams = new TeamCalls(books);
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.answers = books.answers();
    this.queue = dispatch.queue();
    this.chores = dispatch.chores();
    this.state = books.state();
    this.awards = dispatch.awards();
    this.claims = dispatch.claims();
    this.replies = new Replies(books, dispatch);
    this.waiters = new Waiters(answers::send);
    this.submissions = new Submissions(books, dispatch, waiters, replies);
    this.workflows = new WorkflowCalls(books, dispatch, replies);
    this.senders =
        new SenderCalls(books, dispatch.results().lastWaits(), replies, submissions, this::receive);
    this.limits = new LimitCalls(books);
    this.operators = new OperatorCalls(books, dispatch, replies, submissions);
    this.markets = dispatch.markets();
    this.workers = new WorkerCalls(books, dispatch);
    this.keys = new KeyCalls(books, replies);
    this.uploads = new Uploads(books);
    this.readers = new Readers(books, replies);
    this.mail = new MailSender(books, chores);
    this.kinds = new KindReport(books, dispatch, forgetting);
    this.cleanupWaiters = new CleanupWaiters(state, this::get);
    this.groupWaiters = new TaskGroupWaiters(state, answers::send);
    addRules();
    on(ListCall.GetRisks.class, (caller, it) -> replies.listRisks(caller, it, forgetting.risks()));
  }

  private void addRules() {
    on(Call.Submit.class, submissions::submit);
    on(Call.SubmitAfter.class, submissions::submit);
    on(Call.SubmitAfterCall.class, submissions::submit);
    on(KeyCall.GetKey.class, keys::get);
    on(KeyCall.GetBacklogs.class, keys::getBacklogs);
    on(KeyCall.GetBacklogsOf.class, keys::getBacklogsOf);
    on(KeyCall.Skip.class, keys::skip);
    on(KeyCall.GetKeySpace.class, keys::getSpace);
    on(KeyCall.ListKeys.class, keys::list);
    on(KeyCall.ListQueue.class, keys::listQueue);
    on(KeyCall.DeleteKeyState.class, keys::deleteState);
    on(Call.Get.class, this::get);
    on(Call.Cancel.class, (caller, it) -> cancel(caller, it, it.id(), ""));
    on(Call.CancelIfOpen.class, (caller, it) -> cancel(caller, it, it.id(), ""));
    on(Call.Retry.class, (caller, it) -> retry(caller, it, it.id(), ""));
    on(Call.OnBehalf.class, this::onBehalf);
    on(ContentCall.Signal.class, senders::signal);
    on(ContentCall.Post.class, senders::post);
    on(WorkerCall.ReadSteps.class, workflows::read);
    on(
        WorkerCall.Claim.class,
        (caller, it) ->
            claims.add(caller, it, WorkerCall.Load.UNKNOWN, timeAfter(it.waitMillis())));
    on(
        WorkerCall.Bid.class,
        (caller, it) -> claims.add(caller, it.claim(), it.load(), timeAfter(it.waitMillis())));
    on(WorkerCall.GetWorkers.class, workers::list);
    on(WorkerCall.GetBids.class, workers::getBids);
    on(WorkerCall.SetDrained.class, workers::setDrained);
    on(WorkerCall.Withdraw.class, workers::withdraw);
    on(
        WorkerCall.ListReady.class,
        (caller, it) -> answers.send(caller, new ReadyLists(state, queue).listReady(it)));
    on(WorkerCall.Assign.class, this::assign);
    on(
        WorkerCall.Progress.class,
        (caller, it) -> progress(caller, it, it.id(), it.token(), it.progress()));
    on(Call.Glance.class, (caller, it) -> progress(caller, it, it.id(), it.token(), it.progress()));
    on(WorkerCall.GiveBack.class, workflows::giveBack);
    on(WorkerCall.Finish.class, (caller, it) -> workflows.finish(caller, it, false));
    on(WorkerCall.FinishBriefly.class, (caller, it) -> workflows.finish(caller, it.finish(), true));
    on(ListCall.ListTasks.class, replies::list);
    on(ListCall.ListStuck.class, (caller, it) -> answers.send(caller, TaskLists.list(state, it)));
    on(ListCall.MarkEnds.class, operators::markEnds);
    on(ListCall.ListEnds.class, (caller, it) -> answers.send(caller, EndLists.list(state, it)));
    on(OperatorCall.SetPaused.class, this::pause);
    on(
        OperatorCall.GetPaused.class,
        (caller, it) -> answers.send(caller, new Answer.Paused(it.number(), state.paused())));
    on(Call.GetGroup.class, (caller, it) -> getGroup(caller, it, it.group(), it.waitMillis()));
    on(
        ListCall.ListGroups.class,
        (caller, it) ->
            answers.send(
                caller,
                new Answer.Groups(it.number(), state.groups(it.prefix(), it.after(), it.limit()))));
    on(WorkerCall.ListHeld.class, (caller, it) -> answers.send(caller, listHeld(it)));
    on(Call.CancelGroup.class, (caller, it) -> cancelGroup(caller, it, it.group(), ""));
    on(ContentCall.SignalOrStart.class, senders::signalOrStart);
    on(ContentCall.GetReply.class, (caller, it) -> readers.receive(caller, it, it.id()));
    on(ContentCall.ReadStream.class, (caller, it) -> readers.receive(caller, it, it.id()));
    on(ContentCall.PutPiece.class, uploads::put);
    on(ContentCall.GetPiece.class, uploads::get);
    on(ContentCall.FindValue.class, uploads::find);
    on(ListCall.FindTasks.class, replies::list);
    on(OperatorCall.SetTeam.class, teams::set);
    on(OperatorCall.GetTeams.class, teams::list);
    on(OperatorCall.SetCompat.class, operators::setCompat);
    on(
        OperatorCall.GetCompatKinds.class,
        (caller, it) ->
            answers.send(caller, new Answer.CompatKinds(it.number(), state.compat().all())));
    on(OperatorCall.SetRetention.class, operators::setRetention);
    on(
        OperatorCall.GetRetentions.class,
        (caller, it) ->
            answers.send(
                caller, new Answer.Retentions(it.number(), state.kept().retentions().all())));
    on(OperatorCall.ReadHistory.class, operators::readHistory);
    on(OperatorCall.DeclareExact.class, operators::declareExact);
    on(OperatorCall.ListLimits.class, limits::list);
    on(OperatorCall.SetLimit.class, limits::set);
    on(OperatorCall.ResetLimit.class, limits::reset);
    on(OperatorCall.PlanRepair.class, operators::plan);
    on(OperatorCall.RepairTask.class, operators::repair);
    on(
        ListCall.GetCounts.class,
        (caller, it) -> answers.send(caller, kinds.answer(it, clock.stamp())));
    on(
        ListCall.GetActivity.class,
        (caller, it) -> answers.send(caller, kinds.answer(it, clock.stamp())));
    on(
        Call.Deliver.class,
        (caller, it) -> mail.receive(it, answer -> answers.send(caller, answer)));
  }

  private <C extends Call> void on(Class<C> type, BiConsumer<PeerId, C> rule) {
    rules.put(type, (caller, call) -> rule.accept(caller, type.cast(call)));
  }

  public Uploads uploads() {
    return uploads;
  }

  public Readers readers() {
    return readers;
  }

  public MailSender mail() {
    return mail;
  }

  /** Returns whether {@link #tick} has nothing to do while no task is open. */
  public boolean isIdle() {
    return claims.isEmpty() && cleanupWaiters.isEmpty() && mail.isIdle() && uploads.isIdle();
  }

  /** Answers the calls whose wait is over. */
  public void tick(long now) {
    groupWaiters.tick(now);
    cleanupWaiters.tick(now);

    overdue.fire(
        now,
        id ->
            open(id)
                .ifPresent(
                    it -> waiters.answerOverdue(Lookup.withUnread(state, replies.view(it)), now)));
    readers.tick(now);
  }

  /**
   * Answers the calls that wait for the end of a task or of its group.
   *
   * @param task the task before its end, without the steps that came with its result
   * @param hasSteps whether the task may have steps. Only then is the stored record read, because
   *     that searches a page of ended tasks
   */
  public void ended(TaskRecord task, End end, boolean hasSteps) {
    if (waiters.has(task.id())) {
      Optional<TaskRecord> stored = hasSteps ? stored(task, end) : Optional.empty();
      waiters.ended(Lookup.withError(state, stored.orElseGet(() -> task.ended(end))));
    }
    groupWaiters.ended(task.content());
    readers.changed(task.id());
    uploads.ended(task, end);
  }

  private Optional<TaskRecord> stored(TaskRecord task, End end) {
    return state
        .find(task.id())
        .map(TaskRow::record)
        .or(() -> state.ended().find(task.id()))
        .filter(it -> !it.isOpen())
        .or(() ->
            state.kept().findReplaced(task.id(), task.order()).filter(it -> endsLike(it, end)));
  }

  /** Tells a task from the run that a repair has discarded, which has the same order. */
  private static boolean endsLike(TaskRecord kept, End end) {
    return kept.end().filter(it -> it.status() == end.status() && it.at() == end.at()).isPresent();
  }

  public void receive(PeerId caller, Call call) {
    if (call instanceof Call.Seal it) {
      seal(caller, it);
    } else if (!call.needsSeal() || !isSealed(nameOf(caller, call))) {
      rules.getOrDefault(call.getClass(), CallHandler::lacksRule).accept(caller, call);
    }
  }

  private static void lacksRule(PeerId caller, Call call) {
    throw new IllegalArgumentException("no rule for " + call.getClass().getSimpleName());
  }

  private static String nameOf(PeerId caller, Call call) {
    return caller.value() + "/" + call.number();
  }

  private boolean isSealed(String call) {
    return sealing.contains(call) || state.isSealed(call);
  }

  /** Seals a call. Its caller has an answer already, so later copies get none. */
  private void seal(PeerId caller, Call.Seal call) {
    String name = nameOf(caller, call);
    sealing.add(name);
    Draft draft = drafts.latest();
    draft.entry.add(new Change.Seal(name));
    draft.then(verdict -> {
      sealing.remove(name);
      answers.send(caller, new Answer.Sealed(call.number()));
    });
  }

  private Answer.Listed listHeld(WorkerCall.ListHeld call) {
    return Answer.Listed.of(
        call.number(),
        state.heldTasks().stream()
            .filter(task ->
                task.award()
                    .flatMap(it -> it.worker().session())
                    .filter(call.sessions()::contains)
                    .isPresent())
            .limit(call.limit())
            .map(task -> awards.view(task).brief())
            .toList());
  }

  private Optional<TaskRow> open(String id) {
    return state.find(id).filter(task -> task.record().isOpen());
  }

  private void get(PeerId caller, Call.Get call) {
    if (call.waits() && cleanupWaiters.isUndecided(call.id())) {
      cleanupWaiters.add(caller, call, clock.steady());
      return;
    } else if (call.waitMillis() == 0 || open(call.id()).isEmpty()) {
      waiters.remove(call.id(), caller, call.number()); // a submission ends its wait like this
      replies.find(caller, call, call.id());
      return;
    }
    long until = timeAfter(call.waitMillis());
    if (waiters.add(call.id(), caller, call, true, until)) {
      overdue.add(until, call.id());
    }
  }

  /** Returns the time at which a wait is over. */
  private long timeAfter(long waitMillis) {
    return waitMillis == Call.Get.UNTIL_END ? Long.MAX_VALUE : clock.steady() + waitMillis;
  }

  private void onBehalf(PeerId caller, Call.OnBehalf call) {
    // A leader may learn of the level later than the calling peer.
    String by = state.has(Behaviour.NAMED_CALLERS) ? call.caller() : "";
    switch (call.action()) {
      case CANCEL, CANCEL_IF_OPEN -> cancel(caller, call.plain(), call.subject(), by);
      case RETRY -> retry(caller, call.plain(), call.subject(), by);
      case CANCEL_GROUP -> cancelGroup(caller, call.plain(), call.subject(), by);
    }
  }

  private void cancel(PeerId caller, Call call, String id, String by) {
    Optional<TaskRow> task = state.findBrief(id);
    if (task.isEmpty()) {
      replies.find(caller, call, id);
    } else if (task.get().record().isFailedOrStuck()) {
      if (call instanceof Call.Cancel it) {
        cancelFailed(caller, it, state.find(id).orElseThrow(), by);
      } else {
        replies.find(caller, call, id);
      }
    } else if (task.get().isProxy()) { // it stays open until its child has ended
      chores.cancel(task.get(), by, verdict -> replies.find(caller, call, id));
    } else {
      waiters.add(id, caller, call, true, Long.MAX_VALUE);
      chores.cancel(task.get(), by, verdict -> answerIfStopping(caller, call, id));
    }
  }

  private void answerIfStopping(PeerId caller, Call call, String id) {
    if (state.findBrief(id).filter(it -> it.record().isStopping()).isPresent()) {
      waiters.remove(id, caller, call.number());
      replies.find(caller, call, id);
    }
  }

  private void cancelFailed(PeerId caller, Call.Cancel call, TaskRow failed, String by) {
    String id = call.id();
    if (!state.cleanups().canUndo(failed) && !state.stops().reopensForCancel(failed)) {
      replies.find(caller, call, id);
      return;
    }
    Draft draft = drafts.latestWithParent(failed, 0);
    draft.entry.add(by.isEmpty() ? new Change.CancelFailed(id) : new Change.CancelFailedBy(id, by));
    draft.then(verdict -> {
      if (open(id).filter(it -> !it.record().isStopping()).isPresent()) {
        cancel(caller, call, id, by); // a retry came first
      } else {
        replies.find(caller, call, id);
      }
    });
  }

  private void cancelGroup(PeerId caller, Call call, String name, String by) {
    chores.cancelGroup(name, by, () -> getGroup(caller, call, name, CANCEL_ANSWER_MILLIS));
  }

  private void getGroup(PeerId caller, Call call, String name, long waitMillis) {
    Optional<TaskGroup> group = state.group(name);
    if (group.isEmpty()) {
      String message =
          "the mesh keeps no task of the group '%s' (mesh.tasks.retention)".formatted(name);
      answers.refuse(caller, call, Reason.NOT_FOUND, message);
    } else if (group.get().open() == 0 || waitMillis == 0) {
      answers.send(caller, new Answer.FoundGroup(call.number(), group.get()));
    } else {
      groupWaiters.add(name, caller, call.number(), timeAfter(waitMillis));
    }
  }

  /** Runs a task again if it has failed, and answers with its state. */
  private void retry(PeerId caller, Call call, String asked, String by) {
    String id = CleanupView.taskBehind(state, asked);
    Optional<String> refusal = RetryRefusals.of(state, id);
    Optional<TaskRow> failed = state.findBrief(id).filter(it -> it.record().isFailedOrStuck());
    if (failed.isEmpty()) {
      replies.find(caller, call, id);
    } else if (failed.get().hasPassed()) {
      answers.refuse(caller, call, Reason.CONFLICT, RetryRefusals.ofPassed(state, failed.get()));
    } else if (refusal.isPresent()) {
      answers.refuse(caller, call, Reason.CONFLICT, refusal.get());
    } else if (failed.get().record().content().isPayloadUnknown()) {
      String message =
          "task '%s' was migrated or discarded without its payload; submit it again under a new id"
              .formatted(id);
      answers.refuse(caller, call, Reason.INVALID, message);
    } else {
      long watches = (long) failed.get().waits().tasks().size() * LedgerBounds.TOUCH_BYTES;
      Draft draft = drafts.latestWithParent(failed.get(), watches);
      draft.entry.add(by.isEmpty() ? new Change.Reopen(id) : new Change.ReopenBy(id, by));
      draft.then(verdict -> replies.find(caller, call, id));
    }
  }

  /**
   * Assigns a task to a specific peer. The award in the answer shows whether that peer received the
   * task.
   */
  private void assign(PeerId caller, WorkerCall.Assign call) {
    queue
        .assignTo(call.id(), call.peer(), () -> replies.find(caller, call, call.id()))
        .ifPresent(why ->
            answers.refuse(
                caller,
                call,
                Reason.CONFLICT,
                "task '%s' cannot go to peer %s: %s".formatted(call.id(), call.peer(), why)));
  }

  /**
   * Handles a progress report from a program outside the mesh. The fencing token in the answer
   * shows whether the program still holds the task.
   */
  private void progress(PeerId caller, Call call, String id, long token, Optional<String> note) {
    state
        .heldTask(id)
        .map(TaskRow::record)
        .filter(it -> it.accepts(token))
        .ifPresent(it -> awards.onProgress(it, note, clock.steady()));
    replies.find(caller, call, id);
  }

  private void pause(PeerId caller, OperatorCall.SetPaused call) {
    Draft draft = drafts.latest();
    draft.entry.add(new Change.Pause(call.kind(), call.paused()));
    draft.then(verdict -> {
      markets.update();
      if (verdict == Verdict.DONE) {
        answers.send(caller, new Answer.Paused(call.number(), state.paused()));
      } else {
        String message =
            "%s kinds are paused, and kind '%s' cannot be: resume another one first"
                .formatted(state.bounds().pausedKinds(), call.kind());
        answers.refuse(caller, call, Reason.INVALID, message);
      }
    });
  }
}
