package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Agents that leave, and the views of workers for agents that have left or are gone. */
abstract class LeavingCases extends McpFixture {
  private static final String GONE_OR_LEFT = "are gone or have left";

  /** The views of workers know no swarms, so each test needs a name of its own. */
  private final String name = "w" + swarm;

  private final TestAgent worker = agent(name);

  private static List<String> texts(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toList();
  }

  private static List<String> leave(TestAgent agent) {
    return texts(agent.call("swarm_leave", "").path("tasks"));
  }

  private Stream<JsonNode> listed() {
    return client
        .get("/v1/workers")
        .path("workers")
        .valueStream()
        .filter(it -> it.path("name").asText().equals(name));
  }

  private List<String> states() {
    return listed().map(it -> it.path("state").asText()).distinct().toList();
  }

  private JsonNode demand() {
    return client.get("/v1/demand/" + kind).at("/byCapabilities/0");
  }

  private List<String> workersOfKind() {
    return client
        .get("/v1/activity?prefix=" + kind)
        .at("/kinds/0/workers")
        .findValuesAsText("name");
  }

  @Test
  void agentsThatHaveLeftBlockNoVoteAndNoSeat() {
    ann.call("swarm_init", "maxAgents: 4");
    join(bob);
    List<String> scouts = List.of("scout-1", "scout-2");
    scouts.forEach(it -> sendAsCommand(it, CALL));
    String open = ann.call("daa_consensus", "proposal: early").path("proposal_id").toString();
    assertHas("is full", agent("tester").refusal("task_claim", ""));

    for (String scout : scouts) {
      leave(agent(scout));
      sendAsCommand(scout, AgentHeartbeat.MESSAGE);
    }

    JsonNode id = ann.call("daa_consensus", "proposal: merge, vote: approve").path("proposal_id");
    JsonNode decision = bob.call("daa_consensus", "vote: approve, wait: 45, proposal_id: " + id);
    assertEquals("approved", decision.path("status").asText());
    assertEquals(List.of("ann", "bob"), texts(decision.path("voters")));
    assertEquals(4, bob.call("daa_consensus", "proposal_id: " + open).path("voters").size());
    claim(agent("tester"));
    assertEquals(List.of("ann", "bob", "tester"), members());
  }

  @Test
  void leavingNeedsNoSeatAndTakesNone() {
    bob.call("swarm_init", "maxAgents: 1");
    assertEquals(List.of(), leave(ann));
    assertEquals(List.of(), leave(bob));
    assertEquals(List.of(), leave(bob));
    join(ann);
    assertEquals(List.of("ann"), members());
    assertHas("needs your name", new TestAgent(client, "").refusal("swarm_leave", ""));
  }

  @Test
  void theMailboxStaysAndTheReservationsEnd() {
    ann.call("reserve_paths", "paths: [src]");
    bob.call("send_message", "to: ann, message: before");
    leave(ann);
    new TestAgent(client, ann.query(), true).request("tasks/get", json("taskId: unknown"));

    assertTrue(bob.call("reserve_paths", "paths: [src]").path("granted").asBoolean());
    assertEquals(0, bob.call("send_message", "to: all, message: all").path("delivered").size());
    assertEquals(
        List.of("ann"), texts(bob.call("send_message", "to: ann, message: after").path("away")));
    assertEquals(
        List.of("before", "after"), ann.call("read_messages", "").findValuesAsText("message"));
    assertEquals(List.of("ann", "bob"), members());
  }

  /** A task fails when it has lost ten workers, and this one has no retry. */
  @Test
  void aTaskGoesBackAtOnceAndCountsNeitherARetryNorALostWorker() {
    String task = submit();
    for (int round = 0; round < 11; round++) {
      awaitClaim(ann, task);
      assertEquals(List.of(task), leave(ann));
      assertEquals("queued", client.get("/v1/tasks/" + task).path("status").asText());
    }
    awaitClaim(bob, task);
    assertHas(
        "has ended",
        ann.refusal("task_complete", "token: 1, result: late, id: \"%s\"".formatted(task)));
  }

  @Test
  void anAgentGivesBackMoreTasksThanALotHas() {
    List<String> tasks = Stream.generate(this::submit).limit(101).sorted().toList();
    tasks.forEach(it -> awaitClaim(worker, it));
    assertEquals(tasks, leave(worker));
    await().until(() -> demand().path("due").asInt() == 101); // a returned task pauses for a moment
  }

  @Test
  void anAgentThatHasLeftIsAbsentUntilItClaimsAgain() {
    submit();
    await().until(() -> claim(worker).path("claimed").asBoolean());
    leave(worker);

    await().until(this::states, List.of("absent")::equals);
    await().until(() -> demand().path("workers").asInt() == 0);

    await().until(() -> claim(worker).path("claimed").asBoolean());
    assertTrue(states().contains("working"));
    await().until(() -> demand().path("workers").asInt() == 1);
  }

  @Test
  void noViewCallsAnAgentThatIsGoneWorking() {
    claim(worker); // an empty claim bids at every ledger
    submit();
    await().until(() -> claim(worker).path("claimed").asBoolean());
    String waiting = submit();
    assertTrue(states().contains("working"));
    await().until(this::workersOfKind, List.of(name)::equals);

    sendAsCommand(name, CALL);
    await().until(this::states, List.of("absent")::equals);

    await()
        .untilAsserted(() -> {
          assertFalse(listed().anyMatch(it -> it.toString().contains("working")));
          assertEquals(1, listed().mapToInt(it -> it.path("running").asInt()).sum());
          assertEquals(0, demand().path("workers").asInt());
          assertEquals(List.of(), workersOfKind());
          assertHas(GONE_OR_LEFT, demand().path("why"));
          assertHas(GONE_OR_LEFT, node.run(0, "task --why " + waiting));
          assertEquals(
              List.of("absent"),
              client.get("/v1/tasks/%s/bids".formatted(waiting)).findValuesAsText("fate"));
        });

    await()
        .until(() -> {
          sendAsCommand(name, AgentHeartbeat.MESSAGE);
          return states().contains("working");
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theCommandLeavesOnSigtermWhileARequestWaits(boolean closesInput) throws Exception {
    String waiting =
        """
        {"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"read_messages","arguments":{"wait":45}}}
        """;
    Process command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "mcp",
                "--mesh=" + node.node().url(),
                "--swarm=" + swarm)
            .redirectErrorStream(true)
            .start();
    try {
      command.getOutputStream().write((waiting + CALL).getBytes(UTF_8));
      command.getOutputStream().flush();
      assertHas("\"result\"", command.inputReader(UTF_8).readLine());
      await().until(this::hasRandomMember);
      if (closesInput) {
        command.getOutputStream().close();
      }
      command.toHandle().destroy(); // Process.destroy would also close the input
      command.waitFor();
      await().until(() -> !hasRandomMember());
    } finally {
      command.destroyForcibly();
    }
  }

  private boolean hasRandomMember() {
    return members().stream().anyMatch(it -> it.startsWith("agent-"));
  }
}
