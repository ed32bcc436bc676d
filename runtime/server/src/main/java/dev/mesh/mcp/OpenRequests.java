package dev.mesh.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.mcp.tools.Agent;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** The unanswered requests of agents, for {@code notifications/cancelled}. Thread-safe. */
public final class OpenRequests {
  private record Key(String swarm, Optional<String> agent, JsonNode id) {}

  private final Map<Key, CompletableFuture<Void>> cancels = new ConcurrentHashMap<>();

  OpenRequests() {}

  /** Returns the id of the request that a message cancels, if it is such a notification. */
  public static Optional<JsonNode> cancelledBy(JsonNode message) {
    return Optional.ofNullable(message.path("params").get("requestId"))
        .filter(any -> message.path("method").asText().equals("notifications/cancelled"));
  }

  /** Keeps a request until it has ended, and returns the agent that is gone if it cancels that. */
  Agent add(Agent agent, JsonNode request, CompletionStage<?> ended) {
    Key key = new Key(agent.swarm(), agent.name(), request.path("id"));
    CompletableFuture<Void> cancel = new CompletableFuture<>();
    cancels.put(key, cancel);
    ended.thenRun(() -> cancels.remove(key, cancel));
    return agent.orCancelling(cancel);
  }

  /** Cancels the request that a notification names, if it is open. */
  void receive(Agent agent, JsonNode notification) {
    cancelledBy(notification)
        .map(id -> cancels.get(new Key(agent.swarm(), agent.name(), id)))
        .ifPresent(it -> it.complete(null));
  }
}
