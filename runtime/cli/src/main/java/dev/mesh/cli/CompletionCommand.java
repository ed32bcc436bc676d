package dev.mesh.cli;

import dev.mesh.cli.client.Console;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code mesh completion}: prints a script that completes commands and options in bash and zsh. */
@Command(
    name = "completion",
    description = "Print a completion script. In bash or zsh, run: source <(mesh completion)")
final class CompletionCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    Console.of(spec).print(AutoComplete.bash("mesh", spec.root().commandLine()));
  }
}
