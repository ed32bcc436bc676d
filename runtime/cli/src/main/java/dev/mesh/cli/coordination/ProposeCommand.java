package dev.mesh.cli.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh propose}: puts a question to the vote. */
@Command(
    name = "propose",
    mixinStandardHelpOptions = true,
    description =
        "Put a question to the vote of peers or agents, and print the id of the decision.")
public final class ProposeCommand implements Runnable {
  @Mixin private ClientOptions mesh;

  @Parameters(paramLabel = "BODY", description = "The question: any text, or JSON.")
  private String body;

  @Option(
      names = "--id",
      description = "The id of the decision. With an id, the proposal can safely be repeated.")
  private String id;

  @Option(
      names = "--type",
      description =
          "The type of the decision, such as task_assignment. It selects the handler that runs if the decision is approved.")
  private String type;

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
  private Double threshold;

  @Option(
      names = "--deadline",
      paramLabel = "TIME",
      description = "The end of the vote: a time, or a duration from now (5m).")
  private String deadline;

  @Option(
      names = "--protocol",
      description =
          "raft (the default); pbft, which withstands lying peers; or gossip, which needs no majority.")
  private String protocol;

  @Override
  public void run() {
    ObjectNode proposal =
        Console.MAPPER.createObjectNode().put("body", body).put("id", id).put("type", type);
    proposal.put("threshold", threshold).put("deadline", deadline).put("protocol", protocol);
    voters.forEach(voter -> proposal.withArray("voters").add(voter));
    JsonNode decision =
        mesh.client().writeForJson("POST", "/v1/decisions", proposal.toString().getBytes(UTF_8));
    mesh.print(decision, decision.path("id").asText());
  }
}
