package dev.mesh.cli;

import dev.mesh.cli.client.ClientOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh drain}: keeps new tasks away from a peer. */
@Command(
    name = "drain",
    description =
        "Keep new tasks and leaders away from a peer. It still finishes the tasks that it has.")
final class DrainCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "PEER", description = "Id or name of the peer.")
  private String peer;

  @Option(names = "--undo", description = "Give the peer new tasks again.")
  private boolean undo;

  @Override
  public void run() {
    mesh.print(mesh.operator().drain(peer, !undo));
  }
}
