package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.cli.task.FailedTasks;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Urls;
import java.util.List;
import java.util.stream.Stream;

/** The failed tasks that {@code --failed} and {@code --failed-ids} select. */
final class FailedSelection {
  private final MeshClient client;
  private final List<String> groups;

  /** The named tasks that have failed, without those in the groups. */
  private final List<JsonNode> named;

  FailedSelection(MeshClient client, List<String> groups, List<String> ids) {
    this.client = client;
    this.groups = groups.stream().distinct().toList();
    this.named =
        ids.stream()
            .distinct()
            .map(id -> client.get("/v1/tasks/" + Urls.encode(id)))
            .filter(task -> TaskText.status(task).equals("failed"))
            .filter(task -> !groups.contains(task.path("group").asText()))
            .toList();
  }

  /**
   * Counts the tasks.
   *
   * @throws CliException if there is none
   */
  int count() {
    int count = named.size() + groups.stream().mapToInt(this::count).sum();
    if (count == 0) {
      throw new CliException(
          ExitCode.FAILED,
          groups.isEmpty()
              ? "none of these tasks has failed"
              : "there is no failed task in the group '%s'".formatted(String.join("', '", groups)));
    }
    return count;
  }

  private int count(String group) {
    try {
      return client.get("/v1/groups/" + Urls.encode(group)).path("failed").asInt();
    } catch (ClientException e) {
      if (e.reason() != ClientException.Reason.NOT_FOUND) {
        throw e;
      }
      return 0;
    }
  }

  /** Lists the ids while they are consumed, predecessors first. */
  Stream<String> ids() {
    Stream<JsonNode> tasks = named.stream();
    for (String group : groups) {
      tasks = Stream.concat(tasks, FailedTasks.list(client, group));
    }
    return FailedTasks.ordered(tasks);
  }
}
