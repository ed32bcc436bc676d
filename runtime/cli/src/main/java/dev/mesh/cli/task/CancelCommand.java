package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.Reply;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TaskView;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh cancel ID}: cancels a task. */
@Command(
    name = "cancel",
    description =
        "Cancel a task that has not ended, or a failed workflow, which then cleans up. An exact task ends when its work is undone.")
public final class CancelCommand implements Callable<Integer> {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Option(
      names = "--if-open",
      description =
          "Leave an ended task as it is, and exit with 0. A failed workflow can then be retried.")
  private boolean ifOpen;

  @Override
  public Integer call() {
    Reply<TaskView> task = ifOpen ? mesh.tasks().cancelIfOpen(id) : mesh.tasks().cancel(id);
    TaskStatus status = task.value().status();
    if (!status.terminal()) {
      mesh.print(task.json(), "stopping " + id);
      return ExitCode.DONE;
    }
    boolean cancelled = status == TaskStatus.CANCELLED;
    if (cancelled || mesh.json()) {
      mesh.print(task.json(), "cancelled " + id);
    }
    if (task.value().isStuck()) {
      mesh.console()
          .report(
              "mesh: task %s is stuck in its undos; retry it, supply an outcome, or terminate it"
                  .formatted(id));
    } else if (!cancelled) {
      mesh.console().report("mesh: task %s has already ended: %s".formatted(id, status.text()));
    }
    return (cancelled || ifOpen) ? ExitCode.DONE : ExitCode.FAILED;
  }
}
