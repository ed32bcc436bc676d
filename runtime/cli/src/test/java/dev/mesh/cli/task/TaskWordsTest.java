package dev.mesh.cli.task;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.cli.node.TestNode;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.Task;
import dev.mesh.task.steps.Pending;
import dev.mesh.task.steps.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the words in the text of {@code mesh task} and {@code mesh tasks}. */
@Tag("lane2")
class TaskWordsTest {
  private static TestNode peer;

  @BeforeAll
  static void start(@TempDir Path folder) {
    peer = TestNode.start(folder, "");
    peer.mesh();
  }

  @AfterAll
  static void stop() {
    peer.close();
  }

  @Test
  void aWorkflowWaitsAndItsRunTimeIncludesItsWaits() {
    AtomicInteger tries = new AtomicInteger();
    Step<Integer> pay =
        Step.of("pay", Integer.class, () -> failOnce(tries))
            .retries(1)
            .backoff(Duration.ofMillis(50), Duration.ofMillis(50));
    peer.mesh()
        .tasks()
        .handle(
            "order",
            steps -> {
              steps.start(pay).get();
              steps.sleep(Duration.ofSeconds(1));
              return CompletableFuture.completedStage(steps.signal("go"));
            });
    peer.run(0, "submit --kind order --id order");
    await()
        .untilAsserted(() ->
            assertHas(
                "waiting: its handler waits for the signal", peer.run(0, "task order --why")));
    assertHas("status    waiting", peer.run(0, "task order"));
    assertHas(" waiting ", peer.run(0, "tasks --kind order --status queued"));
    assertHas("\"status\":\"queued\"", peer.run(0, "task order --json"));
    peer.run(0, "signal order go yes");
    peer.run(0, "task order --wait 1m");
    String text = peer.run(0, "task order");
    assertTrue(text.matches("(?s).*\nrun time  [1-9]\\d*\\.\\d s\n.*"), text);
    List.of("\nworker    ", "\nlast run  ", "\nsteps     pay\n", "\nretries   pay (1 retry)\n")
        .forEach(it -> assertHas(it, text));
    assertFalse(text.contains("retry:") || text.contains("\npeer "), text);
    assertFalse(text.contains("no result"), text);
  }

  @Test
  void namesAStepThatWasGivenUp() {
    CountDownLatch never = new CountDownLatch(1);
    peer.mesh()
        .tasks()
        .handle(
            "hasty",
            steps -> {
              Pending<?> charge =
                  steps.start(
                      Step.of("charge", Boolean.class, () -> never.await(1, TimeUnit.MINUTES)));
              steps.first("race", List.of(charge, steps.timer("limit", Duration.ofMillis(200))));
              steps.giveUp(charge);
              return CompletableFuture.completedStage(steps.step("mail", () -> new byte[0]));
            });
    String lines = "\nsteps     mail\nno result charge (may have had its effect)\n";
    assertHas(lines, peer.run(0, "submit --kind hasty --id hasty --wait 1m"));
    assertHas(lines, peer.run(0, "task hasty"));
    never.countDown();
  }

  @Test
  void keepsTheFirstTimesAfterARetryByHand() {
    AtomicInteger runs = new AtomicInteger();
    peer.mesh()
        .tasks()
        .handle(
            "mended",
            task ->
                runs.incrementAndGet() == 1
                    ? CompletableFuture.failedStage(new PermanentFailure("not yet"))
                    : CompletableFuture.completedStage(new byte[0]));
    peer.run(1, "submit --kind mended --id mended --wait 1m");
    peer.mesh().tasks().retry("mended").toCompletableFuture().join();
    String text = peer.run(0, "task mended --wait 1m");
    assertHas("\nsubmitted %s\n".formatted(firstTimeOf("queued", text)), text);
    assertHas("\nstarted   %s\n".formatted(firstTimeOf("awarded", text)), text);
  }

  /** Reads a time from the table of events. */
  private static String firstTimeOf(String status, String text) {
    return text.lines()
        .filter(it -> it.matches("\\S+Z +%s .*".formatted(status)))
        .findFirst()
        .orElseThrow()
        .split(" ", 2)[0];
  }

  private static int failOnce(AtomicInteger tries) throws IOException {
    if (tries.incrementAndGet() == 1) {
      throw new IOException("the bank is down");
    }
    return 1;
  }

  @Test
  void showsControlAndDirectionCharacters() {
    String error = "pay " + Character.toString(0x202e) + "0001\b\nstatus    completed";
    peer.mesh()
        .tasks()
        .handle("odd", task -> CompletableFuture.failedStage(new PermanentFailure(error)));
    peer.run(1, "submit --kind odd --id odd --wait 1m");
    String shown = "pay \\" + "u202e0001\\" + "u0008";
    assertHas(shown + "\n          status    completed", peer.run(0, "task odd"));
    assertHas(shown + " status", peer.run(0, "tasks --kind odd"));
  }

  @Test
  void listsWithoutChildren() {
    for (String id : List.of("trip", "trip:hotel", "trips:1")) {
      peer.mesh().tasks().enqueue(Task.of("idle").id(id)).toCompletableFuture().join();
    }
    String list = peer.run(0, "tasks --id-prefix trip --without-children");
    assertEquals(
        List.of("id", "trip", "trips:1"), list.lines().map(it -> it.split(" ", 2)[0]).toList());
    assertHas(" queued ", list);
  }
}
