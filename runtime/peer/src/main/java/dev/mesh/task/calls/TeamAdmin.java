package dev.mesh.task.calls;

import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.Team;
import dev.mesh.protocols.tasks.data.TeamUse;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.OperatorCall;
import dev.mesh.task.actor.LedgerClient;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/** Sets and reads the teams and their quotas. Every ledger has its own list. */
public record TeamAdmin(LedgerClient ledgers) {
  private static final String FEATURE = "quotas of teams";

  /** Changes a team in all ledgers. After a failure, only some may have the change. */
  public CompletionStage<Void> set(Team change) {
    return ledgers
        .needing(
            Behaviour.TEAMS,
            FEATURE,
            () -> ledgers.callAll(number -> new OperatorCall.SetTeam(number, change)))
        .thenRun(() -> {});
  }

  /** Returns the teams that all ledgers know, by their names in alphabetical order. */
  public CompletionStage<Map<String, TeamUse>> list() {
    return ledgers
        .needing(Behaviour.TEAMS, FEATURE, () -> ledgers.callAll(OperatorCall.GetTeams::new))
        .thenApply(TeamAdmin::merge);
  }

  private static Map<String, TeamUse> merge(List<Answer> answers) {
    Map<String, TeamUse> teams = new TreeMap<>();
    Map<String, Integer> copies = new TreeMap<>();
    for (Answer answer : answers) {
      for (TeamUse it : ((Answer.Teams) answer).teams()) {
        teams.merge(it.team().name(), it, TeamUse::plus);
        copies.merge(it.team().name(), 1, Integer::sum);
      }
    }
    teams.keySet().removeIf(it -> copies.get(it) < answers.size());
    return teams;
  }
}
