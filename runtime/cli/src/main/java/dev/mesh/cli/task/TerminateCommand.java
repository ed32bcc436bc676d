package dev.mesh.cli.task;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.task.data.TaskRepair;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code mesh terminate ID}: ends a task without its undos. */
@Command(
    name = "terminate",
    description =
        "End an open or a stuck task and its attached descendants at once, and undo nothing. Lists the skipped undos, and asks first.")
public final class TerminateCommand implements Runnable {
  @Mixin private ClientOptions mesh;
  @Mixin private RepairOptions task;

  @Override
  public void run() {
    task.repair(mesh, TaskRepair.terminate());
  }
}
