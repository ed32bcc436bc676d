package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.job.UnhandledKinds;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import dev.mesh.persistence.Durations;
import java.time.Duration;
import java.util.function.Predicate;

/** Waits until tasks have ended. */
final class WaitForEnd {
  /**
   * The longest wait of one long-polling request. The wait is short, so that a dead peer is noticed
   * soon.
   */
  private static final Duration MAX_POLL = Duration.ofSeconds(20);

  /** The first wait, after which the user learns if no peer can run the task. */
  private static final Duration FIRST_POLL = Duration.ofMillis(500);

  private WaitForEnd() {}

  /**
   * Waits until the task has ended or {@code wait} has elapsed. Then prints the task and returns
   * the exit code.
   */
  static int awaitAndPrint(ClientOptions mesh, String id, Duration wait) {
    long start = System.nanoTime();
    MeshClient client = mesh.client();
    String path = "/v1/tasks/" + Urls.encode(id);
    Duration first = wait.isNegative() ? Duration.ZERO : Durations.min(wait, FIRST_POLL);
    JsonNode task = client.get(path + "?wait=" + first, first);
    if (!TaskText.hasEnded(task) && !first.isZero()) {
      new UnhandledKinds(mesh.console()).check(task);
      task = poll(client, path, wait.minusNanos(System.nanoTime() - start), TaskText::hasEnded);
    }
    return printOutcome(mesh, id, task);
  }

  /** Submits a task, and goes on like {@link #awaitAndPrint}. A quick task takes one request. */
  static int submitAndPrint(ClientOptions mesh, JsonNode task, Duration wait) {
    long start = System.nanoTime();
    Duration first = Durations.min(wait, FIRST_POLL);
    JsonNode answer = mesh.client().post("/v1/tasks?wait=" + first, () -> task, first);
    String id = answer.path("id").asText();
    return TaskText.hasEnded(answer) && answer.has("history")
        ? printOutcome(mesh, id, answer)
        : awaitAndPrint(mesh, id, wait.minusNanos(System.nanoTime() - start));
  }

  private static int printOutcome(ClientOptions mesh, String id, JsonNode task) {
    print(mesh, task);
    if (!TaskText.hasEnded(task)) {
      mesh.console().report("mesh: task %s has not ended yet".formatted(id));
      return ExitCode.TIMED_OUT;
    }
    return TaskText.isCompleted(task) ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Polls {@code path} until the answer satisfies {@code isFinal} or {@code wait} has elapsed. */
  static JsonNode poll(MeshClient client, String path, Duration wait, Predicate<JsonNode> isFinal) {
    long start = System.nanoTime();
    while (true) {
      Duration left = wait.minusNanos(System.nanoTime() - start);
      Duration poll = left.isNegative() ? Duration.ZERO : Durations.min(left, MAX_POLL);
      JsonNode answer = client.get(path + "?wait=" + poll, poll);
      if (isFinal.test(answer) || poll.isZero()) {
        return answer;
      }
    }
  }

  /** Prints everything that is known about a task. */
  static void print(ClientOptions mesh, JsonNode task) {
    if (mesh.json()) {
      mesh.console().print(task);
    } else {
      TaskText.print(mesh.console(), withAddress(mesh, task));
    }
  }

  /** Returns a task whose {@code why} suggests commands that reach this mesh. */
  static JsonNode withAddress(ClientOptions mesh, JsonNode task) {
    return task.has("why")
        ? task.<ObjectNode>deepCopy().put("why", mesh.withAddress(task.path("why").asText()))
        : task;
  }
}
