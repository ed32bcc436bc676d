package dev.mesh.mcp;

import dev.mesh.http.access.Caller;
import dev.mesh.http.api.MeshApi;
import dev.mesh.http.body.BodyReader;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.Tools;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * The route {@code /mcp}. The MCP SDK is loaded at the first request, because most peers never need
 * the SDK.
 */
public final class McpRoute extends AllDirectives {
  private final MeshApi mesh;
  private final BodyReader bodies;

  /**
   * The endpoints, keyed by whether they offer all tools (true) or only the default tools (false).
   */
  private final Map<Boolean, CompletionStage<Endpoint>> endpoints = new ConcurrentHashMap<>();

  public McpRoute(MeshApi mesh, BodyReader bodies) {
    this.mesh = mesh;
    this.bodies = bodies;
  }

  public Route route() {
    return post(
        () ->
            extractRequest(
                request ->
                    parameterMap(
                        query ->
                            completeWithFuture(JsonResponses.of(() -> answer(request, query))))));
  }

  private CompletionStage<HttpResponse> answer(HttpRequest request, Map<String, String> query) {
    Agent agent = Agent.of(Caller.of(request), query);
    CompletionStage<Endpoint> endpoint =
        endpoints.computeIfAbsent(
            agent.seesAllTools(),
            all ->
                CompletableFuture.supplyAsync(
                    () -> new Endpoint(mesh, new Tools(mesh, bodies.system().dispatcher()), all)));
    return bodies
        .read(request)
        .thenCompose(
            body -> endpoint.thenCompose(it -> it.answer(agent, request, body.utf8String())));
  }
}
