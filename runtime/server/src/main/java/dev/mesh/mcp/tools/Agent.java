package dev.mesh.mcp.tools;

import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.access.Scope;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Json;
import dev.mesh.http.json.CallerTrace;
import dev.mesh.lock.Locks;
import dev.mesh.protocols.swarm.Roster;
import dev.mesh.protocols.swarm.SwarmKeys;
import dev.mesh.wire.JsonFields;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * The sender of an MCP request, as identified by the request's token and URL query.
 *
 * @param swarm the swarm (group of agents) that the agent belongs to
 * @param seesAllTools whether {@code tools/list} has all tools; an agent can call all of them
 *     anyway
 * @param lease how long the agent keeps its tasks after its last call; fixed when the agent joins
 * @param sendsHeartbeats whether the request promises heartbeats, as those of {@code mesh mcp} do
 * @param gone completes if the agent leaves without waiting for the answer
 * @param trace the span in which the agent has sent the request
 */
public record Agent(
    Caller caller,
    Audit audit,
    Optional<String> name,
    String swarm,
    Duration lease,
    boolean seesAllTools,
    boolean sendsHeartbeats,
    CompletionStage<?> gone,
    Optional<CallerTrace> trace) {
  /**
   * Reads the query of a request.
   *
   * @throws Problem if the query is wrong, or if its agent name differs from the token's name
   */
  public static Agent of(
      Caller caller,
      Audit audit,
      Map<String, String> query,
      boolean sendsHeartbeats,
      CompletionStage<?> gone) {
    Json.refuseUnknownParameters(query, Set.of("agent", "swarm", "lease", "tools"));
    if (!query.getOrDefault("tools", "all").equals("all")) {
      throw Problem.invalid(
          "tools=%s is unknown; write tools=all, or leave it out".formatted(query.get("tools")));
    }
    Duration lease =
        query.containsKey("lease")
            ? JsonFields.duration("lease", query.get("lease"))
            : Locks.LONGEST_TIMEOUT;
    if (lease.compareTo(Locks.SHORTEST_TIMEOUT) < 0 || lease.compareTo(Locks.LONGEST_TIMEOUT) > 0) {
      throw Problem.invalid("lease=%s is not in 2s to 10m".formatted(query.get("lease")));
    }
    return new Agent(
        caller,
        audit,
        caller
            .actingAs(Optional.ofNullable(query.get("agent")))
            .map(name -> Roster.checkName("an agent", name)),
        checkSwarm(caller, query.getOrDefault("swarm", prefixOf(caller) + SwarmKeys.DEFAULT_SWARM)),
        lease,
        query.containsKey("tools"),
        sendsHeartbeats,
        gone,
        Optional.empty());
  }

  /** Returns the beginning of the default swarm and the default kind. Each team has its own. */
  static String prefixOf(Caller caller) {
    return caller.scope().map(Scope::prefix).orElse("");
  }

  static String checkSwarm(Caller caller, String swarm) {
    caller.scope().ifPresent(it -> it.checkName("the swarm", swarm));
    return Roster.checkName("a swarm", swarm);
  }

  /** Returns whether the agent can hold tasks. */
  boolean mayHoldLease() {
    return name.isPresent() && caller.has(Role.WORK);
  }

  /** Returns this agent for a request that it can also cancel. */
  public Agent orCancelling(CompletionStage<?> cancel) {
    return new Agent(
        caller,
        audit,
        name,
        swarm,
        lease,
        seesAllTools,
        sendsHeartbeats,
        gone.runAfterEither(cancel, () -> {}),
        trace);
  }

  public Agent inTrace(Optional<CallerTrace> other) {
    return new Agent(caller, audit, name, swarm, lease, seesAllTools, sendsHeartbeats, gone, other);
  }
}
