package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.agents.Presence;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.memory.Consistency;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.swarm.Reservations;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskView;
import dev.mesh.task.calls.WorkLists;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * The route {@code /v1/agents}: the swarms with their agents, claimed tasks and reservations.
 *
 * <p>A swarm's namespace is closed to all but admins. So the answer has only what the role {@code
 * read} also gets from {@code swarm_status} and the list of tasks: no session and no message.
 */
public final class AgentsRoute {
  /** Each swarm costs five reads. */
  private static final int SWARMS_PER_PAGE = 10;

  private static final String PREFIX = SwarmKeys.namespace("");

  private record State(
      String swarm, Roster roster, Reservations reservations, Presence.Sightings seen) {}

  private final ServedPeer mesh;

  public AgentsRoute(ServedPeer mesh) {
    this.mesh = mesh;
  }

  public Route route() {
    return Route.get("/v1/agents", this::list).taking("after");
  }

  private CompletionStage<Response> list(Call call) {
    String after = call.parameter("after").map(SwarmKeys::namespace).orElse("");
    return mesh.namespaces(PREFIX, Optional.empty(), after, SWARMS_PER_PAGE + 1, Consistency.STALE)
        .thenApply(names -> names.stream().map(it -> it.substring(PREFIX.length())).toList())
        .thenCompose(this::page)
        .thenApply(JsonResponses::ok);
  }

  private CompletionStage<ObjectNode> page(List<String> swarms) {
    // An admin can write to a namespace whose name no swarm can have.
    List<String> shown = swarms.stream().limit(SWARMS_PER_PAGE).filter(Roster::isName).toList();
    return Stages.each(shown, this::read)
        .thenCompose(states -> heldIn(states).thenApply(held -> write(states, held)))
        .thenApply(json ->
            swarms.size() > SWARMS_PER_PAGE
                ? json.put("after", swarms.get(SWARMS_PER_PAGE - 1))
                : json);
  }

  private CompletionStage<State> read(String id) {
    Swarm swarm = new Swarm(id, mesh);
    return swarm
        .agents()
        .thenCompose(roster ->
            swarm
                .reservationsOf(roster)
                .thenCombine(
                    swarm.presence().read(), (paths, seen) -> new State(id, roster, paths, seen)));
  }

  private CompletionStage<WorkLists.Held> heldIn(List<State> states) {
    Set<String> sessions =
        states.stream()
            .flatMap(it -> it.roster().sessions().values().stream())
            .collect(Collectors.toSet());
    return sessions.isEmpty()
        ? CompletableFuture.completedStage(new WorkLists.Held(Map.of(), false))
        : mesh.workLists().heldUnder(sessions);
  }

  private static ObjectNode write(List<State> states, WorkLists.Held held) {
    ObjectNode json = JsonResponses.object();
    ArrayNode swarms = json.putArray("swarms");
    for (State state : states) {
      ObjectNode swarm = swarms.addObject().put("swarm", state.swarm());
      ArrayNode agents = swarm.put("maxAgents", state.roster().maxAgents()).putArray("agents");
      state
          .roster()
          .sessions()
          .forEach((name, session) -> {
            ObjectNode agent = agents.addObject().put("name", name);
            ArrayNode tasks = state.seen().put(session, agent).putArray("tasks");
            held.bySession().getOrDefault(session, List.of()).forEach(it -> write(it, tasks));
          });
      swarm.set("reservations", PathTool.write(state.reservations().all()));
    }
    return held.isCut() ? json.put("moreTasks", true) : json;
  }

  private static void write(TaskView task, ArrayNode tasks) {
    ObjectNode json = tasks.addObject().put("id", task.id()).put("kind", task.kind());
    task.progress().ifPresent(note -> json.put("progress", note));
  }
}
