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
import dev.mesh.http.body.Json;
import dev.mesh.node.TestNode;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.task.Task;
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
      assertEquals(10, sdk.listTools().tools().size());
      McpSchema.CallToolResult unlisted =
          sdk.callTool(
              McpSchema.CallToolRequest.builder("swarm_status").arguments(Map.of()).build());
      assertEquals("mesh", Sdk.tree(unlisted.structuredContent()).path("topology").asText());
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
  void listsTheTasksThatClaimsTakeInTheirOrder() {
    ann.call("task_submit", "id: z-older, kind: paint");
    ann.call("task_submit", "id: a-newer, kind: paint");
    ann.call("task_submit", "id: high-wall, kind: paint, capabilities: [ladder], priority: 9");

    assertEquals(
        List.of("z-older", "a-newer"),
        bob.call("task_ready", "kinds: [paint]").findValuesAsText("id"));
    String withLadder = "kinds: [paint], capabilities: [ladder]";
    List<String> listed = bob.call("task_ready", withLadder).findValuesAsText("id");
    assertEquals(List.of("high-wall", "z-older", "a-newer"), listed);
    listed.forEach(
        id -> assertEquals(id, bob.call("task_claim", withLadder).at("/task/id").asText()));
  }

  @Test
  void aBacklogOfAnotherKindHidesNoTask() {
    IntStream.range(0, 51)
        .mapToObj(
            i ->
                node.mesh()
                    .tasks()
                    .enqueue(Task.of("mail").id("mail-" + i).priority(50))
                    .toCompletableFuture())
        .toList()
        .forEach(CompletableFuture::join);
    ann.call("task_submit", "id: hidden");

    JsonNode own = bob.call("task_ready", "");
    assertTrue(own.findValuesAsText("id").contains("hidden"), own::toString);
    assertEquals(Set.of("agent"), Set.copyOf(own.findValuesAsText("kind")));
    assertHas("mail", bob.call("task_ready", "kinds: [unused]").path("note"));
    JsonNode backlog = bob.call("task_ready", "kinds: [mail]");
    assertEquals(50, backlog.path("ready").size());
    assertTrue(backlog.path("more").asBoolean());
    ann.call("task_cancel", "id: mail-0");
    assertFalse(bob.call("task_ready", "kinds: [mail]").get("more").asBoolean());
  }

  @Test
  void anAgentReportsProgressUntilItsTaskIsCancelled() {
    ann.call("task_submit", "id: long");
    String report =
        "id: long, progress: half done, token: "
            + bob.call("task_claim", "id: long").at("/task/token");
    bob.call("task_progress", report);
    assertEquals("half done", ann.call("task_status", "id: long").path("progress").asText());

    assertEquals("cancelled", ann.call("task_cancel", "id: long").path("status").asText());
    assertHas("the task is cancelled", bob.refusal("task_progress", report));
  }

  @Test
  void reservationsEndWithTheLease() {
    TestAgent returning = agent("returning&lease=2s");
    TestAgent elsewhere = new TestAgent(client, "agent=eve&lease=2s&swarm=other-" + swarm);
    elsewhere.call("reserve_paths", "paths: [old]");
    returning.call("reserve_paths", "paths: [docs]");

    await()
        .atMost(TIMEOUT)
        .until(() -> bob.call("reserve_paths", "paths: [docs/a]").path("granted").asBoolean());
    assertEquals(
        "left",
        bob.call("daa_fault_tolerance", "agentId: returning, strategy: failover_recovery")
            .path("status")
            .asText());

    // Nobody reads the other swarm's reservations before their agent returns.
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                bob.result("daa_fault_tolerance", json("agentId: eve, swarmId: other-" + swarm))
                    .path("isError")
                    .asBoolean());
    assertEquals(
        List.of("new"), elsewhere.call("reserve_paths", "paths: [new]").findValuesAsText("path"));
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
  void findsAPeerByItsNameUnlessAnAgentHasThatName() {
    String name = node.mesh().self().name();
    assertEquals(
        node.mesh().self().value(),
        ann.call("daa_fault_tolerance", "agentId: " + name).path("id").asText());

    join(agent(name));
    assertEquals(
        "agent", ann.call("daa_fault_tolerance", "agentId: " + name).path("type").asText());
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
  void anAgentVotesOnlyUnderItsOwnName() {
    ann.call(
        "daa_consensus", "agents: [ann, bob, eve], proposal: p, proposal_id: own, threshold: 1");
    String vote = "proposal_id: own, vote: approve, agents: ";

    assertHas("cannot act as 'bob'", ann.refusal("daa_consensus", vote + "bob"));
    assertHas("cannot act as 'bob', 'eve'", ann.refusal("daa_consensus", vote + "[bob, eve]"));
    assertEquals(json("ann: true"), ann.call("daa_consensus", vote + "[ann, bob]").path("votes"));
    TestAgent nameless = new TestAgent(client, "");
    assertEquals(
        json("ann: true, eve: true"), nameless.call("daa_consensus", vote + "eve").path("votes"));
  }

  @Test
  void aVoterSeesAProposalUntilItHasVoted() {
    TestAgent voter = agent("voter");
    CompletableFuture<JsonNode> waiting =
        CompletableFuture.supplyAsync(() -> voter.call("pending_votes", "wait: 45"));
    ann.call("daa_consensus", "agents: [ann], proposal: for others");
    ann.call("daa_consensus", "agents: [ann, voter], proposal: p, proposal_id: asked");
    assertEquals(List.of("asked"), waiting.join().findValuesAsText("proposal_id"));

    voter.call("daa_consensus", "proposal_id: asked, vote: approve");
    assertEquals(json("proposals: [], more: false"), voter.call("pending_votes", ""));
  }

  /** Approves an assignment whose JSON is in a string, and returns what the mesh has done. */
  private String assign(String task, String worker) {
    ObjectNode body =
        json("reason: knows it").put("task_assignment", task).put("assigned_to", worker);
    JsonNode id =
        ann.result(
                "daa_consensus",
                json("agents: current, vote: approve").put("proposal", body.toString()))
            .at("/structuredContent/proposal_id");
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> ann.call("daa_consensus", "proposal_id: " + id).path("delivery"),
            JsonNode::isTextual)
        .asText();
  }

  @Test
  void anApprovedAssignmentAwardsTheTaskToTheAgent() {
    join(bob);
    ann.call("task_submit", "id: login, kind: code");
    assertHas("awarded to the agent bob", assign("login", "bob"));

    assertHas("'bob' has the task", ann.call("task_claim", "id: login"));
    JsonNode task = bob.call("task_claim", "kinds: [code]").path("task");
    assertEquals("login", task.path("id").asText());
    assertFalse(bob.call("task_claim", "kinds: [code]").path("claimed").asBoolean());
    bob.call("task_complete", "id: login, result: done, token: " + task.path("token"));
  }

  @Test
  void anAssignmentSaysWhyItHadNoEffect() {
    join(bob);
    ann.call("task_submit", "id: later, kind: echo, notBefore: 1h");

    assertHas("is not ready: it starts at", assign("later", "bob"));
    assertHas("nor an agent with a lease", assign("later", "nobody"));
    assertHas("missing", assign("missing", "bob"));
    assertFalse(bob.call("task_claim", "kinds: [unused]").path("claimed").asBoolean());
  }

  @Test
  void anAssignmentMayNameAPeer() {
    ann.call("task_submit", "id: early, kind: echo, notBefore: 1h");

    await() // another test may just have drained the peer
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertHas(
                    "awarded to " + node.mesh().self(),
                    assign("early", node.mesh().self().name())));
  }

  @Test
  void analyzesTheOutcomesOfDecisions() {
    ann.call("daa_consensus", "agents: current, proposal: p, vote: approve");
    long approved =
        node.mesh().decisions().localCopies().stream()
            .filter(it -> it.status() == Decision.Status.APPROVED)
            .count();

    assertEquals(
        approved,
        ann.call(
                "neural_patterns",
                "action: analyze, operation: consensus_tracking, outcome: decision_approved")
            .at("/outcome/count")
            .asLong());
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
  void numbersKeepAllTheirDigits() {
    String numbers = "[99999999999999.99,1E+400,1.10]";
    JsonNode value = Json.readTree(numbers.getBytes(UTF_8));
    ann.result("task_submit", json("id: sums, kind: sums").set("payload", value));
    ann.result("memory_usage", json("action: store, key: sums").set("value", value));

    assertEquals(numbers, bob.call("task_claim", "id: sums").at("/task/payload").asText());
    assertEquals(
        numbers, bob.call("memory_usage", "action: retrieve, key: sums").path("value").asText());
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
    assertEquals(
        json("name: broken, count: 1, rate: 0.25"),
        bob.call("neural_patterns", "action: analyze, operation: deploy, outcome: broken")
            .path("outcome"));
  }

  @Test
  void reportsMeasuredValues() {
    assertEquals(
        100,
        ann.call("swarm_monitor", "interval: 10, metrics: [connectivity]")
            .at("/metrics/network/connectivityPercent")
            .asInt());
    JsonNode load =
        await()
            .atMost(TIMEOUT)
            .until(
                () -> ann.call("swarm_monitor", "metrics: load variance").at("/metrics/load"),
                JsonNode::isObject);
    assertEquals(
        Math.sqrt(load.get("variance").asDouble()), load.get("standardDeviation").asDouble());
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
            "id: odd, token: 1, result: r, progress: p, to: bob, message: m, paths: [p], proposal: p, agentId: ann, key: k, value: v, operation: o, outcome: o");
    for (JsonNode tool :
        agent("ann&tools=all").request("tools/list", json("")).at("/result/tools")) {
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
