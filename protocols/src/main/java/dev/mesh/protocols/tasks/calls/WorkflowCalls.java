package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.DiskShares;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.Endings;
import dev.mesh.protocols.tasks.books.ValueChecks;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.caller.LedgerCalls;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.Results;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.EntryNames;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.spec.Serial;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.state.CleanupView;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.table.TaskRow;
import dev.mesh.protocols.tasks.workflows.ChildProxies;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Handles the calls that read or extend the history of a task. */
final class WorkflowCalls {
  private final LedgerClock clock;
  private final Drafts drafts;
  private final Endings endings;
  private final DiskShares shares;
  private final ValueReferences references;
  private final AnswerQueue answers;
  private final TaskQueue queue;
  private final Awards awards;
  private final Results results;
  private final LedgerState state;
  private final Replies replies;
  private final Submissions submissions;
  private final BiConsumer<PeerId, Call> again;

  /**
   * @param again handles a call once more, from its beginning
   */
  WorkflowCalls(
      Books books,
      Dispatch dispatch,
      Replies replies,
      Submissions submissions,
      BiConsumer<PeerId, Call> again) {
    this.again = again;
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.endings = books.endings();
    this.shares = books.shares();
    this.references = books.references();
    this.answers = books.answers();
    this.queue = dispatch.queue();
    this.awards = dispatch.awards();
    this.results = dispatch.results();
    this.state = books.state();
    this.replies = replies;
    this.submissions = submissions;
  }

  /** Sends a signal to its task or, after a cancel, to the clean-up that runs the same handler. */
  void signal(PeerId caller, ContentCall.Signal call) {
    String id = state.findBrief(call.id()).isPresent() ? call.id() : receiverAfterEnd(call);
    send(
        caller,
        new ContentCall.Signal(
            call.number(), id, call.name(), call.signalId(), call.value(), call.isBrief()));
  }

  void signalOrStart(PeerId caller, ContentCall.SignalOrStart call) {
    ContentCall.Signal signal = call.signal();
    String id = signal.id();
    Optional<Answer.Refused> refusal = objection(call);
    if (refusal.isPresent()) {
      answers.send(caller, refusal.get());
      return;
    }
    String kind = call.content().readKind();
    int bytes = LedgerCalls.bytesOf(call);
    long work =
        state
            .findBrief(id)
            .map(it -> (long) it.weight())
            .orElse(state.isKnown(id) ? state.bounds().lotBytes() : LedgerBounds.TOUCH_BYTES);
    Runnable release = submissions.reserve(id);
    shares.addUncommitted(kind, bytes);
    Draft draft = drafts.latest(work + bytes);
    draft.entry.add(
        new Change.SignalOrStart(
            id,
            call.content(),
            HistoryEntry.signal(signal.name(), clock.wall(), signal.value()),
            signal.signalId().orElseThrow()));
    draft.then(
        verdict -> {
          release.run();
          shares.addUncommitted(kind, -bytes);
          endings.signalled();
          Optional<TaskRow> started =
              state.findBrief(id).filter(it -> verdict == Verdict.DONE && it.record().isOpen());
          if (started.isPresent()) {
            answers.send(
                caller,
                new Answer.Found(
                    call.number(),
                    replies.view(state.find(id).orElseThrow()).withoutPayload(),
                    false));
          } else if (verdict != Verdict.STALE) {
            signalled(caller, signal, verdict);
          } else { // an obstacle may have lasted only to the end of the entry
            state
                .kept()
                .obstacleToStart(id, kind)
                .ifPresentOrElse(
                    why -> answers.refuse(caller, call, Reason.CONFLICT, why),
                    () -> again.accept(caller, call));
          }
        });
  }

  private Optional<Answer.Refused> objection(ContentCall.SignalOrStart call) {
    ContentCall.Signal signal = call.signal();
    TaskSpec.checkReadable(call.content().spec());
    TaskSpec spec = call.content().readSpec();
    Optional<String> invalid =
        signal.signalId().isEmpty()
                || !spec.after().isEmpty()
                || spec.serial().filter(it -> it.mode() != Serial.Mode.QUEUE).isPresent()
            ? Optional.of(
                "a signal that starts task '%s' needs an id, and the task can have no predecessors, debounce or singleton; submit the task first"
                    .formatted(signal.id()))
            : references
                .refusal(signal.value())
                .or(() -> references.refusal(call.content().payload()));
    Optional<TaskRow> open = state.findBrief(signal.id()).filter(it -> it.record().isOpen());
    if (invalid.isPresent()) {
      return Optional.of(new Answer.Refused(call.number(), Reason.INVALID, invalid.get()));
    } else if (open.isPresent()) {
      return open.filter(it -> !hasRoom(it, signal))
          .map(
              it -> new Answer.Refused(call.number(), Reason.FULL, submissions.whyFull(it.kind())));
    }
    return submissions.objection(
        new Call.Submit(call.number(), signal.id(), call.content(), false),
        spec,
        call.content().readKind(),
        LedgerCalls.bytesOf(call));
  }

  /** A signal that is repeated may have let the clean-up end already. */
  private String receiverAfterEnd(ContentCall.Signal call) {
    if (!state.has(Behaviour.SIGNALS_TO_CLEANUP)) {
      return call.id();
    }
    String entry =
        call.signalId()
            .map(it -> EntryNames.sent(call.name(), it))
            .orElse(HistoryEntry.signalName(call.name()));
    Cleanups cleanups = state.cleanups();
    return cleanups
        .findOpen(call.id())
        .or(() -> cleanups.findEndedWith(call.id(), entry))
        .orElseGet(() -> CleanupView.taskBehind(state, call.id()));
  }

  private void send(PeerId caller, ContentCall.Signal call) {
    Optional<TaskRow> task = state.findBrief(call.id());
    String kind = task.map(TaskRow::kind).orElse("");
    int bytes = call.value().length();
    Optional<String> missing = references.refusal(call.value());
    if (missing.isPresent()) {
      answers.refuse(caller, call, Reason.INVALID, missing.get());
      return;
    } else if (task.filter(TaskRow::isProxy).isPresent()) {
      String child = ChildProxies.childOf(state.find(call.id()).orElseThrow().record()).orElse("");
      answers.refuse(
          caller,
          call,
          Reason.INVALID,
          "task '%s' only stands in for a child with a key; send the signal to '%s'"
              .formatted(call.id(), child));
      return;
    } else if (task.filter(it -> it.record().isOpen() && !hasRoom(it, call)).isPresent()) {
      answers.refuse(caller, call, Reason.FULL, submissions.whyFull(kind));
      return;
    }
    shares.addUncommitted(kind, bytes);
    Draft draft = task.map(it -> drafts.latest(it, bytes)).orElseGet(drafts::latest);
    HistoryEntry signal = HistoryEntry.signal(call.name(), clock.wall(), call.value());
    draft.entry.add(
        call.signalId()
            .<Change>map(it -> new Change.QueueSignal(call.id(), signal, it))
            .orElseGet(() -> new Change.Signal(call.id(), signal)));
    draft.then(
        verdict -> {
          shares.addUncommitted(kind, -bytes);
          endings.signalled();
          signalled(caller, call, verdict);
        });
  }

  /**
   * A signal that its handler waits for is stored like a step, because the task needs it to end.
   */
  private boolean hasRoom(TaskRow task, ContentCall.Signal call) {
    return shares.hasRoom(task.kind(), call.value().length(), 1)
        || task.record().history().unfinishedWait().stream()
            .flatMap(wait -> wait.entries().stream())
            .anyMatch(
                it -> EntryKind.SIGNAL.matches(it) && EntryNames.signalOf(it).equals(call.name()));
  }

  private void signalled(PeerId caller, ContentCall.Signal call, Verdict verdict) {
    if (verdict == Verdict.CONFLICT) {
      String message =
          call.signalId().isPresent()
              ? "task '%s' has the signal '%s' with the id '%s' already, with another value; choose another id"
                  .formatted(call.id(), call.name(), call.signalId().get())
              : "task '%s' has the signal '%s' already, with another value; choose another name, or queue the signal with an id"
                  .formatted(call.id(), call.name());
      answers.refuse(caller, call, Reason.CONFLICT, message);
    } else if (verdict == Verdict.TOO_MANY) {
      String message =
          "task '%s' has no room for the signal '%s': a task can have %s signals with %s bytes, and %s bytes of large values; send it again when the handler has continued as new"
              .formatted(
                  call.id(),
                  call.name(),
                  state.bounds().historyEntries() / 2,
                  state.bounds().historyBytes(),
                  state.bounds().largeBytes());
      answers.refuse(caller, call, Reason.INVALID, message);
    } else if (verdict == Verdict.STALE && state.openTask(call.id()).isPresent()) {
      again.accept(caller, call); // a later change of the same entry has opened the task

    } else {
      replies.find(caller, call, call.id());
    }
  }

  /**
   * Handles a result from a program outside the mesh. The fencing token in the answer shows whether
   * an end or a failure counts. Any other result is answered with {@link Answer.Taken}, or refused.
   *
   * @param isBrief see {@link WorkerCall.FinishBriefly}
   */
  void finish(PeerId caller, WorkerCall.Finish call, boolean isBrief) {
    Result result = call.result();
    Optional<String> refusal =
        runOf(result.id(), result.token())
            .flatMap(
                it ->
                    NameChecks.refusal(it.record().history(), result)
                        .or(
                            () ->
                                ValueChecks.missingValue(
                                    result, it.record().history(), references)));
    if (refusal.isPresent()) {
      answers.refuse(caller, call, Reason.INVALID, refusal.get());
      return;
    }
    long startedAt =
        state
            .heldTask(result.id())
            .flatMap(it -> it.record().award())
            .map(it -> it.at())
            .orElse(0L);

    Optional<Long> order = state.findBrief(result.id()).map(it -> it.record().order());
    results.receive(
        result.startedAt(startedAt),
        verdict -> {
          boolean needsNoTask =
              isBrief && result.outcome() == Outcome.SUCCESS && verdict == Verdict.DONE;
          if (result.outcome().isAnsweredWithTask() && !needsNoTask) {
            answerWithTask(caller, call, order.filter(any -> verdict == Verdict.DONE));
          } else if (verdict == Verdict.DONE) {
            boolean isStopping =
                result.outcome() == Outcome.STEP && state.stops().mustTellRun(result.id());
            answers.send(
                caller,
                isStopping ? new Answer.Stopping(call.number()) : new Answer.Taken(call.number()));
          } else {
            refuseRun(caller, call, result.id(), result.token());
          }
        });
  }

  /** Answers with the task that a result has ended, although a later one may have its id. */
  private void answerWithTask(PeerId caller, WorkerCall.Finish call, Optional<Long> order) {
    String id = call.result().id();
    order
        .filter(it -> state.findBrief(id).filter(next -> next.record().order() != it).isPresent())
        .flatMap(it -> state.kept().findReplaced(id, it))
        .filter(it -> it.award().filter(run -> run.token() == call.result().token()).isPresent())
        .ifPresentOrElse(
            it -> answers.send(caller, Lookup.found(call, Answer.TaskView.of(it))),
            () -> replies.find(caller, call, id));
  }

  /** Takes a task back from a program that no longer works on it, and answers with the task. */
  void giveBack(PeerId caller, WorkerCall.GiveBack call) {
    String id = call.id();
    Runnable then =
        () -> results.stopped().runEnded(id, call.token(), () -> replies.find(caller, call, id));
    state
        .heldTask(id)
        .map(TaskRow::record)
        .filter(it -> it.accepts(call.token()))
        .ifPresentOrElse(it -> awards.leftBy(it, then), then);
  }

  /** Answers with a page of the history, which has all timers that are over. */
  void read(PeerId caller, WorkerCall.ReadSteps call) {
    Optional<TaskRow> task =
        runOf(call.id(), call.token())
            .filter(it -> it.record().history().hasDueTimer(clock.steady()));
    if (task.isPresent()) {
      Draft draft = drafts.latest(task.get(), 0);
      draft.entry.add(new Change.CarryOut(call.id(), call.token(), results.stopped().noEntries()));
      draft.then(verdict -> answerPage(caller, call));
    } else {
      answerPage(caller, call);
    }
  }

  private Optional<TaskRow> runOf(String id, long token) {
    return state.find(id).filter(it -> it.record().accepts(token));
  }

  private void answerPage(PeerId caller, WorkerCall.ReadSteps call) {
    runOf(call.id(), call.token())
        .ifPresentOrElse(
            task -> {
              queue.caches().reads(task.record(), call.from());
              replies.history(caller, call, task.record(), call.from());
            },
            () -> refuseRun(caller, call, call.id(), call.token()));
  }

  private void refuseRun(PeerId caller, Call call, String id, long token) {
    String message = "the run of task '%s' with token %s is over; drop your work on it";
    answers.refuse(caller, call, Reason.CONFLICT, message.formatted(id, token));
  }
}
