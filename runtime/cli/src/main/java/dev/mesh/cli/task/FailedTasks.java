package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Finds the failed tasks that the mesh still keeps. */
public final class FailedTasks {
  private static final int PAGE_SIZE = 500;

  private FailedTasks() {}

  /**
   * Returns the ids of the failed tasks that match, in the {@link RetryOrder}.
   *
   * @param group the task group to search; null to search all tasks
   */
  public static List<String> list(MeshClient client, String group, Predicate<JsonNode> matches) {
    String query =
        "/v1/tasks?status=failed&limit="
            + PAGE_SIZE
            + (group == null ? "" : "&group=" + Urls.encode(group));
    Map<String, List<String>> failed = new LinkedHashMap<>();
    String last = "";
    JsonNode page;
    do {
      page = client.get(query + (last.isEmpty() ? "" : "&after=" + Urls.encode(last)));
      for (JsonNode task : page) {
        last = task.path("id").asText();
        if (matches.test(task)) {
          failed.put(last, predecessors(task));
        }
      }
    } while (page.size() == PAGE_SIZE);
    return RetryOrder.of(failed);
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
