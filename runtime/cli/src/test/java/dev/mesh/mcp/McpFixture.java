package dev.mesh.mcp;

import static org.awaitility.Awaitility.await;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.MeshClient;
import java.util.UUID;
import java.util.stream.Stream;

/** The peer that {@link McpTest} starts, and the agents of one test in a swarm of their own. */
abstract class McpFixture {
  static TestNode node;
  static MeshClient client;

  final String swarm = UUID.randomUUID().toString();
  final TestAgent ann = agent("ann");
  final TestAgent bob = agent("bob");

  TestAgent agent(String nameAndOptions) {
    return new TestAgent(client, "swarm=" + swarm + "&agent=" + nameAndOptions);
  }

  static void join(TestAgent... agents) {
    Stream.of(agents).forEach(agent -> agent.call("task_ready", ""));
  }

  static void awaitClaim(TestAgent agent, String id) {
    await().until(() -> agent.call("task_claim", "id: " + id).path("claimed").asBoolean());
  }
}
