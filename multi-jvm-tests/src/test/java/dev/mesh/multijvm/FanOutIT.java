package dev.mesh.multijvm;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.testkit.MeshCluster;
import dev.mesh.testkit.MeshTest;
import dev.mesh.testkit.TestClient;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Releases 200,000 successors, and cancels them as children, at peers with 256 MiB of heap. {@code
 * -Dmesh.fanout.rounds=N} sets their number, in 20,000s.
 */
@Tag("long")
@Isolated("another mesh can starve the heartbeats of its leaders")
class FanOutIT {
  private static final int ROUNDS = Integer.getInteger("mesh.fanout.rounds", 10);
  private static final int PER_ROUND = 20_000;
  private static final int PER_REPORT = 250;
  private static final String RESULT = "r".repeat(200_000);

  private TestClient client;
  private int otherTasks;

  // Three busy peers may share two cores. One of them can then be silent for the default time-out.
  @MeshTest(settings = "mesh.replication.election-timeout = 2s")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void otherTasksRunMeanwhileAndTheLeadersStay(MeshCluster mesh) {
    client = mesh.client(0);
    client.submit(List.of(TestClient.task("gate", "gate", ""), TestClient.task("p", "parent", "")));
    IntStream.range(0, ROUNDS).forEach(this::startChildren);
    mesh.awaitHealthy();
    List<String> elections = elections();

    String result = "{\"token\":%d,\"result\":\"%s\"}".formatted(claim("gate"), RESULT);
    post("/v1/tasks/gate/result", result);
    String last = "p:c%07d".formatted(ROUNDS * PER_ROUND - 1);
    runOthersUntil(
        "released", () -> !client.task(last).body().path("why").asText().contains("'gate'"));
    JsonNode run = post("/v1/work", "{\"worker\":\"w\",\"task\":\"%s\"}".formatted(last)).get(0);
    assertTrue(run.toString().contains(RESULT), "the last successor has the result");

    List<URI> peers = Stream.of(mesh.urls().split(",")).map(URI::create).toList();
    new MeshClient(peers, Credentials.NONE, Duration.ZERO).delete("/v1/tasks/p");
    runOthersUntil(
        "cancelled", () -> client.get("/v1/groups/g").body().path("open").asInt(-1) == 0);

    assertEquals(ROUNDS * PER_ROUND, client.get("/v1/groups/g").body().path("cancelled").asInt());
    assertEquals(elections, elections());
  }

  /** Starts the children of one run of the parent, which then continues as new. */
  private void startChildren(int round) {
    long token = claim("p");
    String child =
        """
        {"name":"child:c%07d","check":"part","task":{"kind":"part","group":"g","after":["gate"]}}\
        """;
    for (int first = round * PER_ROUND; first < (round + 1) * PER_ROUND; first += PER_REPORT) {
      String steps =
          IntStream.range(first, first + PER_REPORT)
              .mapToObj(child::formatted)
              .collect(Collectors.joining(","));
      post("/v1/tasks/p/steps", "{\"token\":%d,\"steps\":[%s]}".formatted(token, steps));
    }
    post("/v1/tasks/p/result", "{\"token\":%d,\"continueAsNew\":{}}".formatted(token));
  }

  private long claim(String id) {
    String claim = "{\"worker\":\"w\",\"task\":\"%s\",\"lease\":\"10m\"}".formatted(id);
    return post("/v1/work", claim).get(0).path("token").asLong();
  }

  private JsonNode post(String path, String json) {
    TestClient.Reply reply = client.post(path, json);
    assertEquals(200, reply.status(), reply::toString);
    return reply.body();
  }

  /** Runs one task after the other. Each must complete, also while the fan-out goes on. */
  private void runOthersUntil(String what, Callable<Boolean> isOver) {
    long startNanos = System.nanoTime();
    int before = otherTasks;
    await(what)
        .atMost(scaledSeconds(600))
        .pollInSameThread()
        .until(() -> {
          String task = "{\"id\":\"other-%d\",\"kind\":\"echo\"}".formatted(otherTasks++);
          assertEquals("completed", post("/v1/tasks?wait=10s", task).path("status").asText());
          return isOver.call();
        });
    System.out.printf(
        "%s in %d s, beside %d other tasks%n",
        what, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos), otherTasks - before);
  }

  /** Lists each term once. A follower that has missed heartbeats reports its leader again. */
  private List<String> elections() {
    return client.events().stream()
        .filter(it -> it.has("term"))
        .map(it -> "group %s, term %s".formatted(it.path("group"), it.path("term")))
        .distinct()
        .toList();
  }
}
