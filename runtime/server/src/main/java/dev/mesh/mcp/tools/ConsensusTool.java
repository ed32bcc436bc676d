package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.json.DecisionJson;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tool {@code daa_consensus}: proposes, votes, or reads a decision. */
final class ConsensusTool {
  private static final Set<String> APPROVALS = Set.of("true", "approve", "yes");

  private ConsensusTool() {}

  static CompletionStage<ObjectNode> call(ToolCall call) {
    Decisions decisions = call.started(call.mesh.decisions());
    Duration wait = call.waitTime();
    CompletionStage<String> id =
        call.arguments.has("proposal")
            ? propose(call, decisions)
            : CompletableFuture.completedStage(idOf(call));
    return id.thenCompose(
            it -> vote(call, decisions, it).thenCompose(voted -> decisions.await(it, wait)))
        .thenApply(
            decision -> DecisionJson.write(decision).put("proposal_id", decision.motion().id()));
  }

  private static String idOf(ToolCall call) {
    return call.text("proposal_id")
        .orElseThrow(
            () ->
                Problem.invalid(
                    "give a 'proposal' to begin a vote, or a 'proposal_id' to vote or to see the outcome"));
  }

  private static CompletionStage<String> propose(ToolCall call, Decisions decisions) {
    call.agent.caller().checkRole(Role.WORK);
    ObjectNode json =
        call.arguments
            .deepCopy()
            .retain("threshold", "deadline")
            .set("body", call.arguments.get("proposal"));
    call.text("proposal_id").ifPresent(id -> json.put("id", id));
    Proposal proposal = DecisionJson.parse(json);
    return call.agents("agents")
        .thenCompose(
            voters -> {
              if (voters.isEmpty()) {
                throw Problem.invalid(
                    "the swarm has no agents that could vote; name the voters in 'agents'");
              }
              return decisions
                  .propose(proposal.voters(voters))
                  .thenApply(decision -> decision.motion().id());
            });
  }

  private static CompletionStage<?> vote(ToolCall call, Decisions decisions, String id) {
    if (!call.arguments.has("vote")) {
      return CompletableFuture.completedStage(null);
    }
    call.agent.caller().checkRole(Role.WORK);
    return decisions.vote(id, voter(call), APPROVALS.contains(call.arguments.get("vote").asText()));
  }

  /**
   * Returns the voter. In a vote on an existing proposal, the argument {@code agents} may name the
   * voter.
   */
  private static String voter(ToolCall call) {
    List<String> named = call.texts("agents");
    boolean namesVoter =
        !call.arguments.has("proposal") && named.size() == 1 && !named.contains(ToolCall.ALL);
    return namesVoter
        ? call.agent.caller().actingAs(Optional.of(call.resolve(named.get(0)))).orElseThrow()
        : call.name();
  }
}
