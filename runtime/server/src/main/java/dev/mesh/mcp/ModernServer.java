package dev.mesh.mcp;

import dev.mesh.mcp.tools.Tools;
import io.modelcontextprotocol.common.McpTransportContext;
import io.modelcontextprotocol.modern.JsonRpc;
import io.modelcontextprotocol.modern.McpSchema;
import io.modelcontextprotocol.modern.server.McpAsyncResponse;
import io.modelcontextprotocol.modern.server.McpRequestContext;
import io.modelcontextprotocol.modern.server.McpServer;
import io.modelcontextprotocol.modern.server.McpTransportResponse;
import io.modelcontextprotocol.modern.server.feature.McpAsyncTool;
import io.modelcontextprotocol.modern.server.feature.McpAsyncToolRepository;
import io.modelcontextprotocol.modern.server.feature.ToolsFeature;
import io.modelcontextprotocol.modern.server.feature.ToolsPage;
import java.util.List;
import reactor.core.publisher.Mono;

/**
 * The MCP SDK's server for protocol revision 2026-07-28, in which each request is self-contained.
 */
final class ModernServer implements McpAsyncToolRepository {
  /**
   * How long clients may cache the list of tools. The list changes only with a new release of the
   * mesh.
   */
  private static final long LIST_TTL_MILLIS = 300_000;

  private final Tools tools;
  private final TasksExtension tasks;
  private final List<McpSchema.Tool> listed;
  private final List<McpSchema.Tool> callable;
  private final McpServer server;

  ModernServer(Tools tools, boolean allTools, TasksExtension tasks) {
    this.tools = tools;
    this.tasks = tasks;
    this.listed = definitions(tools, allTools);
    this.callable = definitions(tools, true);
    this.server =
        McpServer.builder()
            .serverInfo(McpSchema.Implementation.builder(Sdk.NAME, Sdk.VERSION).build())
            .instructions(tools.instructions())
            .jsonMapper(Sdk.JSON)
            .feature(
                ToolsFeature.ofAsync(
                    this, Sdk.JSON, Sdk.SCHEMAS, LIST_TTL_MILLIS, McpSchema.CacheScope.PRIVATE))
            .feature(tasks)
            .build();
  }

  private static List<McpSchema.Tool> definitions(Tools tools, boolean all) {
    return tools.definitions(all).stream()
        .map(it -> Sdk.JSON.convertValue(it, McpSchema.Tool.class))
        .toList();
  }

  /**
   * Answers a request. This server never streams results, so each request has exactly one response.
   */
  Mono<JsonRpc.JSONRPCResponse> answer(McpTransportContext sender, JsonRpc.JSONRPCRequest request) {
    return server
        .handle(sender, request)
        .map(it ->
            it instanceof McpTransportResponse.Error error
                ? error.response()
                : ((McpTransportResponse.Result) it).response());
  }

  @Override
  public Mono<ToolsPage> list(McpRequestContext context, String cursor) {
    return Mono.just(ToolsPage.of(listed));
  }

  @Override
  public Mono<McpAsyncTool> find(McpRequestContext context, String name) {
    return Mono.justOrEmpty(callable.stream().filter(it -> it.name().equals(name)).findAny())
        .map(tool -> McpAsyncTool.of(tool, this::call));
  }

  private Mono<McpAsyncResponse<McpSchema.CallToolOutcome>> call(
      McpRequestContext context, McpSchema.CallToolRequest request) {
    return Sdk.call(tools, context.transportContext(), request.name())
        .map(result -> result.put("resultType", McpSchema.ResultType.COMPLETE))
        .map(result ->
            tasks
                .handleFor(context, request, result)
                .orElseGet(() -> Sdk.JSON.convertValue(result, McpSchema.CallToolResult.class)))
        .map(McpAsyncResponse::result);
  }
}
