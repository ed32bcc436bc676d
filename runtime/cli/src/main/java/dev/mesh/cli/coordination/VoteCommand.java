package dev.mesh.cli.coordination;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.client.MeshClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh vote}: casts one vote. */
@Command(
    name = "vote",
    mixinStandardHelpOptions = true,
    description = "Vote on a decision. A vote cannot be changed.")
public final class VoteCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(index = "0", paramLabel = "ID", description = "The decision.")
  private String id;

  @Parameters(index = "1", paramLabel = "yes|no", description = "Whether the voter approves.")
  private String choice;

  @Option(
      names = "--voter",
      paramLabel = "NAME",
      description = "The voter. Default: the first peer of --mesh that answers.")
  private String voter;

  @Override
  public void run() {
    if (!List.of("yes", "no").contains(choice)) {
      throw CliException.wrongUsage("'%s' is no vote; say yes or no".formatted(choice));
    }
    MeshClient client = mesh.client();
    // Always name the voter, so that a vote retried at another peer is counted only once.
    String name = voter == null ? client.get("/v1/health").path("peer").asText() : voter;
    ObjectNode vote =
        Console.MAPPER.createObjectNode().put("voter", name).put("approve", choice.equals("yes"));
    JsonNode decision = client.post(DecisionCommand.path(id) + "/votes", vote);
    mesh.print(decision, DecisionCommand.summary(decision));
  }
}
