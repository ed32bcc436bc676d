package dev.mesh.multijvm.support;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.IntStream;

/** Creates and submits tasks for tests. */
public final class TestTasks {
  private TestTasks() {}

  /** Returns tasks that sleep. Their ids are the prefix and a number. */
  public static List<ObjectNode> sleeping(String prefix, int count, int millis) {
    return IntStream.range(0, count)
        .mapToObj(i -> "%s-%05d".formatted(prefix, i))
        .map(id ->
            TestClient.task(id, "sleep", "PT%d.%03dS".formatted(millis / 1000, millis % 1000)))
        .toList();
  }

  /**
   * Submits tasks repeatedly until all are acknowledged. This is safe, because a task is accepted
   * only once for each id.
   *
   * @return the ids of the tasks
   */
  public static List<String> submit(TestClient client, List<ObjectNode> tasks) {
    return await("all " + tasks.size() + " tasks are acknowledged")
        .atMost(TestPeer.TIMEOUT)
        .ignoreException(UncheckedIOException.class)
        .until(() -> acknowledged(client.submit(tasks)), ids -> ids.size() == tasks.size());
  }

  /** Returns the ids of the acknowledged tasks from the answers to a submission. */
  public static List<String> acknowledged(List<JsonNode> answers) {
    return answers.stream()
        .filter(answer -> !answer.has("error"))
        .map(answer -> answer.path("id").asText())
        .toList();
  }
}
