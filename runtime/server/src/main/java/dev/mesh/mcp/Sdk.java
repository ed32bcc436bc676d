package dev.mesh.mcp;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.Release;
import dev.mesh.failures.Failures;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.Tools;
import dev.mesh.wire.ExactJson;
import io.modelcontextprotocol.common.McpTransportContext;
import io.modelcontextprotocol.json.McpJsonMapper;
import io.modelcontextprotocol.json.jackson2.JacksonMcpJsonMapper;
import io.modelcontextprotocol.json.schema.JsonSchemaValidator;
import io.modelcontextprotocol.json.schema.jackson2.DefaultJsonSchemaValidator;
import io.modelcontextprotocol.modern.JsonRpc;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The helpers for the MCP SDK that {@link LegacyServer} and {@link ModernServer} share. */
final class Sdk {
  static final String NAME = "mesh";
  static final String VERSION = Release.version();
  private static final ObjectMapper MAPPER = ExactJson.newMapper();
  static final McpJsonMapper JSON = new JacksonMcpJsonMapper(MAPPER);
  static final JsonSchemaValidator SCHEMAS = new DefaultJsonSchemaValidator();

  private static final String AGENT = "agent";
  private static final String MESSAGE = "message";
  private static final String THROWN = "mesh.thrown";

  private Sdk() {}

  /**
   * Converts a parsed body to the SDK's form. The SDK reads only text, so it gets {@code body} only
   * if the message is no valid request: it then finds a notification, or says what is wrong.
   */
  static JsonRpc.JSONRPCMessage messageOf(JsonNode message, String body) throws IOException {
    if (message.has("method") && message.has("id")) {
      try {
        return MAPPER.treeToValue(message, JsonRpc.JSONRPCRequest.class);
      } catch (JsonProcessingException | IllegalArgumentException invalid) {
        // reported below
      }
    }
    return JsonRpc.deserializeMessage(JSON, body);
  }

  /**
   * Returns what the SDK passes on to a tool.
   *
   * @param message the request as it was sent; the SDK's own copy respells numbers
   */
  static McpTransportContext contextOf(Agent agent, JsonNode message) {
    return McpTransportContext.create(Map.of(AGENT, agent, MESSAGE, message));
  }

  static Agent agentOf(McpTransportContext context) {
    return (Agent) context.get(AGENT);
  }

  /** Converts a value from the SDK to a JSON tree. Null becomes an empty object. */
  static JsonNode tree(Object value) {
    return value == null ? JsonResponses.object() : JSON.convertValue(value, JsonNode.class);
  }

  static Mono<ObjectNode> call(Tools tools, McpTransportContext context, String name) {
    JsonNode sent = ((JsonNode) context.get(MESSAGE)).path("params").path("arguments");
    ObjectNode arguments = sent instanceof ObjectNode object ? object : JsonResponses.object();
    return fromStage(tools.call(agentOf(context), name, arguments));
  }

  /**
   * Converts a stage, for a chain that ends in {@link #toStage}. Reactor does not signal a stack
   * overflow or a linkage error in a later operator, but throws the error at the thread that has
   * completed the stage. This method passes such an error on, or the request would get no answer.
   */
  static <T> Mono<T> fromStage(CompletionStage<T> stage) {
    return Mono.create(sink ->
        stage
            .handle((value, failure) -> {
              if (failure == null) {
                sink.success(value);
              } else {
                sink.error(Failures.unwrap(failure));
              }
              return null;
            })
            .exceptionally(
                thrown -> sink.contextView().<Sinks.Empty<?>>get(THROWN).tryEmitError(thrown)));
  }

  /** Runs the chain that answers one request. */
  static <T> CompletionStage<T> toStage(Mono<T> answer) {
    Sinks.Empty<T> thrown = Sinks.empty();
    return Mono.firstWithSignal(answer.contextWrite(it -> it.put(THROWN, thrown)), thrown.asMono())
        .toFuture();
  }
}
