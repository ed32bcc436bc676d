package dev.mesh.cli.operations;

import dev.mesh.cli.client.ClientOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh discard ID}: takes out a task that has stopped its ledger. */
@Command(
    name = "discard",
    description = {
      "Take out a task on which a rule of the program has failed, so that all other tasks go on.",
      "The task fails, and loses its payload and its steps. 'mesh status' names such a task."
    })
public final class DiscardCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "ID", description = "The task's id.")
  private String id;

  @Override
  public void run() {
    mesh.print(mesh.operator().discard(id));
  }
}
