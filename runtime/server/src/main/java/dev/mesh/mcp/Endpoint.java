package dev.mesh.mcp;

import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.body.Response;
import dev.mesh.http.json.CallerTrace;
import dev.mesh.http.wire.Exchange;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.Tools;
import dev.mesh.served.ServedPeer;
import io.modelcontextprotocol.common.McpTransportContext;
import io.modelcontextprotocol.modern.JsonRpc;
import io.modelcontextprotocol.modern.JsonRpc.JSONRPCRequest;
import io.modelcontextprotocol.modern.JsonRpc.JSONRPCResponse;
import io.modelcontextprotocol.modern.McpSchema.ErrorCodes;
import io.modelcontextprotocol.modern.server.transport.McpHeaderDecoder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import reactor.core.publisher.Mono;

/**
 * The transport "Streamable HTTP": reads one JSON-RPC message, and passes it to the server for the
 * message's MCP revision.
 */
final class Endpoint {
  private final ServedPeer mesh;
  private final Tools tools;
  private final ModernServer modern;
  private final LegacyServer legacy;
  private final OpenRequests open = new OpenRequests();

  Endpoint(ServedPeer mesh, Tools tools, boolean allTools) {
    this.mesh = mesh;
    this.tools = tools;
    this.modern = new ModernServer(tools, allTools, new TasksExtension(mesh, tools));
    this.legacy = new LegacyServer(tools, allTools);
  }

  CompletionStage<Response> answer(Agent agent, Exchange http, String body) {
    try {
      JsonNode message = Sdk.JSON.readValue(body, JsonNode.class);
      if (Sdk.messageOf(message, body) instanceof JSONRPCRequest request) {
        boolean isStale = mesh.isCutOff() && readsTheMesh(message);
        return Sdk.toStage(
            answer(open.add(agent, message, http.ended()), http, request, message)
                .map(it -> JsonResponses.markStale(isStale, it)));
      }
      if (message.path("method").asText().equals(AgentHeartbeat.METHOD)) {
        return tools.noteHeartbeat(agent).thenApply(noted -> Response.empty(202));
      }
      open.receive(agent, message);
      return CompletableFuture.completedStage(Response.empty(202));
    } catch (IOException e) {
      if (e instanceof StreamConstraintsException limit) {
        String why = "the JSON is too deep or too long: " + limit.getOriginalMessage();
        return error(null, ErrorCodes.PARSE_ERROR, why).toFuture();
      }
      return error(null, ErrorCodes.PARSE_ERROR, "the body is not JSON").toFuture();
    } catch (JsonRpc.InvalidMessageException e) {
      return error(
              e.id(),
              ErrorCodes.INVALID_REQUEST,
              "send one message like {\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"tools/list\"}")
          .toFuture();
    }
  }

  private Mono<Response> answer(
      Agent agent, Exchange http, JSONRPCRequest request, JsonNode message) {
    McpTransportContext sender = Sdk.contextOf(agent.inTrace(traceOf(message, http)), message);
    Map<String, String> expected = MirroredHeaders.of(message);
    if (expected.isEmpty()
        && legacy.protocolVersions().containsAll(headers(http, MirroredHeaders.VERSION))) {
      return legacy
          .answer(sender, request)
          .map(response -> JsonResponses.json(200, Sdk.tree(response)));
    }
    for (Map.Entry<String, String> header : expected.entrySet()) {
      if (!headers(http, header.getKey()).equals(List.of(header.getValue()))) {
        return error(
            request.id(),
            ErrorCodes.HEADER_MISMATCH,
            "the header %s must be '%s', as in the body"
                .formatted(header.getKey(), header.getValue()));
      }
    }
    return modern.answer(sender, request).map(Endpoint::write);
  }

  /** Only a read may be marked as stale, because a client then repeats it at another peer. */
  private boolean readsTheMesh(JsonNode message) {
    String method = message.path("method").asText();
    return method.equals(TasksExtension.GET)
        || (method.equals("tools/call") && tools.onlyReads(message.at("/params/name").asText()));
  }

  /** Reads the caller's span from {@code _meta} (SEP-414), or else from the HTTP headers. */
  private static Optional<CallerTrace> traceOf(JsonNode message, Exchange http) {
    JsonNode meta = message.path("params").path("_meta");
    return CallerTrace.parse(meta.path("traceparent").asText(), meta.path("tracestate").asText())
        .or(() ->
            CallerTrace.parse(
                String.join(",", http.headers("traceparent")),
                String.join(",", http.headers("tracestate"))));
  }

  /** Returns the decoded values of a header. A malformed value is returned as an empty string. */
  private static List<String> headers(Exchange http, String name) {
    return http.headers(name).stream()
        .map(it -> Objects.requireNonNullElse(McpHeaderDecoder.decodeValue(it), ""))
        .toList();
  }

  private static Mono<Response> error(Object id, int code, String message) {
    return Mono.just(
        write(JSONRPCResponse.error(id, new JSONRPCResponse.JSONRPCError(code, message))));
  }

  private static Response write(JSONRPCResponse response) {
    return JsonResponses.json(
        response.error() == null ? 200 : statusOf(response.error().code()), Sdk.tree(response));
  }

  private static int statusOf(int errorCode) {
    return switch (errorCode) {
      case ErrorCodes.METHOD_NOT_FOUND -> 404;
      case ErrorCodes.INTERNAL_ERROR -> 200;
      default -> 400;
    };
  }
}
