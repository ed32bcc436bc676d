package dev.mesh.cli.coordination;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.Mesh;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.lock.Lease;
import dev.mesh.lock.Session;
import dev.mesh.process.LeftProcess;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.task.Task;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.TaskStatus;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the commands for locks, transactions and decisions against a real peer, and so tests their
 * routes, too.
 */
class CoordinationCommandsTest {
  private static TestNode node;
  private static Mesh mesh;

  @BeforeAll
  static void start(@TempDir Path folder) {
    node = TestNode.start(folder, "");
    mesh = node.mesh();
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static <T> T get(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static String url() {
    return node.node().url();
  }

  /** Runs a command, checks its exit code, and returns all that it has printed. */
  private static String run(int exitCode, String words, String... more) {
    return node.run(exitCode, words, more);
  }

  @Test
  void lockRunsItsCommandWithATokenWhenTheLockIsFree() {
    try (Session session = get(mesh.openSession("holder", Duration.ofMinutes(1)))) {
      Lease held = get(session.lock("job").acquire(Duration.ZERO));
      assertHas("others hold lock 'job'", run(1, "lock job --wait 100ms", "--", "true"));
      assertHas(session.id(), run(0, "locks"));
      held.close();
      run(
          7,
          "lock job",
          "--",
          "sh",
          "-c",
          "test $MESH_TOKEN -gt %d && exit 7".formatted(held.token()));
    }
    assertEquals(Optional.empty(), get(mesh.locks().find("job")));
  }

  @Test
  void lockLeavesBackgroundProcessesOnlyAfterSuccess(@TempDir Path folder) throws IOException {
    Path pid = folder.resolve("pid");
    String script = "sleep 600 >/dev/null 2>&1 & echo $! > '%s'; exit %d";
    run(0, "lock deploy", "--", "sh", "-c", script.formatted(pid, 0));
    assertTrue(LeftProcess.endIfRunning(pid));
    run(7, "lock deploy", "--", "sh", "-c", script.formatted(pid, 7));
    assertFalse(LeftProcess.endIfRunning(pid));
  }

  @Test
  void lockStopsItsCommandWhenTheLockIsLost(@TempDir Path folder) {
    Path started = folder.resolve("started");
    CompletionStage<String> output =
        CompletableFuture.supplyAsync(() ->
            run(
                3,
                "lock lost --timeout 4s",
                "--",
                "sh",
                "-c",
                "touch '" + started + "'; sleep 600"));
    await().until(() -> Files.exists(started));
    get(
        mesh.locks()
            .close(get(mesh.locks().find("lost")).orElseThrow().holders().get(0).session()));
    assertHas("the lock was lost", get(output));
  }

  @Test
  void countsAndCommitsTransactions() throws IOException {
    assertEquals("1", run(0, "kv add visits"));
    assertEquals("-4", run(0, "kv add visits -5"));
    JsonNode versions =
        Console.MAPPER
            .readTree(run(0, "kv txn --json --if a=absent --put a=x --put b=y --delete visits"))
            .path("versions");
    assertEquals(
        get(mesh.memory("default").get("a")).orElseThrow().version(), versions.path("a").asLong());
    run(1, "kv get visits");

    assertHas(
        "'b' has version",
        run(1, "kv txn --if a=%s --if b=absent --put a=z".formatted(versions.path("a"))));
    assertEquals("x", run(0, "kv get a"));
    assertHas("whole numbers", run(1, "kv add a"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "gossip"})
  void deliversAnApprovedDecisionUntilAHandlerConfirmsIt(String protocol) {
    Queue<String> handled = new ConcurrentLinkedQueue<>();
    mesh.decisions()
        .onApproved(
            protocol,
            motion -> {
              handled.add(motion.body());
              if (handled.size() == 1) {
                throw new IOException("the first attempt fails");
              }
            });
    String id =
        run(
            0,
            "propose v2 --voters ada,bob,eve --protocol %s --type %s"
                .formatted(protocol, protocol));
    CompletionStage<Decision> watched =
        mesh.decisions()
            .watch()
            .filter(it -> it.id().equals(id) && it.delivery().isPresent())
            .runWith(Sink.head(), mesh.system());
    CompletionStage<Decision> awaited = mesh.decisions().await(id, Duration.ofDays(1));

    assertEquals("open: 1 yes, 0 no, of 3 voters", run(0, "vote --voter ada", id, "yes"));
    assertHas("cannot be changed", run(1, "vote --voter ada", id, "no"));
    assertHas("may not vote", run(1, "vote", id, "yes"));
    run(4, "decision --wait 100ms", id);
    assertHas(id, run(0, "decision --voter bob"));
    assertHas("approved", run(0, "vote --voter bob", id, "yes"));

    assertEquals(Decision.Status.APPROVED, get(awaited).status());
    String task = get(watched).delivery().orElseThrow().replace("submitted as task ", "");
    assertHas("\"task\":\"%s\"".formatted(task), run(0, "decision --json", id));
    assertEquals(
        TaskStatus.COMPLETED, get(mesh.tasks().await(task, Duration.ofMinutes(1))).status());
    assertEquals(List.of("v2", "v2"), List.copyOf(handled));
    assertHas(id, run(0, "decision"));
    JsonNode metrics =
        new MeshClient(List.of(URI.create(url())), Credentials.NONE, Duration.ZERO)
            .get("/v1/metrics")
            .path("consensus");
    assertTrue(metrics.path("decisionLatencyMs").asDouble() > 0, metrics::toString);
    assertTrue(metrics.path("voteParticipationPercent").asDouble() > 0, metrics::toString);
  }

  @Test
  void aDecisionWithoutVotesExpires() {
    assertHas("expired", run(1, "decision --wait 1m", run(0, "propose anything --deadline 1s")));
  }

  @Test
  void anApprovedAssignmentAwardsAWaitingTask() {
    Task task = Task.of("echo").id("stuck").capabilities(List.of("gpu"));
    get(mesh.tasks().enqueue(task));
    run(
        0,
        "vote",
        run(0, "propose --type task_assignment", "{\"task\": \"stuck\", \"peer\": \"peer\"}"),
        "yes");
    assertEquals(Optional.of(mesh.self()), get(mesh.tasks().submit(task)).peer());
  }

  @Test
  void aWorkerLosesItsTasksWithItsOwnSession() {
    get(mesh.tasks().enqueue(Task.of("outside").id("claimed")));
    Duration minute = Duration.ofMinutes(1);
    try (Session session = get(mesh.openSession("agent", minute))) {
      TaskClaims.Claim claim =
          new TaskClaims.Claim(
              "agent",
              Set.of("outside"),
              Set.of(),
              Optional.empty(),
              1,
              minute,
              Duration.ofHours(1),
              Optional.of(session.id()));
      long token = get(mesh.tasks().claims().claim(claim)).get(0).token();
      assertEquals(
          TaskStatus.RUNNING,
          get(mesh.tasks().claims().renew("claimed", token, Optional.empty())).status());
    }
    await().until(() -> get(mesh.tasks().get("claimed")).status() == TaskStatus.QUEUED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          decisions | {} | 400 | 'body' is missing
          decisions | {"body":"b","treshold":1} | 400 | threshold
          decisions | {"body":"b","threshold":67} | 400 | at most 1
          decisions | {"body":"b","voters":[]} | 400 | 'voters' is empty
          decisions | {"body":"b","voters":["a","a"]} | 400 | named twice
          decisions | {"body":"b","deadline":"2001-01-01T00:00:00Z"} | 400 | between now and
          decisions | {"body":"b","protocol":"paxos"} | 400 | not supported
          decisions | {"body":"b","protocol":"pbft"} | 400 | mesh.pbft.trust-list
          decisions | {"body":"b","type":"checked"} | 400 | not on Fridays
          decisions | {"body":"b","type":"task_assignment"} | 400 | the body must be
          decisions | {"body":{"task":"t","peer":"x"},"type":"task_assignment"} | 400 | 'x' is not
          decisions/none/votes | {"approve":"yes"} | 400 | true or false
          decisions/none/votes | {"approve":true} | 404 | no decision 'none'
          memory/n | [] | 400 | a transaction is an object
          memory/n | {"write":["k"]} | 400 | array of objects
          memory/n | {"write":[{"key":"k"}]} | 400 | either a 'value'
          memory/n | {"write":[{"key":"k","value":1},{"key":"k","delete":true}]} | 400 | twice
          memory/n | {"write":[{"key":"k","value":1,"session":"s"}]} | 404 | session 's' has ended
          memory/n | {"compare":[{"key":"k"}]} | 400 | 'version' is missing
          memory/n | {"compare":[{"key":"k","version":3}]} | 412 | does not exist
          """)
  void saysWhyItRefusesARequest(String route, String body, int status, String reason)
      throws Exception {
    mesh.decisions().validate("checked", motion -> Optional.of("not on Fridays"));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url() + "/v1/" + route))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response =
        HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(status, response.statusCode(), response::body);
    assertHas(reason, response.body());
  }
}
