package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Finds the failed tasks that the mesh still keeps. */
final class FailedTasks {
  private static final int PAGE_SIZE = 500;

  private FailedTasks() {}

  /**
   * Returns the ids of the failed tasks that match.
   *
   * @param group the task group to search; null to search all tasks
   */
  static List<String> list(MeshClient client, String group, Predicate<JsonNode> matches) {
    String query =
        "/v1/tasks?status=failed&limit="
            + PAGE_SIZE
            + (group == null ? "" : "&group=" + Urls.encode(group));
    List<String> failed = new ArrayList<>();
    String last = "";
    JsonNode page;
    do {
      page = client.get(query + (last.isEmpty() ? "" : "&after=" + Urls.encode(last)));
      for (JsonNode task : page) {
        last = task.path("id").asText();
        if (matches.test(task)) {
          failed.add(last);
        }
      }
    } while (page.size() == PAGE_SIZE);
    return failed;
  }
}
