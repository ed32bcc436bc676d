package dev.mesh.cli;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ClientOptions;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Table;
import dev.mesh.client.Reply;
import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Leaders;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
      description = "Make a voter the leader of a Raft group, and pin the group to that voter.")
  int transfer(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return report(mesh, mesh.operator().transfer(group, peer));
  }

  @Command(
      name = "unpin",
      description = "Undo a transfer: let the mesh choose the leader of a Raft group again.")
  void unpin(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group) {
    mesh.print(mesh.operator().unpin(group));
  }

  @Command(
      name = "prefer",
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
    mesh.print(mesh.operator().preferZone(Optional.ofNullable(zone)));
  }

  @Command(
      name = "leaders",
      description =
          "Show the preferred zone, the pinned Raft groups, and the peers that leaders avoid.")
  void leaders(@Mixin ClientOptions mesh) {
    Reply<Leaders> answer = mesh.operator().leaders();
    Leaders policy = answer.value();
    List<String> lines = new ArrayList<>();
    lines.add("preferred zone: " + policy.preferredZone().orElse("none"));
    for (Leaders.Pin pin : policy.pinned()) {
      String note = pin.suspended() ? " (suspended while that peer is avoided)" : "";
      lines.add("pinned: Raft group %s to %s%s".formatted(pin.group(), pin.peer(), note));
    }
    policy.avoided().forEach(it -> lines.add("avoided: " + it.message()));
    mesh.print(answer.json(), String.join("\n", lines));
  }

  @Command(
      name = "add",
      description = "Make a peer a voter of a Raft group, as soon as its log has caught up.")
  int add(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return report(mesh, mesh.operator().add(group, peer));
  }

  @Command(name = "remove", description = "Remove a peer from a Raft group.")
  int remove(
      @Mixin ClientOptions mesh,
      @Parameters(paramLabel = "GROUP", description = GROUP) String group,
      @Parameters(paramLabel = "PEER", description = PEER) String peer) {
    return report(mesh, mesh.operator().remove(group, peer));
  }

  @Command(
      name = "evidence",
      description = "List the peers that were caught lying in pBFT. --json includes the proofs.")
  void evidence(@Mixin ClientOptions mesh) {
    List<Reply<GroupInfo.Evidence>> all = mesh.operator().evidence();
    if (all.isEmpty() && !mesh.json()) {
      mesh.console().print("no evidence against any peer");
      return;
    }
    mesh.print(
        all,
        new Table("time", "accused", "kind", "reporter", "verified", "detail"),
        it ->
            List.of(it.time(), it.accused(), it.kind(), it.reporter(), it.verified(), it.detail()));
  }

  private static int report(ClientOptions mesh, Reply<Done.GroupChange> change) {
    mesh.print(change);
    return change.value().outcome().equals("learner") ? ExitCode.TIMED_OUT : ExitCode.DONE;
  }
}
