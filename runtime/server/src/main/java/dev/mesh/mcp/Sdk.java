package dev.mesh.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.Tools;
import io.modelcontextprotocol.common.McpTransportContext;
import io.modelcontextprotocol.json.McpJsonMapper;
import io.modelcontextprotocol.json.jackson2.JacksonMcpJsonMapper;
import io.modelcontextprotocol.json.schema.JsonSchemaValidator;
import io.modelcontextprotocol.json.schema.jackson2.DefaultJsonSchemaValidator;
import java.util.Map;
import java.util.Objects;
import reactor.core.publisher.Mono;

/** The helpers for the MCP SDK that {@link LegacyServer} and {@link ModernServer} share. */
final class Sdk {
  static final String NAME = "mesh";
  static final String VERSION =
      Objects.requireNonNullElse(Sdk.class.getPackage().getImplementationVersion(), "unknown");
  static final McpJsonMapper JSON = new JacksonMcpJsonMapper(new ObjectMapper());
  static final JsonSchemaValidator SCHEMAS = new DefaultJsonSchemaValidator();

  private static final String AGENT = "agent";

  private Sdk() {}

  static McpTransportContext contextOf(Agent agent) {
    return McpTransportContext.create(Map.of(AGENT, agent));
  }

  static Agent agentOf(McpTransportContext context) {
    return (Agent) context.get(AGENT);
  }

  /** Converts a value from the SDK to a JSON tree. Null becomes an empty object. */
  static JsonNode tree(Object value) {
    return value == null ? JsonResponses.object() : JSON.convertValue(value, JsonNode.class);
  }

  static Mono<ObjectNode> call(
      Tools tools, McpTransportContext context, String name, Map<String, Object> arguments) {
    return Mono.fromCompletionStage(
        tools.call(agentOf(context), name, (ObjectNode) tree(arguments)));
  }
}
