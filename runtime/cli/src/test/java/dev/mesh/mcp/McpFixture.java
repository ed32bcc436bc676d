package dev.mesh.mcp;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.MeshClient;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** The peer that {@link McpTest} starts, and the agents of one test in a swarm of their own. */
abstract class McpFixture {
  static final String CALL =
      """
      {"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"task_ready"}}
      """;

  static TestNode node;
  static MeshClient client;

  final String swarm = UUID.randomUUID().toString();
  final String kind = "k" + swarm;
  final TestAgent ann = agent("ann");
  final TestAgent bob = agent("bob");

  TestAgent agent(String nameAndOptions) {
    return new TestAgent(client, "swarm=" + swarm + "&agent=" + nameAndOptions);
  }

  /** Sends a message as {@code mesh mcp} does, which promises heartbeats. */
  void sendAsCommand(String agent, String message) {
    client.callMcp(
        "swarm=" + swarm + "&agent=" + agent, Map.of(AgentHeartbeat.HEADER, "true"), message);
  }

  List<String> members() {
    return bob.call("swarm_status", "").path("presence").findValuesAsText("name");
  }

  String submit() {
    return bob.call("task_submit", "payload: p, retries: 0, kind: " + kind).path("id").asText();
  }

  JsonNode claim(TestAgent agent) {
    return agent.call("task_claim", "kinds: [%s]".formatted(kind));
  }

  static void join(TestAgent... agents) {
    Stream.of(agents).forEach(agent -> agent.call("task_ready", ""));
  }

  static void awaitClaim(TestAgent agent, String id) {
    await().until(() -> agent.call("task_claim", "id: " + id).path("claimed").asBoolean());
  }
}
