package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.ledger.LimitUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.protocols.tasks.queues.LimitOverrides;
import java.util.List;

/** Handles the calls that list and override limits. */
record LimitCalls(Books books) {
  void list(PeerId caller, OperatorCall.ListLimits call) {
    List<LimitUse> found =
        books
            .state()
            .limitKeys()
            .list(call.prefix(), call.after(), call.maxKeys(), books.clock().steady());
    books.answers().send(caller, new Answer.Limits(call.number(), found));
  }

  void set(PeerId caller, OperatorCall.SetLimit call) {
    write(caller, call, call.limit().key(), new Change.SetLimit(call.limit()));
  }

  void reset(PeerId caller, OperatorCall.ResetLimit call) {
    write(caller, call, call.key(), new Change.ResetLimit(call.key()));
  }

  private void write(PeerId caller, Call call, String key, Change change) {
    Draft draft = books.drafts().latest();
    draft.entry.add(change);
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        books.answers().send(caller, new Answer.Taken(call.number()));
      } else {
        books
            .answers()
            .refuse(
                caller,
                call,
                Answer.Reason.INVALID,
                "%s limits are set, so there is no room for '%s'; reset another limit first"
                    .formatted(LimitOverrides.MAX, key));
      }
    });
  }
}
