package dev.mesh.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import java.util.TreeMap;

/**
 * The HTTP headers that repeat parts of a request's body, so that proxies need not parse the body.
 * MCP requires these headers since revision 2026-07-28.
 */
public final class MirroredHeaders {
  static final String VERSION = "MCP-Protocol-Version";

  private MirroredHeaders() {}

  /** Returns the headers that a request must have; none for revisions before 2026-07-28. */
  public static Map<String, String> of(JsonNode request) {
    JsonNode params = request.path("params");
    JsonNode version = params.path("_meta").path("io.modelcontextprotocol/protocolVersion");
    if (!version.isTextual()) {
      return Map.of();
    }
    String method = request.path("method").asText();
    Map<String, String> headers =
        new TreeMap<>(Map.of(VERSION, version.asText(), "Mcp-Method", method));
    JsonNode name = method.equals("tools/call") ? params.path("name") : params.path("taskId");
    if (name.isTextual()) {
      headers.put("Mcp-Name", name.asText());
    }
    return headers;
  }
}
