package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.alerts.AlertRules;
import dev.mesh.client.ClientException;
import dev.mesh.client.lock.RemoteSession;
import dev.mesh.client.operator.RemoteOperator;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.http.access.Caller;
import dev.mesh.http.access.Role;
import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Json;
import dev.mesh.mcp.TestAgent;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What releases 0.2 and 0.3 have stored, and the sentences that their clients read. */
abstract class ReleasedCases extends RemoteFixture {

  /** The mapper of 0.2 for payloads. */
  private static final ObjectMapper OLD = JsonMapper.builder().findAndAddModules().build();

  private static ObjectNode task(String id, String payload) {
    String json = "{\"id\":\"%s\",\"kind\":\"stored\",\"payload\":%s}".formatted(id, payload);
    return (ObjectNode) Json.readTree(json.getBytes(UTF_8));
  }

  private static String store(byte[] payload) {
    return mesh.submit(Task.of("stored").payload(payload));
  }

  private static void assertConflict(JsonNode task) {
    ClientException e =
        assertThrows(ClientException.class, () -> mesh.client().post("/v1/tasks", task));
    assertEquals(Optional.of("conflict"), e.code());
  }

  @Test
  void repeatsAJsonPayloadWhoseNumbersWereRounded() throws IOException {
    for (String payload :
        List.of(
            "{\"price\":19.90}",
            "1e2",
            "[-0, -0.0, 1E400, 1e-400, 0.1234567890123456789012, 123456789012345678901234567890]",
            "{ \"b\" : \"\\u00e4\\/\\ud83d\\ude00\\u0000\", \"a\" : [ 1.0 , 2.50 ] }")) {
      String id = store(new ObjectMapper().writeValueAsBytes(new ObjectMapper().readTree(payload)));
      for (int round = 0; round < 2; round++) { // open, and then ended
        ObjectNode task = task(id, payload);
        assertTrue(mesh.client().post("/v1/tasks", task).has("history"), payload);
        assertTrue(mesh.client().postLines("/v1/tasks", List.of(task)).get(0).has("status"));
        assertConflict(task.put("priority", 1));
        mesh.cancel(id);
      }
    }
  }

  @Test
  void stillTellsOtherPayloadsApart() {
    assertConflict(task(store("1.1".getBytes(UTF_8)), "\"1.10\""));
    assertConflict(task(store("[19.9]".getBytes(UTF_8)), "[19.91]"));
    String id = UUID.randomUUID().toString();
    mesh.client().post("/v1/tasks", task(id, "[0.10000000000000000001]"));
    assertConflict(task(id, "[0.10000000000000000002]"));
    assertEquals("[0.10000000000000000001]", mesh.describe(id).payload().orElseThrow().asUtf8());
  }

  record Invoice(
      ZonedDateTime due,
      String looksLikeATime,
      List<OffsetDateTime> sent,
      BigDecimal price,
      Instant at,
      LocalDate day,
      Duration term,
      Optional<String> note,
      double rate) {
    static Invoice of(String due) {
      return new Invoice(
          ZonedDateTime.parse(due),
          due,
          List.of(OffsetDateTime.parse("1970-01-01T00:00Z")),
          new BigDecimal("19.90"),
          Instant.ofEpochMilli(5),
          LocalDate.EPOCH,
          Duration.ofMillis(1500),
          Optional.of("ä\n😀"),
          1e-7);
    }
  }

  @Test
  void repeatsAJavaObjectWhoseTimesWereSeconds() throws IOException {
    Invoice invoice = Invoice.of("2030-01-31T12:00:00.25+01:00[Europe/Berlin]");
    String id = store(OLD.writeValueAsBytes(invoice));
    Task same = Task.of("stored", invoice).id(id);
    Task later = Task.of("stored", Invoice.of("2030-01-31T12:00:01+01:00[Europe/Berlin]")).id(id);
    for (int round = 0; round < 2; round++) {
      List<Tasks.Outcome> outcomes =
          node.mesh()
              .tasks()
              .enqueueAll(List.of(same, later, same.retries(1)))
              .toCompletableFuture()
              .join();
      assertTrue(outcomes.get(0).submitted().orElseThrow().existing());
      outcomes
          .subList(1, 3)
          .forEach(
              it -> assertEquals(TasksException.Code.CONFLICT, it.refusal().orElseThrow().code()));
      mesh.cancel(id);
    }
  }

  @Test
  void tellsATaskWithTagsApartInAMeshThatHasAlwaysKnownTags() {
    ObjectNode task = task(store("1".getBytes(UTF_8)), "1");
    task.putObject("tags").put("team", "billing");
    assertConflict(task);
  }

  @Test
  void everyDoorCanCancelOnlyWhatIsOpen() {
    node.mesh()
        .tasks()
        .handle(
            "shipment",
            steps -> {
              steps.step("charge", () -> {});
              throw new PermanentFailure("the carrier is down");
            });
    String failed = mesh.submit(Task.of("shipment"));
    assertEquals(TaskStatus.FAILED, mesh.await(failed, LONG).status());
    Kind<Void, Void> kind = Kind.of("shipment", Void.class, Void.class);
    TestAgent agent = new TestAgent(mesh.client(), "");
    try (Workflows remote = RemoteWorkflows.at(url())) {
      List<Consumer<String>> doors =
          List.of(
              id -> node.mesh().tasks().cancelIfOpen(id).toCompletableFuture().join(),
              id -> node.mesh().workflows().task(kind, id).cancelIfOpen(),
              id -> remote.task(kind, id).cancelIfOpen(),
              id -> mesh.cancelIfOpen(id),
              id -> agent.call("task_cancel", "ifOpen: true, id: \"%s\"".formatted(id)),
              id -> node.run(0, "cancel --if-open " + id));
      for (Consumer<String> door : doors) {
        String open = store(new byte[0]);
        door.accept(open);
        door.accept(failed);
        assertEquals(TaskStatus.CANCELLED, mesh.await(open, LONG).status());
        assertEquals(TaskStatus.FAILED, mesh.await(failed, LONG).status());
      }
    }
    assertEquals(TaskStatus.CANCELLED, mesh.cancel(failed).status());
  }

  @Test
  void anAgentsMisspeltArgumentIsRefusedOnlyIfItsTaskWouldStartTooEarly() {
    TestAgent agent = new TestAgent(mesh.client(), "");
    JsonNode task = agent.call("task_submit", "kind: stored, retrys: 3, attempts: 1");
    assertEquals(2, task.path("warnings").size(), task::toString);
    assertHas("did you mean 'retries'?", task.path("warnings"));
    for (String early : List.of("notBefor: 1h", "delay: 1h", "afer: [a]")) {
      assertHas("a task has no field", agent.refusal("task_submit", "kind: stored, " + early));
    }
  }

  @Test
  void aJavaWorkerOf03GetsNoValueThatItsParserRefuses() throws Exception {
    byte[] binary = new byte[15_000_001];
    binary[0] = -1;
    String large = mesh.submit(Task.of("for-0.3").payload(binary));
    String small = mesh.submit(Task.of("for-0.3").payload("abc"));
    try (RemoteSession session = RemoteSession.open(mesh.client(), "old", Optional.of(LONG))) {
      String claim =
          """
          {"session":"%s","worker":"old","kinds":["for-0.3"],"max":8,"wait":"PT10S"}\
          """
              .formatted(session.id());
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url() + "/v1/work"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString(claim))
              .build();
      HttpClient http = HttpClient.newHttpClient();
      List<String> claimed = new ArrayList<>();
      String why = "a Java worker of release 0.3 reads at most";
      while (claimed.isEmpty() || !mesh.describe(large).view().toString().contains(why)) {
        String answer = http.send(request, BodyHandlers.ofString()).body();
        claimed.addAll(new ObjectMapper().readTree(answer).findValuesAsText("id"));
      }
      assertEquals(List.of(small), claimed);
    }
    mesh.cancel(large);
  }

  /** Released clients decide by these words. Present ones read the code next to them. */
  @Test
  void keepsTheSentencesThatReleasedClientsRead() {
    ClientException noRoute =
        assertThrows(ClientException.class, () -> mesh.client().get("/v1/nothing"));
    assertTrue(noRoute.getMessage().startsWith("there is no route ") && noRoute.isAbout("route"));
    ClientException noKey =
        assertThrows(ClientException.class, () -> mesh.client().read("/v1/memory/n/k"));
    assertEquals("key 'k' is not in namespace 'n'", noKey.getMessage());
    assertFalse(noKey.isAbout("route"));

    Caller ann = new Caller(Optional.of("ann"), Role.WORK);
    JsonNode otherName = assertThrows(Problem.class, () -> ann.actingAs(Optional.of("bob"))).json();
    assertHas("bob", otherName.get("message"));
    assertEquals("name", otherName.get("subject").asText());

    TaskView unhandled = mesh.task(mesh.submit(Task.of("stored")));
    assertHas("has a handler for kind", unhandled.why());
    assertEquals(Optional.of("no-handler"), unhandled.whyCode());
    TaskView unfit = mesh.task(mesh.submit(Task.of("echo").capabilities(List.of("gpu:required"))));
    assertTrue(unfit.why().orElseThrow().startsWith("no peer with a handler"));
    assertEquals(Optional.of("no-capability"), unfit.whyCode());
  }

  /** Release 0.3 adds its address to quoted commands, and finds a stall's alert by its words. */
  @Test
  void keepsTheOperatorsSentencesThatReleasedClientsRead() {
    RemoteOperator operator = new RemoteOperator(mesh.client());
    assertHas("'mesh upgrade --release'", operator.holdLevel(true).value().message());
    operator.holdLevel(false);
    Finding stall = new Finding("ledger 0 stands still", "wait");
    assertEquals(stall.what(), AlertRules.ofLedgers(Map.of(0, stall)).listed().get(0).what());
  }
}
