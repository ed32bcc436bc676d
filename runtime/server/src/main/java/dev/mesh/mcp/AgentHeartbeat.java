package dev.mesh.mcp;

import java.time.Duration;

/**
 * The signs by which {@code mesh mcp} tells the mesh that it still runs. Older peers ignore them.
 */
public final class AgentHeartbeat {
  /** A request with this header promises that heartbeats follow. */
  public static final String HEADER = "Mesh-Heartbeats";

  public static final Duration INTERVAL = Duration.ofSeconds(2);

  static final String METHOD = "notifications/mesh/heartbeat";

  public static final String MESSAGE = "{\"jsonrpc\":\"2.0\",\"method\":\"" + METHOD + "\"}";

  private AgentHeartbeat() {}
}
