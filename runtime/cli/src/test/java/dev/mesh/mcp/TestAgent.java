package dev.mesh.mcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.MeshClient;
import dev.mesh.http.body.Json;

/**
 * An agent that calls tools with revision 2026-07-28 of the MCP protocol. Arguments are in the form
 * of {@link TestNode#json}.
 */
public record TestAgent(MeshClient client, String query, boolean hasTasksExtension) {
  public TestAgent(MeshClient client, String query) {
    this(client, query, false);
  }

  JsonNode request(String method, ObjectNode params) {
    ObjectNode extensions =
        params
            .withObjectProperty("_meta")
            .put("io.modelcontextprotocol/protocolVersion", "2026-07-28")
            .putObject("io.modelcontextprotocol/clientCapabilities")
            .putObject("extensions");
    if (hasTasksExtension) {
      extensions.putObject("io.modelcontextprotocol/tasks");
    }
    JsonNode request =
        TestNode.json("jsonrpc: \"2.0\", id: 1").put("method", method).set("params", params);
    return Json.readTree(
        client
            .callMcp(
                query.isEmpty() ? "swarm=default" : query,
                MirroredHeaders.of(request),
                request.toString())
            .getBytes(UTF_8));
  }

  JsonNode result(String tool, ObjectNode arguments) {
    JsonNode response =
        request("tools/call", TestNode.json("").put("name", tool).set("arguments", arguments));
    assertTrue(response.has("result"), () -> tool + arguments + response);
    return response.get("result");
  }

  /** Returns the structured content of a call that must succeed. */
  public JsonNode call(String tool, String arguments) {
    JsonNode result = result(tool, TestNode.json(arguments));
    assertFalse(result.path("isError").asBoolean(), result::toString);
    return result.path("structuredContent");
  }

  /** Returns the text of a call that must fail. */
  public String refusal(String tool, String arguments) {
    JsonNode result = result(tool, TestNode.json(arguments));
    assertTrue(result.path("isError").asBoolean(), result::toString);
    return result.at("/content/0/text").asText();
  }
}
