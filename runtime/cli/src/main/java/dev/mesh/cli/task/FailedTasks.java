package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds the failed tasks that the mesh still keeps. */
public final class FailedTasks {
  private static final int PAGE_SIZE = 500;

  private FailedTasks() {}

  /**
   * Lists the failed tasks, one page at a time.
   *
   * @param group the task group to search; null to search all tasks
   */
  public static Stream<JsonNode> list(MeshClient client, String group) {
    String query =
        "/v1/tasks?status=failed&limit="
            + PAGE_SIZE
            + (group == null ? "" : "&group=" + Urls.encode(group));
    return Stream.iterate(
            client.get(query),
            page -> !page.isEmpty(),
            page ->
                page.size() < PAGE_SIZE
                    ? MissingNode.getInstance()
                    : client.get(query + "&after=" + Urls.encode(id(page.get(PAGE_SIZE - 1)))))
        .flatMap(JsonNode::valueStream);
  }

  /**
   * Returns the ids of tasks in the {@link RetryOrder}. A command without predecessors needs no
   * other task, so its id is passed on at once, and takes no memory.
   */
  public static Stream<String> ordered(Stream<JsonNode> tasks) {
    Map<String, List<String>> later = new LinkedHashMap<>();
    Stream<String> first =
        tasks.mapMulti(
            (task, next) -> {
              if (task.path("kind").asText().equals("exec") && !task.has("after")) {
                next.accept(id(task));
              } else {
                later.put(id(task), predecessors(task));
              }
            });
    return Stream.concat(first, Stream.of(later).flatMap(all -> RetryOrder.of(all).stream()));
  }

  private static String id(JsonNode task) {
    return task.path("id").asText();
  }

  /** Returns the given ids in the {@link RetryOrder}. */
  static List<String> ordered(MeshClient client, List<String> ids) {
    if (ids.size() == 1) {
      return ids;
    }
    Map<String, List<String>> tasks = new LinkedHashMap<>();
    for (String id : ids) {
      try {
        tasks.put(id, predecessors(client.get("/v1/tasks/" + Urls.encode(id))));
      } catch (ClientException e) {
        if (ExitCode.of(e) == ExitCode.NO_QUORUM || ExitCode.of(e) == ExitCode.TIMED_OUT) {
          throw e;
        }
        tasks.put(id, List.of()); // the retry of this task reports what is wrong with it
      }
    }
    return RetryOrder.of(tasks);
  }

  private static List<String> predecessors(JsonNode task) {
    return task.path("after").valueStream().map(JsonNode::asText).toList();
  }
}
