package dev.mesh.cli.coordination;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.Reply;
import dev.mesh.wire.DecisionJson;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh vote}: casts one vote. */
@Command(name = "vote", description = "Vote on a decision. A vote cannot be changed.")
public final class VoteCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(index = "0", paramLabel = "ID", description = "The decision.")
  private String id;

  @Parameters(index = "1", paramLabel = "yes|no", description = "Whether the voter approves.")
  private String choice;

  @Option(
      names = "--voter",
      paramLabel = "NAME",
      description =
          "The voter. Default: the token's name, or else the first peer of --mesh that answers.")
  private String voter;

  @Override
  public void run() {
    if (!List.of("yes", "no").contains(choice)) {
      throw CliException.wrongUsage("'%s' is no vote; say yes or no".formatted(choice));
    }
    Reply<DecisionJson.Decision> decision =
        new RemoteDecisions(mesh.client())
            .vote(id, Optional.ofNullable(voter), choice.equals("yes"));
    mesh.print(decision.json(), DecisionCommand.summary(decision.value()));
  }
}
