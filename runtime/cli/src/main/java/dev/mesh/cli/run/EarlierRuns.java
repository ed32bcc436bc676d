package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.ClientException;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.task.json.NewTask;
import dev.mesh.wire.JsonFields;
import java.util.Optional;

/**
 * Lets a file of tasks with ids run twice. Each run puts its tasks into a new group, so the mesh
 * takes a repeated task for a different one. Such a task is submitted again with the group that it
 * got first. The mesh then compares all other fields, and answers with the task that it has.
 */
final class EarlierRuns {
  private final MeshClient client;
  private final Console console;
  private final String runGroup;
  private final OpenInputs inputs;
  private boolean hasTold;

  EarlierRuns(MeshClient client, Console console, String runGroup, OpenInputs inputs) {
    this.client = client;
    this.console = console;
    this.runGroup = runGroup;
    this.inputs = inputs;
  }

  /** Gives a task the group of the stored task with its id. Returns whether that changes it. */
  boolean rejoin(ObjectNode task) {
    if (!JsonFields.text(task, "group").equals(Optional.of(runGroup))) {
      return false;
    }
    String id = NewTask.idOf(task);
    Optional<String> group;
    try {
      group = new RemoteMesh(client).describe(id).group();
    } catch (ClientException e) {
      if (ExitCode.of(e) != ExitCode.FAILED) {
        throw e;
      }
      return false; // the task has just been deleted
    }

    if (group.filter(runGroup::equals).isPresent()) {
      return false;
    }
    group.ifPresentOrElse(name -> task.put("group", name), () -> task.remove("group"));
    inputs.regroup(id, group);
    if (!hasTold) {
      hasTold = true;
      console.report(
          "mesh: the mesh already has task %s; tasks whose ids it knows do not run again"
              .formatted(id));
    }
    return true;
  }
}
