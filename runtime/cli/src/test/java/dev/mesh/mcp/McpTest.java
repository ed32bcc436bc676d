package dev.mesh.mcp;

import static dev.mesh.node.TestNode.assertHas;
import static dev.mesh.node.TestNode.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.node.TestNode;
import io.modelcontextprotocol.client.McpClient;
import io.modelcontextprotocol.client.McpSyncClient;
import io.modelcontextprotocol.client.transport.HttpClientStreamableHttpTransport;
import io.modelcontextprotocol.spec.McpSchema;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Agents use the tools of a real peer. Each test has a swarm of its own. */
@ResourceLock("System.in")
class McpTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static TestNode node;
  private static MeshClient client;

  private final String swarm = UUID.randomUUID().toString();
  private final TestAgent ann = agent("ann");
  private final TestAgent bob = agent("bob");

  @BeforeAll
  static void start(@TempDir Path folder) {
    node = TestNode.start(folder, "");
    node.mesh().session().toCompletableFuture().join(); // creates the group for sessions
    client = node.client(Credentials.NONE);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private TestAgent agent(String nameAndOptions) {
    return new TestAgent(client, "swarm=" + swarm + "&agent=" + nameAndOptions);
  }

  private static void join(TestAgent... agents) {
    Stream.of(agents).forEach(agent -> agent.call("task_ready", ""));
  }

  private static void awaitClaim(TestAgent agent, String id) {
    await()
        .atMost(TIMEOUT)
        .until(() -> agent.call("task_claim", "id: " + id).path("claimed").asBoolean());
  }

  @Test
  void theSdksClientForOlderRevisionsGetsAResult() {
    try (McpSyncClient sdk =
        McpClient.sync(HttpClientStreamableHttpTransport.builder(node.node().url()).build())
            .requestTimeout(TIMEOUT)
            .initializationTimeout(TIMEOUT)
            .build()) {
      sdk.initialize();
      assertEquals(8, sdk.listTools().tools().size());
      McpSchema.CallToolResult result =
          sdk.callTool(
              McpSchema.CallToolRequest.builder("task_submit")
                  .arguments(Map.of("kind", "echo", "payload", "hi", "wait", 45))
                  .build());
      assertEquals("hi", Sdk.tree(result.structuredContent()).path("result").asText());
    }
  }

  @Test
  void theCommandAnswersEachRequestOnItsStandardInput() {
    InputStream before = System.in;
    System.setIn(
        new ByteArrayInputStream(
            """
        {"jsonrpc":"2.0","method":"notifications/initialized"}
        not JSON
        {"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"read_messages"}}
        {"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"task_clam"}}
        """
                .getBytes(UTF_8)));
    try {
      String answers = node.run(0, "mcp --agent=cleo");
      assertEquals(3, answers.lines().count(), answers);
      Stream.of("-32700", "\"agent\":\"cleo\"", "task_claim")
          .forEach(part -> assertHas(part, answers));
    } finally {
      System.setIn(before);
    }
  }

  @Test
  void aTaskIsReadyOnceItsDependenciesHaveCompleted() {
    ann.call("task_submit", "id: design, kind: house, payload: draw it");
    ann.call("task_submit", "id: build, kind: house, after: [design]");
    ann.call("task_submit", "id: permit, kind: house, priority: 9");
    assertEquals(
        List.of("permit", "design"),
        bob.call("task_ready", "kinds: [house]").findValuesAsText("id"));
    assertHas("waits for task 'design'", bob.call("task_claim", "id: build"));

    JsonNode task = bob.call("task_claim", "id: design").path("task");
    assertEquals("draw it", task.path("payload").asText());
    assertHas("'bob' has the task", ann.call("task_claim", "id: design"));
    assertEquals(
        List.of("design"), bob.call("task_ready", "").path("yours").findValuesAsText("id"));
    bob.call("task_complete", "id: design, result: drawn, token: " + task.path("token"));

    assertEquals("drawn", ann.call("task_status", "id: design").path("result").asText());
    assertEquals(
        List.of("permit", "build"),
        bob.call("task_ready", "kinds: [house]").findValuesAsText("id"));
  }

  @Test
  void aSilentAgentLosesItsTask() {
    TestAgent silent = agent("silent&lease=2s");
    ann.call("task_submit", "id: dropped");
    JsonNode claim =
        await()
            .atMost(TIMEOUT)
            .until(
                () ->
                    silent.result("task_claim", json("id: dropped")).at("/structuredContent/task"),
                JsonNode::isObject);

    awaitClaim(bob, "dropped");
    assertHas(
        "drop your work",
        silent.refusal(
            "task_complete", "id: dropped, result: late, token: " + claim.path("token")));
  }

  @Test
  void failoverTakesTasksAndPathsFromAnAgent() {
    ann.call("task_submit", "id: stuck");
    awaitClaim(ann, "stuck");
    ann.call("reserve_paths", "paths: [\"src/**\"]");
    assertEquals(
        "ann", bob.call("reserve_paths", "paths: [src/A]").at("/clashes/0/agent").asText());

    assertHas(
        "stuck", bob.call("daa_fault_tolerance", "agentId: ann, strategy: failover_recovery"));
    awaitClaim(bob, "stuck");
    assertTrue(bob.call("reserve_paths", "paths: [src/A]").path("granted").asBoolean());
    assertEquals(0, bob.call("reserve_paths", "release: true").path("yours").size());
  }

  @Test
  void failoverDrainsAPeer() {
    String peer = node.mesh().self().value();
    ann.call("daa_fault_tolerance", "strategy: failover_recovery, agentId: " + peer);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertHas("is drained", ann.call("swarm_status", "")));
    node.run(0, "drain --undo " + peer);
  }

  @Test
  void oneOfManyAgentsGetsAPath() {
    List<CompletableFuture<JsonNode>> answers =
        IntStream.range(0, 8)
            .mapToObj(
                i ->
                    CompletableFuture.supplyAsync(
                        () -> agent("a" + i).call("reserve_paths", "paths: [x]"),
                        work -> new Thread(work).start()))
            .toList();

    assertEquals(1, answers.stream().filter(it -> it.join().path("granted").asBoolean()).count());
  }

  @Test
  void aMessageStaysUntilItIsAcknowledged() {
    join(ann, bob);
    CompletableFuture<JsonNode> waiting =
        CompletableFuture.supplyAsync(() -> bob.call("read_messages", "wait: 45"));
    assertEquals(
        json("id: \"ann:m\", delivered: [bob]"),
        ann.call("send_message", "to: all, id: m, message: first"));
    assertEquals(List.of("first"), waiting.join().findValuesAsText("message"));
    assertEquals(
        "cleo",
        ann.call("daa_communication", "from: current, to: [bob, cleo], message: {n: 2}")
            .at("/away/0")
            .asText());

    assertEquals(
        List.of("first", "{\"n\":2}"), bob.call("read_messages", "").findValuesAsText("message"));
    assertEquals(
        List.of("{\"n\":2}"),
        bob.call("read_messages", "acknowledge: [\"ann:m\"]").findValuesAsText("message"));
    assertEquals(1, agent("cleo").call("read_messages", "").path("messages").size());
    assertEquals(
        0,
        new TestAgent(client, "agent=bob&swarm=another")
            .call("read_messages", "wait: 10ms")
            .path("messages")
            .size());
  }

  @Test
  void aFullSwarmAdmitsNobodyUntilItEnds() {
    join(ann);
    assertHas("'ring' is not supported", ann.call("swarm_init", "topology: ring, maxAgents: 1"));
    assertHas("'maxAgent' was ignored", ann.call("swarm_init", "maxAgent: 5"));
    ann.call("send_message", "to: bob, message: hello");
    assertHas("the swarm is full", bob.refusal("task_claim", ""));

    ann.call("swarm_end", "swarmId: current");
    join(bob);
    assertEquals("[\"bob\"]", bob.call("swarm_status", "").path("agents").toString());
    assertEquals(0, bob.call("read_messages", "").path("messages").size());
  }

  @Test
  void aProposalNeedsTheVoteOfEachAgent() {
    join(ann, bob);
    JsonNode proposed =
        ann.call("daa_consensus", "agents: all, proposal: {deploy: 2}, vote: approve");
    assertEquals("open", proposed.path("status").asText());

    assertEquals(
        "rejected",
        bob.call(
                "daa_consensus",
                "agents: current, vote: reject, proposal_id: " + proposed.path("proposal_id"))
            .path("status")
            .asText());
  }

  @Test
  void agentsShareTheMemoryWithOtherClients() {
    ann.call(
        "memory_usage", "action: store, namespace: notes, key: plan, value: go north, ttl: 3600");
    ann.call("memory_usage", "action: store, namespace: notes, key: rest, value: stay");

    assertEquals("go north", new String(client.read("/v1/memory/notes/plan").body(), UTF_8));
    assertTrue(
        bob.call("memory_usage", "action: retrieve, namespace: notes, key: plan").has("expires"));
    assertEquals(
        List.of("plan"),
        bob.call("memory_usage", "action: search, namespace: notes, key: north")
            .findValuesAsText("key"));
    bob.call("memory_usage", "action: delete, namespace: notes, key: plan");
    assertEquals(
        List.of("rest"),
        bob.call("memory_usage", "action: list, namespace: notes").findValuesAsText("key"));
  }

  @Test
  void predictsOnlyFromReportedOutcomes() {
    assertFalse(
        ann.call("neural_patterns", "action: predict, operation: deploy").has("prediction"));
    Stream.of("ok", "ok", "ok", "broken")
        .forEach(
            it -> ann.call("neural_patterns", "action: learn, operation: deploy, outcome: " + it));

    assertHas(
        "in 4 reports; with 95% confidence, its rate is 0.30 to 0.95",
        bob.call("neural_patterns", "action: predict, operation: deploy"));
    assertHas(
        "\"broken\":{\"count\":1,\"rate\":0.25}", bob.call("neural_patterns", "action: analyze"));
  }

  @Test
  void reportsMeasuredValues() {
    assertEquals(
        100,
        ann.call("swarm_monitor", "interval: 10, metrics: [connectivity]")
            .at("/metrics/network/connectivityPercent")
            .asInt());
    assertTrue(
        ann.call("performance_report", "timeframe: 7d, format: json")
                .at("/metrics/store/syncs/total")
                .asInt()
            > 0);
    assertEquals(json("changes: []"), ann.call("topology_optimize", ""));
  }

  @Test
  void aClientWithTheTasksExtensionPollsAHandle() {
    TestAgent polling = new TestAgent(client, "", true);
    JsonNode handle = polling.result("task_submit", json("id: slow, wait: 1ms"));
    assertEquals(
        List.of("task", "slow", "working"),
        Stream.of("resultType", "taskId", "status").map(it -> handle.path(it).asText()).toList());

    bob.call(
        "task_complete",
        "id: slow, result: done, token: " + bob.call("task_claim", "id: slow").at("/task/token"));
    assertEquals(
        "done",
        polling
            .request("tasks/get", json("taskId: slow"))
            .at("/result/result/structuredContent/result")
            .asText());

    polling.call("task_submit", "id: unwanted");
    polling.request("tasks/cancel", json("taskId: unwanted"));
    assertEquals(
        "cancelled",
        polling.request("tasks/get", json("taskId: unwanted")).at("/result/status").asText());
    assertEquals(
        -32602, polling.request("tasks/get", json("taskId: unknown")).at("/error/code").asInt());
    assertEquals(-32021, bob.request("tasks/get", json("taskId: slow")).at("/error/code").asInt());
  }

  @Test
  void noWrongArgumentEndsInAnInternalError() {
    JsonNode wrongValues =
        json("all: [null, \"\", -1, 1e30, [\"?\"], {}, P99999999999999D]")
            .withArrayProperty("all")
            .add("é".repeat(3_000));
    ObjectNode valid =
        json(
            "id: odd, token: 1, result: r, to: bob, message: m, paths: [p], proposal: p, agentId: ann, key: k, value: v, operation: o, outcome: o");
    for (JsonNode tool : ann.request("tools/list", json("")).at("/result/tools")) {
      String name = tool.path("name").asText();
      valid.put("action", name.equals("memory_usage") ? "store" : "learn");
      for (Map.Entry<String, JsonNode> argument : tool.at("/inputSchema/properties").properties()) {
        for (JsonNode value : wrongValues) {
          boolean wouldWait =
              Set.of("wait", "interval").contains(argument.getKey())
                  && value.asText().startsWith("P");
          String answer =
              wouldWait
                  ? ""
                  : ann.result(name, valid.deepCopy().set(argument.getKey(), value)).toString();
          assertFalse(
              answer.contains("internal") || answer.contains("Exception"),
              () -> "%s with %s = %.30s: %s".formatted(name, argument.getKey(), value, answer));
        }
      }
    }
  }
}
