package dev.mesh.surface;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Lists and calls the tools of the MCP server, and returns the lines of {@code mcp-tools.txt}. */
final class McpTools {
  private static final List<String> REVISIONS =
      List.of("2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25");
  private static final List<String> CONSTRAINTS =
      List.of("default", "minimum", "maximum", "maxLength", "minItems", "maxItems");

  private final Set<String> lines = new TreeSet<>();
  private final MeshClient client;

  McpTools(String url) {
    client = new MeshClient(List.of(URI.create(url)), Credentials.NONE, Duration.ofMinutes(1));
  }

  Set<String> offered() {
    for (String revision : REVISIONS) {
      String hello =
          "{'protocolVersion':'%s','capabilities':{},'clientInfo':{'name':'a','version':'1'}}";
      JsonNode answer = request("agent=a", "initialize", hello.formatted(revision));
      lines.add("initialize | revision " + answer.path("protocolVersion").asText());
    }
    for (JsonNode tool : request("agent=a", "tools/list", "{}").path("tools")) {
      lines.add(tool.path("name").asText() + " | is offered by default");
    }
    for (JsonNode tool : request("tools=all", "tools/list", "{}").path("tools")) {
      String name = tool.path("name").asText();
      lines.add(name);
      addProperties(name + " | argument ", tool.path("inputSchema"));
      addProperties(name + " | result ", tool.path("outputSchema"));
    }
    callTools();
    return lines;
  }

  private void addProperties(String prefix, JsonNode schema) {
    schema.path("properties").forEachEntry((name, value) -> addValue(prefix + name, value));
    schema.path("required").forEach(name -> lines.add(prefix + name.asText() + " required"));
  }

  private void addValue(String path, JsonNode schema) {
    if (schema.has("type")) {
      lines.add(path + " " + schema.get("type").asText());
    }
    CONSTRAINTS.stream()
        .filter(schema::has)
        .forEach(it -> lines.add(path + " " + it + " " + schema.get(it).asText()));
    schema.path("enum").forEach(choice -> lines.add(path + " choice " + choice.asText()));
    schema.path("anyOf").forEach(alternative -> addValue(path, alternative));
    addProperties(path + ".", schema);
    if (schema.has("items")) {
      addValue(path + "[]", schema.get("items"));
    }
  }

  /** Records the fields of real results, because the schemas leave out most nested ones. */
  private void callTools() {
    call("a", "task_submit", "{'id':'m','kind':'for-agents','payload':'a','deadline':'1h'}");
    call("a", "task_ready", "{'kinds':['for-agents']}");
    call("a", "task_ready", "{'kinds':['unused']}");
    JsonNode token = call("a", "task_claim", "{'id':'m','wait':'40s'}").at("/task/token");
    call("a", "task_ready", "{'kinds':['for-agents']}");
    call("a", "task_progress", "{'id':'m','token':%s,'progress':'a'}".formatted(token));
    call("a", "task_complete", "{'id':'m','token':%s,'result':'a'}".formatted(token));
    call("a", "task_status", "{'id':'m'}");
    call("a", "task_cancel", "{'id':'m'}");
    call("a", "send_message", "{'to':['a','absent'],'message':'a'}");
    call("a", "read_messages", "{}");
    call("a", "reserve_paths", "{'paths':['src/**']}");
    call("b", "reserve_paths", "{'paths':['src/a']}");
    JsonNode id = call("a", "daa_consensus", "{'proposal':'a','agents':['a']}").get("proposal_id");
    call("a", "pending_votes", "{}");
    call("a", "daa_consensus", "{'proposal_id':%s,'vote':'yes'}".formatted(id));
    call("a", "daa_fault_tolerance", "{'agentId':'a'}");
    for (String action : List.of("store", "retrieve", "list", "search", "delete")) {
      String entry = "{'action':'%s','namespace':'tools','key':'k','value':'v','ttl':'1h'}";
      call("a", "memory_usage", entry.formatted(action));
    }
    for (String action : List.of("learn", "predict", "analyze")) {
      call(
          "a",
          "neural_patterns",
          "{'action':'%s','operation':'o','outcome':'x'}".formatted(action));
    }
    call("a", "neural_patterns", "{'action':'analyze'}");
    call("b", "task_submit", "{'id':'left','kind':'for-agents'}");
    call("b", "task_claim", "{'id':'left'}");
    call("b", "swarm_leave", "{}");
  }

  private JsonNode call(String agent, String tool, String arguments) {
    String params = "{'name':'%s','arguments':%s}".formatted(tool, arguments);
    JsonNode result = request("tools=all&agent=" + agent, "tools/call", params);
    assertFalse(result.path("isError").asBoolean(), () -> params + result);
    JsonNode content = result.path("structuredContent");
    JsonShape.describe(content, field -> lines.add(tool + " | returns " + field));
    return content;
  }

  private JsonNode request(String query, String method, String params) {
    String request = "{'jsonrpc':'2.0','id':1,'method':'%s','params':%s}".formatted(method, params);
    JsonNode answer = JsonShape.parse(client.callMcp(query, Map.of(), request.replace('\'', '"')));
    assertTrue(answer.has("result"), () -> request + answer);
    return answer.get("result");
  }
}
