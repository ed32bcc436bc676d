package dev.mesh.mcp;

import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.Response;
import dev.mesh.http.route.Call;
import dev.mesh.http.route.Route;
import dev.mesh.http.route.ScopeRule;
import dev.mesh.http.scope.Admission;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.Tools;
import dev.mesh.served.ServedPeer;
import dev.mesh.wire.JsonFields;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * The route {@code /mcp}. The MCP SDK is loaded at the first request, because most peers never need
 * the SDK.
 */
public final class McpRoute {
  /** How many parsed forms of a message the SDK and the tools hold at once. */
  private static final int TREES = 7;

  private final ServedPeer mesh;
  private final Admission admission;
  private final Executor threads;

  /**
   * The endpoints, keyed by whether they offer all tools (true) or only the default tools (false).
   */
  private final Map<Boolean, CompletionStage<Endpoint>> endpoints = new ConcurrentHashMap<>();

  /**
   * @param threads runs the SDK and the tools, which would hold up an event loop
   */
  public McpRoute(ServedPeer mesh, Admission admission, Executor threads) {
    this.admission = admission;
    this.mesh = mesh;
    this.threads = threads;
  }

  /**
   * Returns the route. Each tool checks the role and the scope, and writes its own line of the
   * audit log.
   */
  public Route route() {
    return Route.post("/mcp", this::answer)
        .with(Route.Trait.WAITS)
        .needing(Role.READ)
        .with(Route.Trait.OWN_PARAMETERS)
        .audited(Audit.Kind.QUIET)
        .scoped(ScopeRule.IN_HANDLER);
  }

  private CompletionStage<Response> answer(Call call) {
    Agent agent =
        Agent.of(
            call.caller(),
            call.audit(),
            call.parameters(),
            !call.exchange().headers(AgentHeartbeat.HEADER).isEmpty(),
            call.exchange().abandoned());
    byte[] body = call.jsonBody();
    call.reserveTrees(body, TREES);
    String message =
        JsonFields.utf8(body)
            .orElseThrow(() -> Problem.invalid("the body is not UTF-8; send JSON in UTF-8"));
    return endpoints
        .computeIfAbsent(agent.seesAllTools(), this::load)
        .thenComposeAsync(it -> it.answer(agent, call.exchange(), message), threads);
  }

  private CompletionStage<Endpoint> load(boolean allTools) {
    return CompletableFuture.supplyAsync(
        () -> new Endpoint(mesh, new Tools(mesh, admission, threads), allTools), threads);
  }
}
