package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.task.FailedTasks;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskStatus;
import java.util.List;
import java.util.stream.Stream;

/** The failed tasks that {@code --failed} and {@code --failed-ids} select. */
final class FailedSelection {
  private final RemoteMesh mesh;
  private final List<String> groups;

  /** The named tasks that have failed, without those in the groups. */
  private final List<TaskDetails> named;

  FailedSelection(MeshClient client, List<String> groups, List<String> ids) {
    this.mesh = new RemoteMesh(client);
    this.groups = groups.stream().distinct().toList();
    this.named =
        ids.stream()
            .distinct()
            .map(mesh::describe)
            .filter(task -> task.view().status() == TaskStatus.FAILED)
            .filter(task -> !groups.contains(task.group().orElse("")))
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
    return ClientException.unless("not-found", () -> mesh.group(group).failed()).orElse(0);
  }

  /** Lists the ids while they are consumed, predecessors first. */
  Stream<String> ids() {
    Stream<TaskDetails> tasks = named.stream();
    for (String group : groups) {
      tasks = Stream.concat(tasks, FailedTasks.list(mesh, group));
    }
    return FailedTasks.ordered(tasks);
  }
}
