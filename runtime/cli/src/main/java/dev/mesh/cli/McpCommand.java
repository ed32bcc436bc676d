package dev.mesh.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.InputLine;
import dev.mesh.cli.client.OnSignal;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.mcp.AgentHeartbeat;
import dev.mesh.mcp.MirroredHeaders;
import dev.mesh.mcp.OpenRequests;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code mesh mcp}: forwards MCP messages from standard input to a peer's {@code /mcp}, and prints
 * the answers. Its {@link AgentHeartbeat}s let the mesh notice when it ends.
 *
 * <p>An agent with a random name leaves its swarm at the end of the input, and on a signal. The
 * official clients for Python and TypeScript send SIGTERM 2 s after they close the input, and
 * SIGKILL 2 s later. The client for Java sends only SIGTERM.
 */
@Command(
    name = "mcp",
    description =
        "Serve an AI agent on standard input and output, using the Model Context Protocol.")
final class McpCommand implements Callable<Integer> {
  /**
   * The maximum number of requests in flight. At this limit, the command stops reading standard
   * input until a request is answered.
   */
  private static final int MAX_REQUESTS = 64;

  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(55);

  /** How long a signal waits for the agent to leave. */
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);

  private static final int PARSE_ERROR = -32700;
  private static final int INTERNAL_ERROR = -32603;
  private static final String ALL_TOOLS = "&tools=all";
  private static final String LEAVE =
      """
      {"jsonrpc": "2.0", "id": 0, "method": "tools/call", "params": {"name": "daa_fault_tolerance",
       "arguments": {"agentId": "current", "strategy": "failover_recovery"}}}
      """;

  @Mixin private ClientOptions mesh;

  @Option(
      names = "--agent",
      paramLabel = "NAME",
      description = "Name of the agent. Default: the name of its token, else a random name.")
  private String agent;

  @Option(
      names = "--swarm",
      paramLabel = "NAME",
      defaultValue = "default",
      description =
          "Swarm (group of agents) that the agent joins (${DEFAULT-VALUE}; TEAM.default for a team's token).")
  private String swarm;

  @Option(
      names = "--lease",
      paramLabel = "DURATION",
      defaultValue = "10m",
      description =
          "How long the agent keeps its tasks after its last call: 2s to 10m (${DEFAULT-VALUE}).")
  private Duration lease;

  @Option(
      names = "--all",
      description = "Also offer the tools for swarms, votes, memory and reports.")
  private boolean all;

  /** The threads of the requests in flight, by the ids of the requests. */
  private final Map<JsonNode, Thread> open = new ConcurrentHashMap<>();

  private volatile boolean isSignalled;
  private boolean hasLeft; // guarded by this

  @Override
  public Integer call() throws InterruptedException {
    MeshClient client = mesh.client(RETRY_TIMEOUT, ANSWER_TIMEOUT);
    String member = member();
    // A client of its own leaves a hanging peer before the mesh misses the heartbeats.
    MeshClient impatient = mesh.client(AgentHeartbeat.INTERVAL, AgentHeartbeat.INTERVAL);
    Thread heartbeats = new Thread(() -> sendHeartbeats(impatient, member), "mesh-mcp-heartbeats");
    heartbeats.setDaemon(true);
    heartbeats.start();
    Runnable leave = () -> leave(client, member);
    OnSignal onSignal = new OnSignal(() -> stop(leave));
    try (onSignal) {
      try {
        serve(client, all ? member + ALL_TOOLS : member);
      } finally {
        heartbeats.interrupt();
      }
      leave.run();
    }
    return ExitCode.DONE;
  }

  /** Cancels the open requests first, because a later call would join the agent again. */
  private void stop(Runnable leave) {
    isSignalled = true;
    open.values().forEach(Thread::interrupt);
    try {
      CompletableFuture.runAsync(leave, it -> new Thread(it, "mesh-mcp-leave").start())
          .orTimeout(LEAVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException e) {
      mesh.console()
          .report(
              "mesh: the mesh has not confirmed that the agent has left; its tasks are free when its lease ends");
    }
  }

  /** Leaves the swarm once, if the agent has a random name, which is never used again. */
  private synchronized void leave(MeshClient client, String member) {
    if (hasRandomName() && !hasLeft) {
      forward(client, member + ALL_TOOLS, LEAVE);
      hasLeft = true;
    }
  }

  private static void sendHeartbeats(MeshClient client, String member) {
    try {
      while (!Thread.currentThread().isInterrupted()) {
        long nextNanos = System.nanoTime() + AgentHeartbeat.INTERVAL.toNanos();
        forward(client, member, AgentHeartbeat.MESSAGE);
        TimeUnit.NANOSECONDS.sleep(nextNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Forwards messages until standard input ends. */
  private void serve(MeshClient client, String query) throws InterruptedException {
    Console console = mesh.console();
    Semaphore places = new Semaphore(MAX_REQUESTS);
    for (Iterator<InputLine> lines = InputLine.allOf(System.in).iterator(); lines.hasNext(); ) {
      InputLine line = lines.next();
      if (line.text().isEmpty()) {
        String why = "line %d is not UTF-8; send it in that encoding".formatted(line.number());
        console.print(error(NullNode.instance, PARSE_ERROR, why));
        continue;
      }
      String message = line.text().get();
      JsonNode request = parse(message);
      // The notification could overtake its request, or reach another peer. A closed connection
      // cannot.
      OpenRequests.cancelledBy(request).map(open::remove).ifPresent(Thread::interrupt);
      places.acquire();
      JsonNode id = request.path("id");
      Thread sender =
          new Thread(
              () -> {
                try {
                  if (!isSignalled) {
                    forward(client, query, message)
                        .filter(any -> !Thread.currentThread().isInterrupted())
                        .ifPresent(console::print);
                  }
                } finally {
                  open.remove(id, Thread.currentThread());
                  places.release();
                }
              },
              "mesh-mcp");
      open.put(id, sender);
      sender.start();
    }
    places.acquire(MAX_REQUESTS); // waits until all requests are answered
  }

  private boolean hasRandomName() {
    return agent == null && ClientOptions.token().isEmpty();
  }

  /** Returns the part of the URL's query that says who the agent is. */
  private String member() {
    String query =
        "swarm=%s&lease=%s".formatted(Urls.encode(ClientOptions.team().ownDefault(swarm)), lease);
    if (hasRandomName()) {
      return query + "&agent=agent-%08x".formatted(ThreadLocalRandom.current().nextInt());
    }
    return agent == null ? query : query + "&agent=" + Urls.encode(agent);
  }

  /**
   * Returns the peer's answer, or an error response if no peer answers. A notification gets no
   * answer.
   */
  private static Optional<String> forward(MeshClient client, String query, String message) {
    if (message.isBlank()) {
      return Optional.empty();
    }
    JsonNode request = parse(message);
    try {
      Map<String, String> headers = new HashMap<>(MirroredHeaders.of(request));
      headers.put(AgentHeartbeat.HEADER, "true");
      return Optional.of(client.callMcp(query, headers, message))
          .filter(answer -> !answer.isEmpty());
    } catch (ClientException | IllegalArgumentException e) {
      return Optional.ofNullable(request.get("id"))
          .map(id -> error(id, INTERNAL_ERROR, e.getMessage()));
    }
  }

  private static String error(JsonNode id, int code, String message) {
    ObjectNode answer = Console.MAPPER.createObjectNode().put("jsonrpc", "2.0");
    answer.putObject("error").put("code", code).put("message", message);
    return answer.set("id", id).toString();
  }

  private static JsonNode parse(String message) {
    try {
      return Console.MAPPER.readTree(message);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance(); // the peer answers with a parse error
    }
  }
}
