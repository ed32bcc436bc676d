package dev.mesh.cli.operations;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Upgrade;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh upgrade}: shows the feature level and the peers' builds, and holds the level. */
@Command(
    name = "upgrade",
    description = {
      "Show the feature level of the mesh and the build of each peer.",
      "The level rises by itself, and for good, once all peers run a build with a higher level."
    })
public final class UpgradeCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Option(
      names = "--hold",
      description = "Keep the level from rising, so that peers can go back to the earlier build.")
  private boolean hold;

  @Option(names = "--release", description = "End the hold.")
  private boolean release;

  @Override
  public void run() {
    if (hold && release) {
      throw CliException.wrongUsage("--hold and --release contradict each other; give one of them");
    }
    Reply<Upgrade> answer =
        hold || release ? mesh.operator().holdLevel(hold) : mesh.operator().upgrade();
    Upgrade upgrade = answer.value();
    Table peers = new Table("peer", "build", "levels");
    upgrade.peers().forEach(it -> peers.row(it.id(), it.build().orElse("-"), levels(it)));
    String table = String.join("\n", peers.lines());
    mesh.print(
        answer.json(),
        "level %s: %s\n\n%s"
            .formatted(upgrade.level(), mesh.withAddress(upgrade.message()), table));
  }

  private static String levels(Upgrade.Peer peer) {
    String max = peer.maxLevel().map(String::valueOf).orElse("-");
    return peer.minLevel().equals(peer.maxLevel()) ? max : peer.minLevel().orElse(1) + " to " + max;
  }
}
