package dev.mesh.decision.service;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.MeshOfOne;
import dev.mesh.decision.Decisions;
import dev.mesh.json.JsonValues;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.decision.Decision;
import dev.mesh.protocols.directory.Build;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Holds votes at an embedded peer whose only shared slot is taken all the time. */
class VoteKindTest {
  private static final List<String> THREE = List.of("ada", "bob", "eve");
  private static final long MONTH_MILLIS = Duration.ofDays(30).toMillis();

  @TempDir static Path folder;
  private static MeshOfOne app;
  private static Tasks tasks;
  private static Decisions decisions;

  @BeforeAll
  static void start() {
    app = MeshOfOne.start(folder, "mesh.tasks.slots = 1");
    tasks = join(app.mesh().ready()).tasks();
    decisions = app.mesh().decisions();
    join(tasks.enqueue(Task.of("sleep").payload(Bytes.utf8("1h")).id("long")));
    until(() -> join(tasks.get("long")).status() == TaskStatus.RUNNING);
  }

  @AfterAll
  static void stop() {
    app.close();
  }

  @Test
  void approvesWithExactlyTheNeededVotesOfAThousand() {
    List<String> voters = IntStream.range(0, 1_000).mapToObj(i -> "v" + i).toList();
    String id = ask(vote(voters, 2, MONTH_MILLIS).id("many"));
    assertTrue(join(decisions.vote(id, "v0", true)).isOpen());
    until(() ->
        join(tasks.describe("many", Duration.ZERO))
            .view()
            .why()
            .orElse("")
            .equals("it waits for votes"));
    join(decisions.vote(id, "v999", true));
    assertEquals(
        "{\"status\":\"approved\",\"decision\":\"%s\",\"votes\":{\"v0\":true,\"v999\":true}}"
            .formatted(id),
        result("many").toString());
    assertEquals(2, join(tasks.get("many")).attempt(), "one run proposes, and one counts");
    until(() -> !join(decisions.get(id)).needsDelivery());
  }

  @Test
  void aWorkflowThatRunsAgainUnderItsIdsAsksAgain() {
    Kind<Void, Boolean> refund = Kind.of("refund", Void.class, Boolean.class);
    Vote vote = Vote.of("Refund?", 1, List.of("ada"), Duration.ofDays(3));
    app.mesh().workflows().handle(refund, (none, steps) -> steps.vote("ok", vote).isApproved());
    for (boolean approves : List.of(true, false)) {
      app.mesh().workflows().start(refund.task(null).id("refund"));
      String id = decisionOf("refund:ok");
      join(decisions.vote(id, "ada", approves));
      assertEquals(approves, result("refund").booleanValue());
      join(tasks.repair("refund", TaskRepair.delete()));
      join(tasks.repair("refund:ok", TaskRepair.delete()));
    }
  }

  @Test
  void aVoteThatIsRepairedFromItsBeginningWithdrawsItsOldDecision() {
    String old = ask(vote(THREE, 1, MONTH_MILLIS).id("again"));
    join(tasks.repair("again", TaskRepair.rerunFrom("")));
    assertNotEquals(old, decisionOf("again"));
    assertEquals(Decision.Status.EXPIRED, join(decisions.await(old, SOON)).status());
    join(decisions.vote(decisionOf("again"), "eve", true));
    assertEquals("approved", result("again").path("status").asText());
  }

  @Test
  void expires() {
    join(tasks.enqueue(vote(THREE, 1, 1).id("late")));
    assertEquals("expired", result("late").path("status").asText());
  }

  @Test
  void takesNoOutcomeFromASignal() {
    String id = ask(vote(THREE, 3, MONTH_MILLIS).id("signalled"));
    join(tasks.signal("signalled", "decided", Bytes.utf8("{\"status\":\"approved\"}").toArray()));
    until(() -> hasEntry("signalled", "count"));
    join(decisions.vote(id, "eve", false));
    assertEquals("rejected", result("signalled").path("status").asText());
  }

  @Test
  void withdrawsTheDecisionOfACancelledWorkflow() {
    Kind<Void, byte[]> parent = Kind.of("parent", Void.class, byte[].class);
    app.mesh()
        .workflows()
        .handle(parent, (none, steps) -> steps.start("ok", vote(THREE, 2, MONTH_MILLIS)).get());
    app.mesh().workflows().start(parent.task(null).id("parent"));
    String id = decisionOf("parent:ok");
    join(tasks.cancel("parent"));
    assertEquals(TaskStatus.COMPLETED, join(tasks.await("parent:cleanup", SOON)).status());
    String refusal =
        assertThrows(CompletionException.class, () -> join(decisions.vote(id, "ada", true)))
            .getMessage();
    assertTrue(refusal.contains("withdrawn, because task 'parent:ok' no longer waits"), refusal);
  }

  @Test
  void withdrawsTheDecisionWithoutACleanUp() {
    String id = ask(vote(THREE, 2, MONTH_MILLIS).id("orphan"));
    join(tasks.pause("mesh.vote"));
    join(tasks.cancel("orphan"));
    Decision ended = join(decisions.await(id, SOON));
    join(tasks.resume("mesh.vote"));
    assertEquals(Decision.Status.EXPIRED, ended.status());
  }

  @Test
  @Tag("lane2")
  void keepsItsOneDecisionAndTheOutcomeThroughARestart() {
    String id = ask(vote(THREE, 3, MONTH_MILLIS).id("kept"));
    join(tasks.pause("mesh.vote"));
    join(decisions.vote(id, "bob", false));
    stop();
    start();
    until(() -> hasEntry("kept", "signal:decided"));
    assertTrue(join(decisions.get(id)).needsDelivery(), "the table must not drop it yet");
    join(tasks.resume("mesh.vote"));
    assertEquals("{\"bob\":false}", result("kept").path("votes").toString());
    assertEquals(
        1,
        join(decisions.list()).stream()
            .filter(it -> it.motion().task().equals(Optional.of("kept")))
            .count());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                                    | 'question' is missing
          ship it?                                                              | not JSON
          [1]                                                                   | 'question' is missing
          {"voters":["a"],"needed":1,"withinMillis":1}                          | 'question' is missing
          {"question":"?","voters":["a"],"neded":1,"withinMillis":1}            | neded
          {"question":"?","voters":[],"needed":1,"withinMillis":1}              | 'voters' is empty
          {"question":"?","voters":[null],"needed":1,"withinMillis":1}          | voters
          {"question":"?","voters":["a","a"],"needed":1,"withinMillis":1}       | named twice
          {"question":"?","voters":["a b"],"needed":1,"withinMillis":1}         | 'a b'
          {"question":"?","voters":["a"],"needed":0,"withinMillis":1}           | 'needed' is 0
          {"question":"?","voters":["a"],"needed":2,"withinMillis":1}           | 'needed' is 2
          {"question":"?","voters":["a"],"needed":1.5,"withinMillis":1}         | needed
          {"question":"?","voters":["a"],"needed":1,"withinMillis":0}           | 'withinMillis' is 0
          {"question":"?","voters":["a"],"needed":1,"withinMillis":2592000001}  | 1 to 2592000000
          {"question":"LONG","voters":["a"],"needed":1,"withinMillis":1}        | more than 65536
          """)
  void failsForGoodWithABadPayload(String payload, String error) {
    assertFails(
        tasks,
        Task.of("mesh.vote").payload(Bytes.utf8(payload.replace("LONG", "x".repeat(65_536)))),
        error);
  }

  @Test
  @Tag("lane2")
  void proposesNothingAtLevel1(@TempDir Path own) {
    try (MeshOfOne old = MeshOfOne.start(own, "")) {
      FeatureGate.get(old.system()).imitate(new Build("old", 1, 1), UnaryOperator.identity());
      assertFails(join(old.mesh().ready()).tasks(), vote(THREE, 2, 1), "all peers need 0.4");
      assertEquals(List.of(), join(old.mesh().decisions().list()));
    }
  }

  private static void assertFails(Tasks at, Task task, String error) {
    join(at.enqueue(task));
    TaskDetails failed = join(at.describe(task.id(), SOON));
    assertTrue(failed.isPermanentFailure(), failed::toString);
    assertTrue(failed.view().error().orElseThrow().contains(error), failed.view().error()::get);
  }

  private static Task vote(List<String> voters, int needed, long withinMillis) {
    return Task.of(
        "mesh.vote",
        Map.of(
            "question",
            "Ship it?",
            "voters",
            voters,
            "needed",
            needed,
            "withinMillis",
            withinMillis));
  }

  private static String ask(Task vote) {
    join(tasks.enqueue(vote));
    return decisionOf(vote.id());
  }

  /** Waits until a task has given up its slot, and returns the id that it has published. */
  private static String decisionOf(String task) {
    until(() -> !join(tasks.describe(task, Duration.ZERO)).awaitedSignals().isEmpty());
    return JsonValues.read(join(tasks.get(task)).state().orElseThrow(), JsonNode.class)
        .path("decision")
        .asText();
  }

  private static boolean hasEntry(String task, String name) {
    return join(tasks.get(task)).output().steps().stream().anyMatch(it -> it.name().equals(name));
  }

  private static JsonNode result(String task) {
    return JsonValues.read(join(tasks.await(task, SOON)).result().orElseThrow(), JsonNode.class);
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().ignoreExceptions().until(condition);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(2 * SOON.toSeconds(), TimeUnit.SECONDS).join();
  }
}
