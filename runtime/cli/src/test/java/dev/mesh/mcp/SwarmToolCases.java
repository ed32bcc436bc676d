package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static dev.mesh.testing.Patience.scaledSecondsText;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The tools for paths, messages, fail-over and the swarm itself. {@link McpTest} runs these tests.
 */
abstract class SwarmToolCases extends McpFixture {
  @Test
  void reservationsEndWithTheLease() {
    TestAgent returning = agent("returning&lease=" + scaledSecondsText(2));
    TestAgent elsewhere =
        new TestAgent(
            client, "agent=eve&lease=%s&swarm=other-%s".formatted(scaledSecondsText(2), swarm));
    elsewhere.call("reserve_paths", "paths: [old]");
    returning.call("reserve_paths", "paths: [docs]");

    await().until(() -> bob.call("reserve_paths", "paths: [docs/a]").path("granted").asBoolean());
    assertEquals(
        "left",
        bob.call("daa_fault_tolerance", "agentId: returning, strategy: failover_recovery")
            .path("status")
            .asText());

    // Nobody reads the other swarm's reservations before their agent returns.
    await()
        .until(() ->
            bob.result("daa_fault_tolerance", json("agentId: eve, swarmId: other-" + swarm))
                .path("isError")
                .asBoolean());
    assertEquals(
        List.of("new"), elsewhere.call("reserve_paths", "paths: [new]").findValuesAsText("path"));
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
    await().untilAsserted(() -> assertHas("is drained", ann.call("swarm_status", "")));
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
            .mapToObj(i ->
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
}
