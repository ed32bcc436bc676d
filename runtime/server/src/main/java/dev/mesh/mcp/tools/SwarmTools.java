package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.agents.Presence;
import dev.mesh.client.operator.Status;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.swarm.Reservations;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.wire.JsonFields;
import dev.mesh.wire.Wire;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The tools that open, show and end a swarm. */
final class SwarmTools {
  private static final int DEFAULT_MAX_AGENTS = 8;
  private static final String TOPOLOGY = "mesh";

  private SwarmTools() {}

  static CompletionStage<ObjectNode> init(ToolCall call) {
    Optional<Integer> maxAgents = JsonFields.integer(call.arguments, "maxAgents");
    return call.swarm()
        .updateRoster(it -> new Roster(maxAgents.orElse(defaultLimit(it)), it.sessions()))
        .thenCompose(opened -> status(call))
        .thenApply(json -> {
          call.text("topology")
              .filter(it -> !it.equals(TOPOLOGY))
              .ifPresent(it ->
                  json.withArrayProperty("notes")
                      .add(
                          "the topology '%s' is not supported: all peers and agents are equal"
                              .formatted(it)));
          call.text("strategy")
              .ifPresent(it ->
                  json.withArrayProperty("notes")
                      .add(
                          "the strategy '%s' has no effect: peers bid for tasks, and agents claim them"
                              .formatted(it)));
          return json;
        });
  }

  /**
   * Returns the maximum number of agents to use if the call specifies no limit. An existing limit
   * is kept. Otherwise the limit is the default or the current number of agents, whichever is
   * larger.
   */
  private static int defaultLimit(Roster roster) {
    return roster.maxAgents() < Roster.MAX_AGENTS
        ? roster.maxAgents()
        : Math.max(DEFAULT_MAX_AGENTS, roster.sessions().size());
  }

  static CompletionStage<ObjectNode> status(ToolCall call) {
    Swarm swarm = call.swarm();
    ObjectNode json = JsonResponses.object().put("swarmId", swarm.id()).put("topology", TOPOLOGY);
    json.set("peers", Wire.write(call.mesh.peers()));
    CompletionStage<ObjectNode> members =
        swarm
            .agents()
            .thenCompose(roster ->
                swarm
                    .updateReservations(UnaryOperator.identity())
                    .thenCombine(
                        swarm.presence().read(), (paths, seen) -> write(roster, paths, seen)))
            .exceptionally(failure ->
                JsonResponses.object()
                    .put("agentsUnknownBecause", Problem.of(failure).getMessage()));
    return call.mesh
        .diagnose()
        .thenCombine(
            members,
            (diagnosis, known) ->
                json.<ObjectNode>setAll(known)
                    .set("health", Wire.write(Status.Findings.of(diagnosis))));
  }

  private static ObjectNode write(
      Roster roster, Reservations reservations, Presence.Sightings seen) {
    ObjectNode json = agents(roster);
    ArrayNode presence = json.putArray("presence");
    roster
        .sessions()
        .forEach((name, session) -> seen.put(session, presence.addObject().put("name", name)));
    return json.put("maxAgents", roster.maxAgents())
        .set("reservations", PathTool.write(reservations.all()));
  }

  private static ObjectNode agents(Roster roster) {
    ObjectNode json = JsonResponses.object();
    roster.sessions().keySet().forEach(json.putArray("agents")::add);
    return json;
  }

  static CompletionStage<ObjectNode> end(ToolCall call) {
    Swarm swarm = call.swarm();
    return swarm.end().thenApply(former -> agents(former).put("swarmId", swarm.id()));
  }
}
