package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.decision.Decisions;
import dev.mesh.decision.Proposal;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.DecisionForms;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.swarm.SwarmKeys;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.stream.javadsl.Sink;

/** The tools with which agents propose, vote, and find the decisions that wait for their votes. */
final class ConsensusTool {
  private static final Set<String> APPROVALS = Set.of("true", "approve", "yes");
  private static final int MAX_PENDING = 20;

  /** How long the answer waits until an approved assignment has been carried out. */
  private static final Duration DELIVERY_WAIT = Duration.ofSeconds(3);

  private static final Duration DELIVERY_PAUSE = Duration.ofMillis(100);

  private ConsensusTool() {}

  static CompletionStage<ObjectNode> call(ToolCall call) {
    Decisions decisions = call.mesh.decisions();
    Duration wait = call.waitTime();
    Optional<String> voter =
        call.arguments.has("vote") ? Optional.of(voter(call)) : Optional.empty();
    boolean approves = APPROVALS.contains(call.arguments.path("vote").asText());
    CompletionStage<String> id =
        call.arguments.has("proposal")
            ? propose(call, decisions)
            : CompletableFuture.completedStage(idOf(call));
    return id.thenCompose(it ->
            voter.isEmpty()
                ? CompletableFuture.completedStage(it)
                : decisions.vote(it, voter.get(), approves).thenApply(Decision::id))
        .thenCompose(it -> {
          call.audit.about(it);
          call.audit.changed();
          return decisions.await(it, wait);
        })
        .thenCompose(it -> awaitAssignment(call, it))
        .thenApply(ConsensusTool::write);
  }

  private static ObjectNode write(Decision decision) {
    return DecisionForms.write(decision).put("proposal_id", decision.id());
  }

  /** Waits until an approved assignment has taken effect, so that the agent's next call sees it. */
  private static CompletionStage<Decision> awaitAssignment(ToolCall call, Decision decision) {
    boolean isAssignment = decision.motion().type().equals(Optional.of(Decisions.TASK_ASSIGNMENT));
    if (!isAssignment || !decision.needsDelivery()) {
      return CompletableFuture.completedStage(decision);
    }
    Decisions decisions = call.mesh.decisions();
    return OpenCalls.get(call.system())
        .repeat(DELIVERY_PAUSE)
        .within(DELIVERY_WAIT)
        .until(
            latest -> !latest.needsDelivery(),
            () -> decisions.get(decision.id()).exceptionally(failure -> decision));
  }

  private static String idOf(ToolCall call) {
    return call.text("proposal_id")
        .orElseThrow(() ->
            Problem.invalid(
                "give a 'proposal' to begin a vote, or a 'proposal_id' to vote or to see the outcome"));
  }

  private static CompletionStage<String> propose(ToolCall call, Decisions decisions) {
    call.beginChange(Role.WORK);
    ObjectNode json =
        call.arguments
            .deepCopy()
            .retain("threshold", "deadline")
            .set("body", call.arguments.get("proposal"));
    assignment(call.arguments.get("proposal"))
        .ifPresent(body -> markAsAssignment(json, body, call.swarm().id()));
    call.text("proposal_id").ifPresent(id -> json.put("id", id));
    Proposal proposal = DecisionForms.parse(json, call.mesh.now());
    return call.agents("agents")
        .thenCompose(voters -> {
          if (voters.isEmpty()) {
            throw Problem.invalid(
                "the swarm has no agents that could vote; name the voters in 'agents'");
          }
          return decisions
              .propose(proposal.voters(voters))
              .thenApply(decision -> decision.motion().id());
        });
  }

  /**
   * Returns the proposal as an object, if it assigns a task. The proposal may be JSON in a string.
   */
  private static Optional<ObjectNode> assignment(JsonNode proposal) {
    JsonNode body;
    try {
      body =
          proposal.isTextual()
              ? Json.readTree(proposal.textValue().getBytes(StandardCharsets.UTF_8))
              : proposal;
    } catch (Problem notJson) {
      return Optional.empty();
    }
    return body instanceof ObjectNode fields
            && fields.path(Decisions.TASK_ASSIGNMENT).isTextual()
            && fields.path("assigned_to").isTextual()
        ? Optional.of(fields)
        : Optional.empty();
  }

  /** Lets the mesh carry out the approved proposal. The body then must say where the agent is. */
  private static void markAsAssignment(ObjectNode proposal, ObjectNode body, String swarm) {
    proposal.put("type", Decisions.TASK_ASSIGNMENT);
    if (!swarm.equals(SwarmKeys.DEFAULT_SWARM) && !body.has("swarm")) {
      proposal.set("body", body.deepCopy().put("swarm", swarm));
    }
  }

  /**
   * Returns the caller's name as a voter. A caller without a name of its own may state one in
   * {@code agents}.
   */
  private static String voter(ToolCall call) {
    call.beginChange(Role.WORK);
    List<String> named = call.texts("agents");
    if (call.arguments.has("proposal") || named.isEmpty() || named.contains(ToolCall.ALL)) {
      return call.name();
    }
    List<String> stated = named.stream().map(call::resolve).toList();
    if (stated.size() == 1 && call.agent.name().isEmpty()) {
      return stated.get(0);
    }
    if (!stated.contains(call.name())) {
      throw Problem.forbidden(
          "you are '%s', so you cannot act as '%s'; leave out 'agents' to cast your own vote, and ask the others for theirs with send_message"
              .formatted(call.name(), String.join("', '", stated)));
    }
    return call.name();
  }

  static CompletionStage<ObjectNode> pending(ToolCall call) {
    Decisions decisions = call.mesh.decisions();
    String voter = call.name();
    Duration wait = call.waitTime();
    return decisions
        .awaitingVoteOf(voter)
        .thenCompose(found ->
            found.isEmpty() && !wait.isZero()
                ? decisions
                    .watch()
                    .filter(it -> it.awaitsVoteOf(voter))
                    .takeWithin(wait)
                    .runWith(Sink.headOption(), call.system())
                    .thenCompose(over -> decisions.awaitingVoteOf(voter))
                : CompletableFuture.completedStage(found))
        .thenApply(found -> {
          ObjectNode json = JsonResponses.object();
          json.putArray("proposals")
              .addAll(found.stream().limit(MAX_PENDING).map(ConsensusTool::write).toList());
          return json.put("more", found.size() > MAX_PENDING);
        });
  }
}
