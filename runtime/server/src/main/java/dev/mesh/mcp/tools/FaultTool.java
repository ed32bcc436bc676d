package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.operator.PeerInfo;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.task.TaskClaims;
import dev.mesh.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The tool {@code daa_fault_tolerance}: checks an agent or a peer, or takes work away from it. */
final class FaultTool {
  private static final String RECOVERED =
      "the agent's lease has ended: its tasks are awarded again, and its paths are free";

  private static final String GONE =
      "the agent's 'mesh mcp' has ended, or reaches no peer; the agent keeps its seat, tasks and paths until its lease ends, unless failover_recovery frees them";

  private FaultTool() {}

  /**
   * Looks for a peer with the id, then for an agent with a lease, then for a peer with the name. A
   * check of a peer also works without a majority, which the list of agents needs.
   */
  static CompletionStage<ObjectNode> call(ToolCall call) {
    String id = call.resolve(call.required("agentId", "reviewer"));
    boolean isFailover = call.text("strategy").equals(Optional.of("failover_recovery"));
    Optional<PeerInfo> peer = call.mesh.peers().stream().filter(it -> it.id().equals(id)).findAny();
    if (peer.isPresent()) {
      return forPeer(call, peer.get(), isFailover);
    }
    if (isFailover) {
      call.beginChange(call.agent.name().equals(Optional.of(id)) ? Role.WORK : Role.ADMIN);
    }
    List<PeerInfo> named =
        call.mesh.peers().stream().filter(it -> new PeerId(it.id()).name().equals(id)).toList();
    return call.swarm()
        .agents()
        .exceptionallyCompose(failure ->
            !isFailover && !named.isEmpty()
                ? CompletableFuture.completedStage(Roster.EMPTY)
                : CompletableFuture.failedStage(failure))
        .thenCompose(roster -> {
          if (roster.sessionOf(id).isPresent()) {
            return forAgent(call, id, roster.sessionOf(id).get(), isFailover);
          } else if (!named.isEmpty()) {
            return forPeer(call, onlyOne(id, named), isFailover);
          } else if (isFailover) {
            return forFormerAgent(call, id, roster);
          }
          throw new Problem(404, "not-found", unknown(call, id, roster));
        });
  }

  private static PeerInfo onlyOne(String name, List<PeerInfo> peers) {
    if (peers.size() > 1) {
      throw Problem.invalid(
          "more than one peer has the name '%s'; give one of the ids %s"
              .formatted(name, peers.stream().map(PeerInfo::id).toList()));
    }
    return peers.get(0);
  }

  private static CompletionStage<ObjectNode> forPeer(
      ToolCall call, PeerInfo peer, boolean isFailover) {
    ObjectNode json = Wire.write(peer).put("type", "peer");
    if (!isFailover) {
      return CompletableFuture.completedStage(json);
    }
    call.beginChange(Role.ADMIN);
    return call.mesh
        .operate(it -> it.drain(new PeerId(peer.id()), true))
        .thenApply(it -> json.put("done", it.message()));
  }

  private static CompletionStage<ObjectNode> forAgent(
      ToolCall call, String name, String session, boolean isFailover) {
    return call.tasks()
        .claims()
        .claimable(Set.of(call.defaultKind()), Set.of(), Optional.of(session))
        .thenCompose(tasks -> {
          ObjectNode json = agent(name, isFailover ? "left" : "up");
          tasks.held().stream().map(TaskClaims.Preview::id).forEach(json.putArray("tasks")::add);
          if (tasks.moreHeld()) {
            json.put("moreTasks", true);
          }
          return isFailover
              ? call.swarm().expel(name, session).thenApply(done -> json.put("done", RECOVERED))
              : call.swarm()
                  .presence()
                  .read()
                  .thenApply(seen ->
                      seen.put(session, seen.isGone(session) ? json.put("note", GONE) : json));
        });
  }

  /** Answers for a name without a lease. The swarm does not remember its former agents. */
  private static CompletionStage<ObjectNode> forFormerAgent(
      ToolCall call, String name, Roster roster) {
    ObjectNode json = agent(name, "left");
    json.putArray("tasks");
    json.put("note", unknown(call, name, roster));
    return call.swarm()
        .updateReservations(UnaryOperator.identity())
        .thenApply(rest -> json.put("done", RECOVERED));
  }

  private static ObjectNode agent(String name, String status) {
    return JsonResponses.object().put("id", name).put("type", "agent").put("status", status);
  }

  private static String unknown(ToolCall call, String name, Roster roster) {
    return "'%s' is neither a peer nor an agent with a lease, so it holds no task and no path; the agents are %s, and the peers are %s"
        .formatted(
            name,
            roster.sessions().keySet(),
            call.mesh.peers().stream().map(PeerInfo::id).toList());
  }
}
