package dev.mesh.cli.task;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.TaskText;
import dev.mesh.client.Urls;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh cancel ID}: cancels a task. */
@Command(
    name = "cancel",
    mixinStandardHelpOptions = true,
    description = "Cancel a task that has not ended.")
public final class CancelCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Override
  public Integer call() {
    JsonNode task = mesh.client().delete("/v1/tasks/" + Urls.encode(id));
    boolean cancelled = TaskText.status(task).equals("cancelled");
    if (cancelled || mesh.json()) {
      mesh.print(task, "cancelled " + id);
    }
    if (!cancelled) {
      mesh.console()
          .report("mesh: task %s has already ended: %s".formatted(id, TaskText.status(task)));
    }
    return cancelled ? ExitCode.DONE : ExitCode.FAILED;
  }
}
