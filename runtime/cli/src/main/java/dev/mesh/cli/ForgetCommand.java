package dev.mesh.cli;

import dev.mesh.cli.client.ClientOptions;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code mesh forget}: continues without peers that will never return. */
@Command(
    name = "forget",
    description = {
      "When a majority of the peers is lost for good, continue without them. Name all lost peers at"
          + " once.",
      "The last writes may be lost; the answer names the affected Raft groups. A forgotten peer can only"
          + " return with a new, empty data folder."
    })
final class ForgetCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(arity = "1..*", paramLabel = "PEER", description = "Id of a lost peer.")
  private List<String> peers;

  @Override
  public void run() {
    mesh.print(mesh.operator().forget(peers));
  }
}
