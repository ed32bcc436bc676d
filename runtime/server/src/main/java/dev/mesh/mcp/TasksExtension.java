package dev.mesh.mcp;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.json.TaskJson;
import dev.mesh.http.scope.Reach;
import dev.mesh.mcp.tools.Agent;
import dev.mesh.mcp.tools.LargeParts;
import dev.mesh.mcp.tools.Tools;
import dev.mesh.served.ServedPeer;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import io.modelcontextprotocol.modern.McpException;
import io.modelcontextprotocol.modern.McpSchema;
import io.modelcontextprotocol.modern.server.McpAsyncResponse;
import io.modelcontextprotocol.modern.server.McpFeature;
import io.modelcontextprotocol.modern.server.McpRequestContext;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import reactor.core.publisher.Mono;

/**
 * The Tasks extension of MCP. If {@code task_submit} times out while waiting for the task to end, a
 * client with this extension gets a handle that it can poll. The handle is the id of the mesh's
 * task, so it works at every peer and after restarts.
 */
final class TasksExtension implements McpFeature {
  private static final String ID = "io.modelcontextprotocol/tasks";
  static final String GET = "tasks/get";
  private static final String CANCEL = "tasks/cancel";

  /**
   * The MCP method with which a client answers a task's request for input. The mesh's tasks never
   * request input, so this method changes nothing.
   */
  private static final String UPDATE = "tasks/update";

  private static final int POLL_MILLIS = 1_000;

  /** A result for which the SDK has no type. */
  private record JsonResult(@JsonValue ObjectNode json) implements McpSchema.CallToolOutcome {
    @Override
    public String resultType() {
      return json.path("resultType").asText();
    }

    @Override
    public Map<String, Object> meta() {
      return Map.of();
    }
  }

  private final ServedPeer mesh;

  private final Tools tools;

  TasksExtension(ServedPeer mesh, Tools tools) {
    this.tools = tools;
    this.mesh = mesh;
  }

  /**
   * Returns a task handle to send instead of the tool's result, if {@code task_submit} timed out
   * while waiting and the client supports this extension.
   */
  Optional<McpSchema.CallToolOutcome> handleFor(
      McpRequestContext context, McpSchema.CallToolRequest request, ObjectNode result) {
    boolean hasWaited =
        request.name().equals("task_submit") && Sdk.tree(request.arguments()).has("wait");
    return hasWaited
            && isDeclared(context)
            && result.path("structuredContent") instanceof ObjectNode task
            && !statusOf(task).terminal()
        ? Optional.of(new JsonResult(describe(task).put("resultType", "task")))
        : Optional.empty();
  }

  private static boolean isDeclared(McpRequestContext context) {
    return Sdk.tree(context.clientCapabilities().extensions()).has(ID);
  }

  @Override
  public Set<String> methods() {
    return Set.of(GET, CANCEL, UPDATE);
  }

  @Override
  public void capabilities(McpSchema.ServerCapabilities.Builder capabilities) {
    capabilities.extension(ID, Map.of());
  }

  @Override
  public Mono<McpAsyncResponse<McpSchema.Result>> handle(McpRequestContext context, Object params) {
    if (!isDeclared(context)) {
      throw McpException.missingClientCapability(
          McpSchema.ClientCapabilities.builder().extensions(Map.of(ID, Map.of())).build());
    }
    return Mono.defer(
            () -> Sdk.fromStage(answer(context, Sdk.tree(params).path("taskId").asText())))
        .onErrorMap(failure -> translate(Problem.of(failure)))
        .map(json ->
            McpAsyncResponse.result(
                new JsonResult(json.put("resultType", McpSchema.ResultType.COMPLETE))));
  }

  private CompletionStage<ObjectNode> answer(McpRequestContext context, String id) {
    Tasks tasks = mesh.tasks();
    Agent agent = Sdk.agentOf(context.transportContext());
    tools.renewLease(agent);
    Caller caller = agent.caller();
    Reach reach = new Reach(mesh);
    if (context.method().equals(CANCEL)) {
      return CompletableFuture.completedStage(Role.WORK)
          .thenAccept(caller::checkRole)
          .thenCompose(allowed -> reach.changeable(caller, id))
          .thenCompose(own -> caller.callsTo(tasks).cancel(own, false))
          .whenComplete(
              (task, failure) -> agent.audit().part(CANCEL, Audit.Kind.CHANGE, id, failure))
          .thenApply(task -> JsonResponses.object());
    }
    return reach
        .readable(caller, id)
        .thenCompose(tasks::get)
        .whenComplete(
            (task, failure) -> agent.audit().part(context.method(), Audit.Kind.READ, id, failure))
        .thenApply(task ->
            context.method().equals(GET)
                ? describe(LargeParts.describe(mesh, TaskJson.write(task)))
                : JsonResponses.object());
  }

  private static McpException translate(Problem problem) {
    return new McpException(
        problem.status() < 500
            ? McpSchema.ErrorCodes.INVALID_PARAMS
            : McpSchema.ErrorCodes.INTERNAL_ERROR,
        problem.getMessage());
  }

  private static TaskStatus statusOf(ObjectNode task) {
    return TaskStatus.parse(task.path("status").asText());
  }

  /**
   * Describes a task in the extension's terms. The extension reserves the status "failed" for
   * protocol errors, so a failed task is reported as "completed".
   */
  private ObjectNode describe(ObjectNode task) {
    JsonNode history = task.path("history");
    String now = mesh.now().toString();
    ObjectNode json =
        JsonResponses.object()
            .put("taskId", task.path("id").asText())
            .put(
                "statusMessage",
                task.path("why").asText(task.path("progress").asText(task.path("status").asText())))
            .put("createdAt", history.path(0).path("time").asText(now))
            .put("lastUpdatedAt", history.path(history.size() - 1).path("time").asText(now))
            .put("pollIntervalMs", POLL_MILLIS)
            .putNull("ttlMs");
    return switch (statusOf(task)) {
      case QUEUED, AWARDED, RUNNING -> json.put("status", "working");
      case CANCELLED -> json.put("status", "cancelled");
      case COMPLETED, FAILED, EXPIRED ->
          json.put("status", "completed")
              .set("result", Tools.result(task).put("resultType", McpSchema.ResultType.COMPLETE));
    };
  }
}
