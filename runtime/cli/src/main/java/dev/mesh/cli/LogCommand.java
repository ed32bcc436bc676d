package dev.mesh.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code mesh log}: reads the Raft logs that a peer has on disk. */
@Command(
    name = "log",
    description = "Read the Raft logs that a peer has on disk.",
    synopsisSubcommandLabel = "inspect",
    subcommands = LogInspectCommand.class)
final class LogCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "name an action: inspect");
  }
}
