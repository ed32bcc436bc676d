package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.bids.Markets;
import dev.mesh.protocols.tasks.bids.WorkerViews;
import dev.mesh.protocols.tasks.books.AnswerQueue;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.dispatch.Awards;
import dev.mesh.protocols.tasks.dispatch.Claims;
import dev.mesh.protocols.tasks.dispatch.Dispatch;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.WorkerCall;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.table.Drains;
import java.util.List;

/** Handles the calls that show or drain workers, or withdraw a claim. */
final class WorkerCalls {
  private final LedgerState state;
  private final Drafts drafts;
  private final AnswerQueue answers;
  private final Markets markets;
  private final Claims claims;
  private final Awards awards;
  private final WorkerViews views;

  WorkerCalls(Books books, Dispatch dispatch) {
    this.state = books.state();
    this.drafts = books.drafts();
    this.answers = books.answers();
    this.markets = dispatch.markets();
    this.claims = dispatch.claims();
    this.awards = dispatch.awards();
    this.views = new WorkerViews(books, markets);
  }

  void withdraw(PeerId caller, WorkerCall.Withdraw call) {
    claims.withdraw(call.worker());
    awards.withdraw(call);
    answers.send(caller, new Answer.Claimed(call.number(), List.of()));
  }

  void list(PeerId caller, WorkerCall.GetWorkers call) {
    answers.send(caller, views.answer(call));
  }

  void getBids(PeerId caller, WorkerCall.GetBids call) {
    answers.send(
        caller,
        markets.bids(
            call,
            state
                .findBrief(call.id())
                .filter(it -> it.record().isOpen() && !it.record().isHeld())));
  }

  void setDrained(PeerId caller, WorkerCall.SetDrained call) {
    Drafts.Draft draft = drafts.latest();
    draft.entry.add(new Change.SetDrained(call.worker(), call.isDrained()));
    draft.then(verdict -> {
      markets.update();
      String full =
          "%s workers are drained, and '%s' cannot be; undo the drains of workers that have gone, which 'mesh workers' lists"
              .formatted(Drains.MAX, call.worker());
      answers.send(
          caller,
          verdict == Verdict.DONE
              ? new Answer.Taken(call.number())
              : new Answer.Refused(call.number(), Answer.Reason.INVALID, full));
    });
  }
}
