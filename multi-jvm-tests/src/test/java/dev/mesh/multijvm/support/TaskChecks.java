package dev.mesh.multijvm.support;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Assertions about acknowledged tasks, shared by all tests that inject faults. */
public final class TaskChecks {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

  private TaskChecks() {}

  /** Submits an {@code echo} task with this id until the peer accepts it. */
  public static void awaitAccepted(TestClient client, String id) {
    await("task " + id + " is accepted")
        .atMost(TestPeer.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> client.submit(TestClient.task(id, "echo", "x")).status() / 100 == 2);
  }

  /** Waits until {@code client} reports all of these tasks as completed. */
  public static void awaitCompleted(TestClient client, Collection<String> ids) {
    awaitCompleted(() -> client, ids);
  }

  /**
   * Waits until all of these tasks are completed. Gets a client from the supplier for each poll.
   */
  public static void awaitCompleted(Supplier<TestClient> client, Collection<String> ids) {
    await("all " + ids.size() + " tasks are completed")
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(POLL_INTERVAL)
        .ignoreException(UncheckedIOException.class)
        .untilAsserted(() -> assertEquals(Set.of(), notCompleted(client.get(), ids)));
  }

  private static Set<String> notCompleted(TestClient client, Collection<String> ids) {
    Set<String> rest = new HashSet<>(ids);
    rest.removeAll(client.idsOf("completed"));
    return rest;
  }

  /**
   * Checks that each task has exactly one accepted result, and that a handler ran with the task's
   * latest attempt and token.
   */
  public static void assertAcceptedOnce(
      List<? extends TestPeer> peers, TestClient client, Collection<String> ids) {
    Set<String> runs = runs(peers);
    for (String id : ids) {
      JsonNode task = client.awaitTask(id);
      long accepted =
          StreamSupport.stream(task.path("history").spliterator(), false)
              .filter(step -> step.path("status").asText().equals("completed"))
              .count();
      assertEquals(1, accepted, () -> "the task must have one accepted result: " + task);
      String run = id + " " + task.path("attempt").asText() + " " + task.path("token").asText();
      assertTrue(runs.contains(run), () -> "no handler ran for the latest attempt: " + task);
    }
  }

  /** Checks that each of these tasks was awarded (assigned to a peer) more than once. */
  public static void assertAwardedAgain(TestClient client, Collection<String> ids) {
    for (String id : ids) {
      JsonNode task = client.awaitTask(id);
      assertTrue(task.path("attempt").asInt() > 1, () -> "the task was not awarded again: " + task);
    }
  }

  /**
   * Returns all runs from the execution logs of all peers, as {@code id attempt token}.
   *
   * @throws AssertionError if a handler ran twice for one award
   */
  private static Set<String> runs(List<? extends TestPeer> peers) {
    Set<String> runs = new HashSet<>();
    for (TestPeer peer : peers) {
      for (String line : lines(peer.executionLog())) {
        String run = line.substring(0, line.lastIndexOf(' '));
        assertTrue(runs.add(run), () -> "a handler ran twice with one token: " + run);
      }
    }
    return runs;
  }

  private static Iterable<String> lines(Path log) {
    try (Stream<String> lines = Files.exists(log) ? Files.lines(log) : Stream.empty()) {
      return lines.toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
