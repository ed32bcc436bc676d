package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.Answer;
import dev.mesh.protocols.tasks.Answer.Reason;
import dev.mesh.protocols.tasks.Call;
import dev.mesh.protocols.tasks.WorkerReport.Result;
import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.Steps;
import dev.mesh.protocols.tasks.ledger.Steps.Step;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.state.TaskRow;
import java.util.List;
import java.util.Optional;

/** Handles the calls that read or extend the history of a task. */
final class WorkflowCalls {
  /** The size of a page of a history. The largest entry fits. */
  private static final int PAGE_BYTES = Steps.MAX_VALUE_BYTES + 1024;

  private final Desk desk;
  private final LedgerState state;
  private final Desk.Parts parts;
  private final Replies replies;
  private final Submissions submissions;

  WorkflowCalls(Desk desk, LedgerState state, Desk.Parts parts, Submissions submissions) {
    this.desk = desk;
    this.state = state;
    this.parts = parts;
    this.replies = parts.replies();
    this.submissions = submissions;
  }

  void signal(PeerId caller, Call.Signal call) {
    Optional<String> kind = state.findBrief(call.id()).map(TaskRow::kind);
    if (kind.isPresent() && !parts.shares().hasRoom(kind.get(), call.value().length(), 1)) {
      replies.refuse(caller, call, Reason.FULL, submissions.whyFull(kind.get()));
      return;
    }
    Draft draft = desk.draft();
    draft.entry.signal(
        call.id(), Step.signal(call.name(), desk.wall(), call.value()), call.signalId());
    draft.then(verdict -> signalled(caller, call, verdict));
  }

  private void signalled(PeerId caller, Call.Signal call, Verdict verdict) {
    if (verdict == Verdict.CONFLICT) {
      String message =
          call.signalId().isPresent()
              ? "task '%s' has the signal '%s' with the id '%s' already, with another value; choose another id"
                  .formatted(call.id(), call.name(), call.signalId().get())
              : "task '%s' has the signal '%s' already, with another value; choose another name, or queue the signal with an id"
                  .formatted(call.id(), call.name());
      replies.refuse(caller, call, Reason.CONFLICT, message);
    } else if (verdict == Verdict.TOO_MANY) {
      String message =
          "task '%s' has no room for the signal '%s': a task can have %d signals with %d bytes; send it again when the handler has continued as new"
              .formatted(call.id(), call.name(), Steps.MAX / 2, Steps.MAX_BYTES);
      replies.refuse(caller, call, Reason.INVALID, message);
    } else {
      replies.find(caller, call, call.id());
    }
  }

  /**
   * Handles a result from a program outside the mesh. The fencing token in the answer shows whether
   * an end or a failure counts. Any other result is answered with {@link Answer.Taken}, or refused.
   */
  void finish(PeerId caller, Call.Finish call) {
    Result result = call.result();
    long startedAt =
        state
            .heldTask(result.id())
            .flatMap(it -> it.record().award())
            .map(it -> it.at())
            .orElse(0L);

    parts
        .results()
        .write(
            result.startedAt(startedAt),
            verdict -> {
              if (result.outcome().isAnsweredWithTask()) {
                replies.find(caller, call, result.id());
              } else if (verdict == Verdict.DONE) {
                replies.answer(caller, new Answer.Taken(call.number()));
              } else {
                refuseRun(caller, call, result.id(), result.token());
              }
            });
  }

  /** Answers with a page of the history, which has all timers that are over. */
  void read(PeerId caller, Call.ReadSteps call) {
    if (historyOf(call).filter(it -> it.hasDueTimer(desk.now())).isPresent()) {
      Draft draft = desk.draft();
      draft.entry.record(call.id(), call.token(), List.of());
      draft.then(verdict -> answerPage(caller, call));
    } else {
      answerPage(caller, call);
    }
  }

  private Optional<Steps> historyOf(Call.ReadSteps call) {
    return state.openTask(call.id()).filter(it -> it.accepts(call.token())).map(TaskRecord::steps);
  }

  private void answerPage(PeerId caller, Call.ReadSteps call) {
    historyOf(call)
        .ifPresentOrElse(
            steps -> {
              List<Step> page = steps.page(call.from(), PAGE_BYTES);
              boolean isCut = call.from() + page.size() < steps.finished().size();
              replies.answer(caller, new Answer.History(call.number(), page, isCut));
            },
            () -> refuseRun(caller, call, call.id(), call.token()));
  }

  private void refuseRun(PeerId caller, Call call, String id, long token) {
    String message = "the run of task '%s' with token %d is over; drop your work on it";
    replies.refuse(caller, call, Reason.CONFLICT, message.formatted(id, token));
  }
}
