package dev.mesh.mcp.tools;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.audit.Audit;
import dev.mesh.http.body.JsonResponses;
import dev.mesh.http.scope.Admission;
import dev.mesh.protocols.Spelling;
import dev.mesh.served.ServedPeer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table of all tools. To add a tool, describe it in {@code mcp-tools.conf}, write its method,
 * and list the method here with the role that it needs. The default tools keep a scoped token
 * within its scope, and the others refuse such a token. Thread-safe.
 */
public final class Tools {
  private static final Logger LOG = LoggerFactory.getLogger(Tools.class);
  private static final long ANSWER_SECONDS = 49;
  private static final int MAX_IGNORED = 10;

  /** The arguments that the audit log may have, because they are names. */
  private static final List<String> AUDITED =
      List.of("action", "operation", "id", "swarmId", "agentId", "namespace", "key", "to");

  /**
   * A tool.
   *
   * @param role the lowest role that may call the tool; some arguments need a higher role
   */
  private record Tool(
      String name, Role role, Function<ToolCall, CompletionStage<ObjectNode>> method) {}

  /** The only tool whose call neither begins nor renews a lease. */
  private static final Tool LEAVE = new Tool("swarm_leave", Role.WORK, LeaveTool::call);

  /** The tools that every agent sees. */
  private static final List<Tool> DEFAULT_TOOLS =
      List.of(
          new Tool("task_submit", Role.WORK, TaskTools::submit),
          new Tool("task_ready", Role.READ, WorkTools::ready),
          new Tool("task_claim", Role.WORK, WorkTools::claim),
          new Tool("task_progress", Role.WORK, WorkTools::progress),
          new Tool("task_complete", Role.WORK, WorkTools::complete),
          new Tool("task_status", Role.READ, TaskTools::status),
          new Tool("task_cancel", Role.WORK, TaskTools::cancel),
          new Tool("send_message", Role.WORK, MessageTools::send),
          new Tool("read_messages", Role.WORK, MessageTools::read),
          new Tool("reserve_paths", Role.WORK, PathTool::reserve),
          LEAVE);

  /** The tools that {@code ?tools=all} adds to the list. Every agent can call them. */
  private static final List<Tool> EXTRA_TOOLS =
      List.of(
          new Tool("task_terminate", Role.ADMIN, call -> TaskTools.repair(call, "terminate")),
          new Tool("task_supply", Role.ADMIN, call -> TaskTools.repair(call, "supply")),
          new Tool("task_redeliver", Role.ADMIN, call -> TaskTools.repair(call, "redeliver")),
          new Tool("swarm_init", Role.WORK, SwarmTools::init),
          new Tool("swarm_status", Role.READ, SwarmTools::status),
          new Tool("swarm_monitor", Role.READ, MeshTools::monitor),
          new Tool("swarm_end", Role.ADMIN, SwarmTools::end),
          new Tool("topology_optimize", Role.ADMIN, MeshTools::optimize),
          new Tool("daa_communication", Role.WORK, MessageTools::send),
          new Tool("daa_consensus", Role.READ, ConsensusTool::call),
          new Tool("pending_votes", Role.READ, ConsensusTool::pending),
          new Tool("daa_fault_tolerance", Role.READ, FaultTool::call),
          new Tool("memory_usage", Role.READ, MemoryTool::call),
          new Tool("neural_patterns", Role.READ, OutcomeTool::call),
          new Tool("performance_report", Role.READ, MeshTools::report));

  private final Config descriptions =
      ConfigFactory.parseResources(Tools.class, "/mcp-tools.conf").resolve();
  private final ServedPeer mesh;
  private final Admission admission;
  private final Executor threads;

  public Tools(ServedPeer mesh, Admission admission, Executor threads) {
    this.admission = admission;
    this.mesh = mesh;
    this.threads = threads;
  }

  private static Stream<Tool> tools(boolean all) {
    return all
        ? Stream.concat(DEFAULT_TOOLS.stream(), EXTRA_TOOLS.stream())
        : DEFAULT_TOOLS.stream();
  }

  /** Returns the text that tells a language model how the tools work together. */
  public String instructions() {
    return unfold(descriptions.getString("instructions"));
  }

  /** Returns the tools in the form of {@code tools/list}. */
  public List<Map<String, Object>> definitions(boolean all) {
    return tools(all)
        .map(tool -> {
          Map<String, Object> definition =
              new HashMap<>(descriptions.getObject(tool.name()).unwrapped());
          definition.put("name", tool.name());
          definition.compute("description", (key, text) -> unfold(text.toString()));
          return definition;
        })
        .toList();
  }

  /** Returns whether a tool of this name exists, and changes nothing. */
  public boolean onlyReads(String name) {
    String hint = ConfigUtil.joinPath(name, "annotations", "readOnlyHint");
    return descriptions.hasPath(hint) && descriptions.getBoolean(hint);
  }

  private static String unfold(String lines) {
    return lines.replaceAll("\\s+", " ");
  }

  /**
   * Renews the agent's lease, and carries out a call whose arguments match the tool's schema.
   * Returns the result of {@code tools/call} within 50 seconds. The stage does not fail: errors are
   * returned as tool results, so that the language model sees them.
   */
  public CompletionStage<ObjectNode> call(Agent agent, String name, ObjectNode arguments) {
    Tool tool = tools(true).filter(it -> it.name().equals(name)).findAny().orElseThrow();
    Set<String> described = descriptions.getObject(name + ".inputSchema.properties").keySet();
    Set<String> known =
        name.equals("task_submit") ? TaskTools.heeded(described, arguments, mesh.now()) : described;
    Audit audit = agent.audit().part("tool " + name, Audit.Kind.READ);
    ToolCall call = new ToolCall(mesh, admission, agent, audit, arguments.deepCopy().retain(known));
    AUDITED.stream()
        .map(call.arguments::path)
        .filter(JsonNode::isTextual)
        .forEach(it -> audit.about(it.asText()));
    return CompletableFuture.completedFuture(tool)
        .thenAccept(it -> check(it, call))
        .thenCompose(allowed ->
            tool.equals(LEAVE)
                ? CompletableFuture.completedStage(null)
                : call.renewLease().thenRun(() -> {}))
        .thenComposeAsync(renewed -> tool.method().apply(call), threads)
        .thenApply(it -> name.startsWith("task_") ? LargeParts.describe(mesh, it) : it)
        .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
        .whenComplete((content, failure) -> audit.ended(failure))
        .handleAsync(
            (content, failure) ->
                failure == null ? result(withIgnored(content, arguments, known)) : error(failure),
            threads);
  }

  private static void check(Tool tool, ToolCall call) {
    if (tool.role() != Role.READ) {
      call.beginChange(tool.role());
    }
    if (call.caller().scope().isPresent() && !DEFAULT_TOOLS.contains(tool)) {
      throw Problem.forbidden(
          "the tool %s concerns the whole mesh, and your token has a scope; use the default tools"
              .formatted(tool.name()));
    }
  }

  /** Adds warnings about unknown arguments, so that a model notices misspelt names. */
  private static ObjectNode withIgnored(
      ObjectNode content, ObjectNode arguments, Set<String> known) {
    arguments
        .propertyStream()
        .map(Map.Entry::getKey)
        .filter(name -> !known.contains(name))
        .limit(MAX_IGNORED)
        .forEach(name ->
            content
                .withArrayProperty("warnings")
                .add(
                    "the argument '%.100s' was ignored; %s"
                        .formatted(name, Spelling.remedy(name, known))));
    return content;
  }

  /** Notes that an agent's {@code mesh mcp} still runs. That neither begins nor renews a lease. */
  public CompletionStage<?> noteHeartbeat(Agent agent) {
    return agent.mayHoldLease()
        ? new Swarm(agent.swarm(), mesh).noteHeartbeat(agent)
        : CompletableFuture.completedStage(null);
  }

  /** Renews an agent's lease without calling a tool. An agent that has left stays away. */
  public CompletionStage<?> renewLease(Agent agent) {
    if (!agent.mayHoldLease()) {
      return CompletableFuture.completedStage(null);
    }
    ToolCall call = new ToolCall(mesh, admission, agent, agent.audit(), JsonResponses.object());
    return call.swarm()
        .sessionOf(call.name())
        .thenAccept(it -> it.ifPresent(any -> call.renewLease()));
  }

  /**
   * Returns a result with structured content, and with the same content as text for older clients.
   */
  public static ObjectNode result(ObjectNode content) {
    return text(content).put("isError", false).set("structuredContent", content);
  }

  private static ObjectNode error(Throwable failure) {
    Problem problem =
        failure instanceof TimeoutException
            ? Problem.outcomeUnknown(
                "the mesh did not answer in time; check whether the call took effect, then try again")
            : Problem.of(failure);
    if (problem.status() == 500) {
      LOG.error("A tool call failed", problem);
    }
    return text(problem.json()).put("isError", true);
  }

  private static ObjectNode text(ObjectNode content) {
    ObjectNode result = JsonResponses.object();
    result.putArray("content").addObject().put("type", "text").put("text", content.toString());
    return result;
  }
}
