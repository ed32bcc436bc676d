package dev.mesh.mcp;

import dev.mesh.mcp.tools.Tools;
import dev.mesh.protocols.Spelling;
import io.modelcontextprotocol.common.McpTransportContext;
import io.modelcontextprotocol.modern.JsonRpc;
import io.modelcontextprotocol.server.McpServer;
import io.modelcontextprotocol.server.McpStatelessServerHandler;
import io.modelcontextprotocol.spec.McpSchema;
import io.modelcontextprotocol.spec.McpSchema.JSONRPCResponse;
import io.modelcontextprotocol.spec.McpStatelessServerTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import reactor.core.publisher.Mono;

/**
 * The MCP SDK's server for protocol revisions before 2026-07-28. In those revisions, a client
 * begins with an {@code initialize} request.
 */
final class LegacyServer implements McpStatelessServerTransport {
  private final List<String> toolNames = new ArrayList<>();

  /** The answer to {@code tools/list}. The SDK would list every tool that can be called. */
  private final List<McpSchema.Tool> listed;

  private McpStatelessServerHandler handler;

  LegacyServer(Tools tools, boolean allTools) {
    McpServer.StatelessAsyncSpecification server =
        McpServer.async(this)
            .serverInfo(Sdk.NAME, Sdk.VERSION)
            .instructions(tools.instructions())
            .capabilities(McpSchema.ServerCapabilities.builder().tools(false).build())
            .jsonMapper(Sdk.JSON)
            .jsonSchemaValidator(Sdk.SCHEMAS);
    this.listed =
        tools.definitions(allTools).stream()
            .map(it -> Sdk.JSON.convertValue(it, McpSchema.Tool.class))
            .toList();
    for (Map<String, Object> definition : tools.definitions(true)) {
      McpSchema.Tool tool = Sdk.JSON.convertValue(definition, McpSchema.Tool.class);
      toolNames.add(tool.name());
      server.toolCall(
          tool,
          (context, request) ->
              Sdk.call(tools, context, request.name())
                  .map(result -> Sdk.JSON.convertValue(result, McpSchema.CallToolResult.class)));
    }
    server.build(); // calls setMcpHandler
  }

  Mono<JSONRPCResponse> answer(McpTransportContext sender, JsonRpc.JSONRPCRequest request) {
    if (request.method().equals(McpSchema.METHOD_TOOLS_LIST)) {
      return Mono.just(JSONRPCResponse.result(request.id(), Map.of("tools", listed)));
    }
    String tool = Sdk.tree(request.params()).path("name").asText();
    if (request.method().equals(McpSchema.METHOD_TOOLS_CALL) && !toolNames.contains(tool)) {
      return invalid(
          request,
          "there is no tool '%s'; %s"
              .formatted(tool, Spelling.remedy(tool, Set.copyOf(toolNames))));
    }
    return Mono.defer(() ->
            handler.handleRequest(
                sender, Sdk.JSON.convertValue(request, McpSchema.JSONRPCRequest.class)))
        .onErrorResume(
            IllegalArgumentException.class,
            e ->
                invalid(
                    request,
                    "the params do not have the form that %s needs".formatted(request.method())));
  }

  private static Mono<JSONRPCResponse> invalid(JsonRpc.JSONRPCRequest request, String message) {
    return Mono.just(
        JSONRPCResponse.error(
            request.id(),
            new JSONRPCResponse.JSONRPCError(McpSchema.ErrorCodes.INVALID_PARAMS, message)));
  }

  @Override
  public List<String> protocolVersions() {
    return List.of("2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25");
  }

  @Override
  public void setMcpHandler(McpStatelessServerHandler handler) {
    this.handler = handler;
  }

  @Override
  public Mono<Void> closeGracefully() {
    return Mono.empty(); // the HTTP server owns the connections
  }
}
