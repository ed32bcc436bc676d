package dev.mesh.cli.task;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.node.TestNode;
import dev.mesh.client.Credentials;
import dev.mesh.client.operator.Alert;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TaskHandle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Carries out the commands that alerts and other commands offer for a task, as they are printed.
 */
class OfferedCommandsTest {
  private static final Kind<String, String> SALE =
      Kind.of("sale", String.class, String.class).exact().retries(0);

  @TempDir private static Path folder;
  private static TestNode peer;

  private final List<String> effects = new CopyOnWriteArrayList<>();
  private volatile boolean isDown = true;

  @BeforeAll
  static void start() {
    peer = TestNode.start(folder.resolve("data"), "mesh.tasks.slots = 4");
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  /** Starts a task whose kind and key have this name, and waits for its failure. */
  private TaskHandle<String> failed(String name, Handler<String, String> handler) {
    Kind<String, String> kind = Kind.of(name, String.class, String.class).exact().retries(0);
    peer.mesh().workflows().handle(kind, handler);
    TaskHandle<String> task = peer.mesh().workflows().start(kind.task("").key(name).id("1"));
    await().until(() -> task.view().status() == TaskStatus.FAILED);
    return task;
  }

  private Step<String> bank(String name) {
    return Step.of(
        name,
        String.class,
        () -> {
          if (isDown) {
            throw new IOException("the bank is down");
          }
          effects.add(name);
          return name;
        });
  }

  private TaskHandle<String> stuckInUndo(String name) {
    return failed(
        name, (it, steps) -> steps.step(bank("charge").undo(was -> steps.step(bank("refund")))));
  }

  /** Ends the outage, runs the command that begins with these words, and returns its output. */
  private String follow(String text, String words) {
    Matcher command = Pattern.compile("mesh (%s [^;,(\\n]+)".formatted(words)).matcher(text);
    assertTrue(command.find(), text);
    isDown = false;
    String line =
        command
            .group(1)
            .strip()
            .replace("'", "")
            .replace("CALL", "refund")
            .replace("JSON", "\"done\"");
    return peer.run(0, line + (line.matches("(repair|terminate).*") ? " --yes" : ""));
  }

  private static String why(TaskHandle<?> task) {
    return peer.run(0, "task --why " + task.id());
  }

  private static String remedyOf(String type, String subject) {
    return await()
        .until(
            () ->
                peer.client(Credentials.NONE)
                    .get("/v1/status")
                    .path("alerts")
                    .valueStream()
                    .filter(it ->
                        it.path("type").asText().equals(type)
                            && it.path("subject").asText().equals(subject))
                    .map(it -> it.path("remedy").asText())
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private void assertEnd(TaskHandle<?> task, TaskStatus status, String... expected) {
    await().until(task::view, it -> it.status().terminal());
    assertEquals(status, task.view().status());
    assertFalse(task.view().isStuck());
    assertEquals(List.of(expected), effects);
  }

  @Test
  void theAlertOfAStuckTaskLeadsToARetry() {
    TaskHandle<String> task = stuckInUndo("retried");
    String ways = follow(remedyOf(Alert.STUCK_TASK, task.id()), "task");
    assertFalse(ways.contains("mesh cancel"), ways);
    assertEquals("retrying " + task.id(), follow(ways, "retry").strip());
    assertEnd(task, TaskStatus.FAILED, "refund");
  }

  @Test
  void theAlertOfFailuresOffersTheRetryOfStuckTasks() {
    TaskHandle<String> task = stuckInUndo("many");
    follow(remedyOf(Alert.FAILURES, "many"), "retry");
    assertEnd(task, TaskStatus.FAILED, "refund");
  }

  @Test
  void aSupplyStandsInForTheStepOfAnUndo() {
    TaskHandle<String> task = stuckInUndo("supplied");
    follow(why(task), "repair supply");
    assertEnd(task, TaskStatus.FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"task --why", "retry --dry-run"})
  void aRerunRepeatsAStoredFailure(String question) {
    TaskHandle<String> task =
        failed(
            "rerun" + question.length(),
            (it, steps) ->
                steps.step(
                    bank("charge")
                        .undo(was -> {
                          try {
                            steps.step(bank("refund"));
                          } catch (IOException e) {
                            steps.step("report", () -> {});
                            throw e;
                          }
                        })));
    follow(peer.run(0, question, task.id()), "repair rerun");
    assertEnd(task, TaskStatus.FAILED, "refund");
  }

  @Test
  void aCancelLetsTheUndosBegin() {
    TaskHandle<String> task =
        failed(
            "cancelled",
            (it, steps) -> {
              steps.step(Step.of("charge", () -> {}).undo(was -> steps.step(bank("refund"))));
              return steps.step(
                  bank(isDown ? "charge" : "ship")); // the mesh refuses a repeated name
            });
    assertTrue(task.view().isStuck());
    follow(why(task), "cancel");
    assertEnd(task, TaskStatus.CANCELLED, "refund");
  }

  @Test
  void aTerminationFreesTheKeyOfAStuckTask() {
    TaskHandle<String> task = stuckInUndo("ended");
    peer.run(0, "submit --kind echo --serial-key ended --id 2");
    assertHas("retry or terminate that task", peer.run(0, "task --why ended~2"));
    assertHas("retry it, or terminate it", peer.run(0, "serial ended"));
    follow(remedyOf(Alert.BLOCKED_KEY, "ended"), "terminate");
    assertEnd(task, TaskStatus.CANCELLED);
    peer.run(0, "task ended~2 --wait 1m");
  }

  @Test
  void aSkipFreesTheKeyOfAFailedTask() {
    TaskHandle<String> task = failed("skipped", (it, steps) -> steps.step(bank("charge")));
    follow(remedyOf(Alert.BLOCKED_KEY, "skipped"), "skip");
    peer.run(0, "submit --kind echo --serial-key skipped --wait 1m");
    assertHas("has passed the key", peer.run(1, "retry --dry-run", task.id()));
  }

  @Test
  void theRetryOfAChildWithAKeyWarnsBeforeAndAfter() {
    peer.mesh().workflows().handle(SALE, (it, steps) -> steps.step(bank("charge")));
    TaskHandle<String> task =
        failed("parent", (it, steps) -> steps.start("pay", SALE.task("").key("wallet")).get());
    String retry = "retry %1$s %1$s:pay".formatted(task.id());
    isDown = false;
    assertHas("repeats all its steps ('charge')", peer.run(0, retry, "--dry-run"));
    assertHas("repeats all its steps ('charge')", peer.run(0, retry));
    assertEnd(task, TaskStatus.COMPLETED, "charge");
  }
}
