package dev.mesh.cli.operations;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Table;
import dev.mesh.cli.client.TaskText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mesh upgrade}: shows the feature level and the peers' builds, and holds the level. */
@Command(
    name = "upgrade",
    mixinStandardHelpOptions = true,
    description = {
      "Show the feature level of the mesh and the build of each peer.",
      "The level rises by itself, and for good, once all peers run a build with a higher level."
    })
public final class UpgradeCommand implements Runnable {
  private static final String HOLD = "/v1/upgrade/hold";

  @Mixin private ClientOptions mesh;

  @Option(
      names = "--hold",
      description = "Keep the level from rising, so that peers can go back to the earlier build.")
  private boolean hold;

  @Option(names = "--release", description = "End the hold.")
  private boolean release;

  @Override
  public void run() {
    JsonNode upgrade = request();
    Table peers = new Table("peer", "build", "levels");
    for (JsonNode peer : upgrade.path("peers")) {
      peers.row(peer.path("id").asText(), TaskText.orDash(peer.path("build")), levels(peer));
    }
    mesh.print(
        upgrade,
        "level %s: %s\n\n%s"
            .formatted(
                upgrade.path("level"),
                mesh.withAddress(upgrade.path("message").asText()),
                String.join("\n", peers.lines())));
  }

  private JsonNode request() {
    if (hold && release) {
      throw CliException.wrongUsage("--hold and --release contradict each other; give one of them");
    } else if (hold) {
      return mesh.client().post(HOLD, Console.MAPPER.createObjectNode());
    }
    return release ? mesh.client().delete(HOLD) : mesh.client().get("/v1/upgrade");
  }

  private static String levels(JsonNode peer) {
    JsonNode min = peer.path("minLevel");
    JsonNode max = peer.path("maxLevel");
    return min.equals(max) ? TaskText.orDash(max) : min + " to " + max;
  }
}
