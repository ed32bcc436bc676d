package dev.mesh.cli.coordination;

import dev.mesh.cli.client.ClientOptions;
import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.Reply;
import dev.mesh.protocols.Bytes;
import dev.mesh.wire.DecisionJson;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh propose}: puts a question to the vote. */
@Command(
    name = "propose",
    description =
        "Put a question to the vote of peers or agents, and print the id of the decision.")
public final class ProposeCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "BODY", description = "The question: any text, or JSON.")
  private String body;

  @Option(
      names = "--id",
      description = "The id of the decision. With an id, the proposal can safely be repeated.")
  private Optional<String> id = Optional.empty();

  @Option(
      names = "--type",
      description =
          "The type of the decision, such as task_assignment. It selects the handler that runs if the decision is approved.")
  private Optional<String> type = Optional.empty();

  @Option(
      names = "--voters",
      split = ",",
      paramLabel = "NAME",
      description = "The voters: names of agents or ids of peers. Default: all peers.")
  private List<String> voters = new ArrayList<>();

  @Option(
      names = "--threshold",
      paramLabel = "SHARE",
      description = "The share of the voters that must approve (0.67).")
  private Optional<Double> threshold = Optional.empty();

  @Option(
      names = "--deadline",
      paramLabel = "TIME",
      description = "The end of the vote: a time, or a duration from now (5m).")
  private Optional<String> deadline = Optional.empty();

  @Option(
      names = "--protocol",
      description =
          "raft (the default); pbft, which withstands lying peers; or gossip, which needs no majority.")
  private Optional<String> protocol = Optional.empty();

  @Override
  public void run() {
    DecisionJson.Proposal proposal =
        new DecisionJson.Proposal(
            id, type, Bytes.utf8(body), voters, threshold, deadline, protocol);
    Reply<DecisionJson.Decision> decision = new RemoteDecisions(mesh.client()).propose(proposal);
    mesh.print(decision.json(), decision.value().id());
  }
}
