package dev.mesh.multijvm.samples.writer;

/** An HTTP request to a peer, or to its {@link SampleApplication}. */
public record Request(String method, String path, String body) {
  public static Request get(String path) {
    return new Request("GET", path, "");
  }

  /** Returns a POST request. In its body, each {@code '} stands for {@code "}. */
  public static Request post(String path, String body) {
    return new Request("POST", path, body.replace('\'', '"'));
  }

  /** Returns a PUT request. In its body, each {@code '} stands for {@code "}. */
  public static Request put(String path, String body) {
    return new Request("PUT", path, body.replace('\'', '"'));
  }

  public static Request delete(String path) {
    return new Request("DELETE", path, "");
  }

  /** Returns an agent's call of an MCP tool. */
  static Request tool(String swarm, String agent, String tool, String arguments) {
    return post(
        "/mcp?tools=all&swarm=%s&agent=%s".formatted(swarm, agent),
        "{'jsonrpc':'2.0','id':1,'method':'tools/call','params':{'name':'%s','arguments':%s}}"
            .formatted(tool, arguments));
  }

  /** Returns this request with the name of a round in place of each {@code @}. */
  public Request inRound(String round) {
    return new Request(method, path.replace("@", round), body.replace("@", round));
  }

  boolean isForApplication() {
    return path.startsWith("/notebook/") || path.startsWith("/diary/");
  }

  @Override
  public String toString() {
    return "%s %s %.200s".formatted(method, path, body);
  }
}
