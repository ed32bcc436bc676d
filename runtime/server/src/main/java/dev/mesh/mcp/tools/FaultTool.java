package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.PeerJson;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.task.TaskClaims;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The tool {@code daa_fault_tolerance}: checks an agent or a peer, or takes work away from it. */
final class FaultTool {
  private FaultTool() {}

  static CompletionStage<ObjectNode> call(ToolCall call) {
    String id = call.resolve(call.required("agentId", "reviewer"));
    boolean isFailover = call.text("strategy").equals(Optional.of("failover_recovery"));
    Optional<MeshApi.Peer> peer =
        call.mesh.peers().stream().filter(it -> it.id().equals(id)).findAny();
    return peer.isPresent()
        ? forPeer(call, peer.get(), isFailover)
        : forAgent(call, id, isFailover);
  }

  private static CompletionStage<ObjectNode> forPeer(
      ToolCall call, MeshApi.Peer peer, boolean isFailover) {
    ObjectNode json = PeerJson.write(peer).put("type", "peer");
    if (!isFailover) {
      return CompletableFuture.completedStage(json);
    }
    call.agent.caller().checkRole(Role.ADMIN);
    return call.started(call.mesh.registry())
        .drain(peer.id(), true)
        .thenApply(it -> json.put("done", it.message()));
  }

  private static CompletionStage<ObjectNode> forAgent(
      ToolCall call, String name, boolean isFailover) {
    if (isFailover) {
      call.agent
          .caller()
          .checkRole(call.agent.name().equals(Optional.of(name)) ? Role.WORK : Role.ADMIN);
    }
    Swarm swarm = call.swarm();
    return swarm
        .agents()
        .thenCompose(
            roster -> {
              String session =
                  roster.sessionOf(name).orElseThrow(() -> unknown(call, name, roster));
              return call.tasks()
                  .claims()
                  .ready(Set.of(), Optional.of(session))
                  .thenCompose(
                      tasks -> {
                        ObjectNode json =
                            JsonResponses.object()
                                .put("id", name)
                                .put("type", "agent")
                                .put("status", "up");
                        tasks.held().stream()
                            .map(TaskClaims.Preview::id)
                            .forEach(json.putArray("tasks")::add);
                        return isFailover
                            ? swarm
                                .expel(name, session)
                                .thenApply(
                                    done ->
                                        json.put("status", "left")
                                            .put(
                                                "done",
                                                "the agent's lease has ended: its tasks are awarded again, and its paths are free"))
                            : CompletableFuture.completedStage(json);
                      });
            });
  }

  private static Problem unknown(ToolCall call, String name, Roster roster) {
    return new Problem(
        404,
        "not-found",
        "'%s' is neither a peer nor an agent with a lease, so it holds no task; the agents are %s, and the peers are %s"
            .formatted(
                name,
                roster.sessions().keySet(),
                call.mesh.peers().stream().map(MeshApi.Peer::id).toList()));
  }
}
