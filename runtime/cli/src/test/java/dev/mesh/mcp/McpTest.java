package dev.mesh.mcp;

import static dev.mesh.cli.node.TestNode.assertHas;
import static dev.mesh.cli.node.TestNode.json;
import static dev.mesh.testing.Patience.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import io.modelcontextprotocol.client.McpClient;
import io.modelcontextprotocol.client.McpSyncClient;
import io.modelcontextprotocol.client.transport.HttpClientStreamableHttpTransport;
import io.modelcontextprotocol.spec.McpSchema;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Agents use the tools of a real peer. The nested classes share that peer. */
@ResourceLock("System.in")
@Tag("lane2")
class McpTest extends McpFixture {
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

  @Nested
  class TaskTools extends TaskToolCases {}

  @Nested
  class SwarmTools extends SwarmToolCases {}

  @Nested
  class ConsensusTools extends ConsensusToolCases {}

  @Nested
  class DataTools extends DataToolCases {}

  @Nested
  class Agents extends AgentCases {}

  @Nested
  class Leaving extends LeavingCases {}

  @Test
  void theSdksClientForOlderRevisionsGetsAResult() {
    try (McpSyncClient sdk =
        McpClient.sync(HttpClientStreamableHttpTransport.builder(node.node().url()).build())
            .requestTimeout(SOON)
            .initializationTimeout(SOON)
            .build()) {
      sdk.initialize();
      assertEquals(11, sdk.listTools().tools().size());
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
  void noWrongArgumentEndsInAnInternalError() {
    JsonNode wrongValues =
        json("all: [null, \"\", -1, 1e30, [\"?\"], {}, P99999999999999D]")
            .withArrayProperty("all")
            .add("é".repeat(3_000));
    ObjectNode valid =
        json(
            "id: odd, token: 1, result: r, progress: p, to: bob, message: m, paths: [p], proposal: p, agentId: ann, key: k, value: v, operation: o, outcome: o");
    JsonNode tools = agent("ann&tools=all").request("tools/list", json("")).at("/result/tools");
    assertTrue(tools.findValues("properties").size() > 10, tools::toString);
    for (JsonNode tool : tools) {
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
