package dev.mesh.multijvm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/**
 * Eight agents at three peers claim the same tasks over MCP. Halfway through, the leader of the
 * task ledger is killed.
 */
@Tag("lane2")
class AgentsIT {
  private static final int AGENTS = 8;

  @MeshTest
  void eachOfFiftyTasksHasOneWinner(MeshCluster peers) throws Exception {
    race(peers, 50);
  }

  @MeshTest
  @Tag("long")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void eachOfAThousandTasksHasOneWinner(MeshCluster peers) throws Exception {
    race(peers, 1_000);
  }

  private static void race(MeshCluster peers, int rounds) throws Exception {
    List<Agent> agents =
        IntStream.range(0, AGENTS).mapToObj(number -> new Agent(peers, number)).toList();
    agents
        .get(0)
        .call("send_message", Map.of("to", "agent1", "id", "m", "message", "before the kill"));
    ExecutorService threads = Executors.newFixedThreadPool(AGENTS);
    try {
      for (int round = 0; round < rounds; round++) {
        Map<String, Object> task = Map.of("id", "task" + round);
        agents.get(0).call("task_submit", task);
        OptionalInt victim = round == rounds / 2 ? leaderOfTasks(peers) : OptionalInt.empty();
        List<CompletableFuture<JsonNode>> claims =
            agents.stream()
                .map(agent ->
                    CompletableFuture.supplyAsync(() -> agent.call("task_claim", task), threads))
                .toList();
        victim.ifPresent(peers::kill);

        int[] winners =
            IntStream.range(0, AGENTS)
                .filter(i -> claims.get(i).join().path("claimed").asBoolean())
                .toArray();
        assertEquals(
            1,
            winners.length,
            () -> task + ": " + claims.stream().map(CompletableFuture::join).toList());
        JsonNode token = claims.get(winners[0]).join().at("/task/token");
        JsonNode ended =
            agents
                .get(winners[0])
                .call(
                    "task_complete",
                    Map.of("id", task.get("id"), "token", token, "result", "done"));
        assertEquals("agent" + winners[0], ended.path("peer").asText());
        assertEquals(1, ended.path("attempt").asInt());
      }
    } finally {
      threads.shutdownNow();
    }
    assertEquals(
        List.of("before the kill"),
        agents.get(1).call("read_messages", Map.of()).findValuesAsText("message"));
  }

  private static OptionalInt leaderOfTasks(MeshCluster peers) {
    String leader =
        await()
            .atMost(TestPeer.TIMEOUT)
            .until(
                () ->
                    peers
                        .client(0)
                        .get("/v1/consensus")
                        .body()
                        .valueStream()
                        .filter(group ->
                            group.path("name").asText().equals(Directory.LEDGER)
                                && group.has("leader"))
                        .map(group -> group.path("leader").asText())
                        .findAny(),
                Optional::isPresent)
            .orElseThrow();
    return OptionalInt.of(
        IntStream.range(0, peers.peers().size())
            .filter(i -> peers.client(i).id().equals(leader))
            .findAny()
            .orElseThrow());
  }

  /** An agent that repeats a failed call at the next peer. Used by one thread at a time. */
  private static final class Agent {
    private final MeshCluster peers;
    private final String path;
    private int peer;

    Agent(MeshCluster peers, int number) {
      this.peers = peers;
      this.path = "/mcp?agent=agent" + number;
      this.peer = number;
    }

    JsonNode call(String tool, Map<String, Object> arguments) {
      ObjectNode request =
          JsonNodeFactory.instance
              .objectNode()
              .put("jsonrpc", "2.0")
              .put("id", 1)
              .put("method", "tools/call");
      request.putObject("params").put("name", tool).putPOJO("arguments", arguments);
      return await(tool + arguments)
          .atMost(TestPeer.TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .ignoreException(UncheckedIOException.class)
          .until(() -> send(request), result -> result.has("structuredContent"))
          .get("structuredContent");
    }

    private JsonNode send(JsonNode request) {
      int asked = peer++;
      JsonNode result =
          peers
              .client(asked % peers.peers().size())
              .post(path, request.toString())
              .body()
              .path("result");
      if (result.has("structuredContent")) {
        peer = asked;
      }
      return result;
    }
  }
}
