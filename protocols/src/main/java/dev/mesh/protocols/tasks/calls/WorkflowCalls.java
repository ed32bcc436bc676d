package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.ValueChecks;
import dev.mesh.protocols.tasks.books.ValueReferences;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.dispatch.Results;
import dev.mesh.protocols.tasks.dispatch.TaskQueue;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.messages.WorkerReport.Outcome;
import dev.mesh.protocols.tasks.messages.WorkerReport.Result;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.Lookup;
import dev.mesh.protocols.tasks.table.TaskRow;
import java.util.Optional;

/** Handles the calls that read or extend the history of a task. */
final class WorkflowCalls {
  private final LedgerClock clock;
  private final Drafts drafts;
  private final ValueReferences references;
  private final AnswerQueue answers;
  private final TaskQueue queue;
  private final Awards awards;
  private final Results results;
  private final LedgerState state;
  private final Replies replies;

  WorkflowCalls(Books books, Dispatch dispatch, Replies replies) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.references = books.references();
    this.answers = books.answers();
    this.queue = dispatch.queue();
    this.awards = dispatch.awards();
    this.results = dispatch.results();
    this.state = books.state();
    this.replies = replies;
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
            .flatMap(it ->
                NameChecks.refusal(it.record().history(), result)
                    .or(() -> ValueChecks.missingValue(result, it.record().history(), references)));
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
