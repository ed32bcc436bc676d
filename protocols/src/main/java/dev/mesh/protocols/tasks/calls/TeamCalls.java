package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.books.TeamSpace;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.LedgerEntry.Verdict;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import java.util.List;

/** Handles the calls that set and list the teams. */
record TeamCalls(Books books) {
  void set(PeerId caller, OperatorCall.SetTeam call) {
    Draft draft = books.drafts().latest();
    draft.entry.add(new Change.SetTeam(call.team()));
    draft.then(verdict -> {
      if (verdict == Verdict.DONE) {
        books.answers().send(caller, new Answer.Taken(call.number()));
      } else {
        String message =
            "the mesh knows %s teams, so team '%s' shares the space of the kinds without a team; use the name of an earlier team"
                .formatted(Team.MAX, call.team().name());
        books.answers().refuse(caller, call, Answer.Reason.INVALID, message);
      }
    });
  }

  void list(PeerId caller, OperatorCall.GetTeams call) {
    TeamSpace space = new TeamSpace(books.state(), books.ledger().count());
    List<TeamUse> teams =
        books.state().teams().all().stream()
            .map(it ->
                new TeamUse(
                    it, books.shares().usedByTeam(it.name()), space.endedBytesOf(it.name())))
            .toList();
    books.answers().send(caller, new Answer.Teams(call.number(), teams));
  }
}
