package dev.mesh.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mesh consensus}: changes the members and the leader of a replication group. */
@Command(
    name = "consensus",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "(leaders | transfer | unpin | prefer | add | remove | evidence)",
    description = {
      "Change the members or the leader of a Raft group. 'mesh status' lists the Raft groups.",
      "A choice of leaders lasts. The mesh keeps moving replicas to where its hash ring assigns them,"
          + " so it will undo a change of members that contradicts the ring."
    })
final class ConsensusCommand implements Runnable {
  private static final String GROUP =
      "Number of the Raft group, or the name that an application gave it.";
  private static final String PEER = "Id of the peer.";

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "name an action: leaders, transfer, unpin, prefer, add, remove or evidence");
  }

  @Command(
      name = "transfer",
      mixinStandardHelpOptions = true,
      description = "Make a voter the leader of a Raft group, and pin the group to that voter.")
  int transfer(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return change(mesh, group, "transfer", "to", peer);
  }

  @Command(
      name = "unpin",
      mixinStandardHelpOptions = true,
      description = "Undo a transfer: let the mesh choose the leader of a Raft group again.")
  void unpin(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group) {
    mesh.printMessage(mesh.client().delete("/v1/consensus/" + Urls.encode(group) + "/transfer"));
  }

  @Command(
      name = "prefer",
      mixinStandardHelpOptions = true,
      description = "Prefer the peers of a zone as the leaders of all Raft groups.")
  void prefer(
      @Mixin ClientOptions mesh,
      @Parameters(
              paramLabel = "ZONE",
              arity = "0..1",
              description = "The zone, as in 'mesh up --zone'.")
          String zone,
      @Option(names = "--undo", description = "Prefer no zone.") boolean undo) {
    if (undo == (zone != null)) {
      throw CliException.wrongUsage("give either a zone or --undo");
    }
    String path = "/v1/consensus/leaders/zone";
    mesh.printMessage(
        undo
            ? mesh.client().delete(path)
            : mesh.client().put(path, Console.MAPPER.createObjectNode().put("zone", zone)));
  }

  @Command(
      name = "leaders",
      mixinStandardHelpOptions = true,
      description =
          "Show the preferred zone, the pinned Raft groups, and the peers that leaders avoid.")
  void leaders(@Mixin ClientOptions mesh) {
    JsonNode policy = mesh.client().get("/v1/consensus/leaders");
    List<String> lines = new ArrayList<>();
    lines.add("preferred zone: " + policy.path("preferredZone").asText("none"));
    for (JsonNode pin : policy.path("pinned")) {
      lines.add(
          "pinned: Raft group %s to %s%s"
              .formatted(
                  pin.path("group").asText(),
                  pin.path("peer").asText(),
                  pin.path("suspended").asBoolean()
                      ? " (suspended while that peer is avoided)"
                      : ""));
    }
    policy.path("avoided").forEach(it -> lines.add("avoided: " + it.path("message").asText()));
    mesh.print(policy, String.join("\n", lines));
  }

  @Command(
      name = "add",
      mixinStandardHelpOptions = true,
      description = "Make a peer a voter of a Raft group, as soon as its log has caught up.")
  int add(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return change(mesh, group, "members", "add", peer);
  }

  @Command(
      name = "remove",
      mixinStandardHelpOptions = true,
      description = "Remove a peer from a Raft group.")
  int remove(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return change(mesh, group, "members", "remove", peer);
  }

  @Command(
      name = "evidence",
      mixinStandardHelpOptions = true,
      description = "List the peers that were caught lying in pBFT. --json includes the proofs.")
  void evidence(@Mixin ClientOptions mesh) {
    JsonNode all = mesh.client().get("/v1/consensus/evidence");
    if (mesh.json()) {
      all.forEach(mesh.console()::print);
      return;
    }
    String[] columns = {"time", "accused", "kind", "reporter", "verified", "detail"};
    Table table = new Table(columns);
    all.forEach(it -> table.row(Stream.of(columns).map(name -> it.path(name).asText()).toArray()));
    mesh.console()
        .print(all.isEmpty() ? "no evidence against any peer" : String.join("\n", table.lines()));
  }

  private static int change(
      ClientOptions mesh, String group, String route, String field, String peer) {
    ObjectNode body = Console.MAPPER.createObjectNode().put(field, peer);
    JsonNode answer = mesh.client().post("/v1/consensus/" + Urls.encode(group) + "/" + route, body);
    mesh.printMessage(answer);
    return answer.path("outcome").asText().equals("learner") ? ExitCode.TIMED_OUT : ExitCode.DONE;
  }
}
