package dev.mesh.cli.bench;

import dev.mesh.cli.bench.gossip.BenchGossipCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mesh bench}: measures parts of the mesh on this machine, always with new data. */
@Command(
    name = "bench",
    description = "Measure a part of the mesh on this machine.",
    synopsisSubcommandLabel =
        "(journal | raft | pbft | tasks | shapes | auction | loops | backlog | locks | memory | restart | gossip)",
    subcommands = {
      BenchJournalCommand.class,
      BenchRaftCommand.class,
      BenchPbftCommand.class,
      BenchTasksCommand.class,
      BenchShapesCommand.class,
      BenchAuctionCommand.class,
      BenchLoopsCommand.class,
      BenchBacklogCommand.class,
      BenchLocksCommand.class,
      BenchMemoryCommand.class,
      BenchRestartCommand.class,
      BenchGossipCommand.class,
      BenchPeerCommand.class
    })
final class BenchCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "name a benchmark: journal, raft, pbft, tasks, shapes, auction, loops, backlog, locks, memory, restart or gossip");
  }
}
