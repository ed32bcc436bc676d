package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.http.body.Json;
import dev.mesh.protocols.decision.Decision;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The tools for the shared memory, counted outcomes and metrics. {@link McpTest} runs these tests.
 */
abstract class DataToolCases extends McpFixture {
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
}
