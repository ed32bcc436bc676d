package dev.mesh.cli.run;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The options of {@code mesh run} that say what the inputs are, and which command they get. */
final class InputOptions {
  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Option(
      names = "--each",
      paramLabel = "GLOB",
      description = "Run the command for each matching file, such as 'logs/**.gz'.")
  private String each;

  @Option(
      names = "--send",
      description =
          "With --each: send each file (up to 64 MiB) with its task. Use this if the peers cannot read the files. The command"
              + " gets the path of a temporary copy.")
  private boolean send;

  @Parameters(paramLabel = "CMD|FILE", description = "The command, or the file of tasks.")
  private List<String> arguments = List.of();

  /** Returns whether the user has given a command, a file or any of these options. */
  boolean areGiven() {
    return !arguments.isEmpty() || each != null;
  }

  /** Checks the options and opens the inputs. */
  Inputs open() {
    boolean command = spec.commandLine().getParseResult().originalArgs().contains("--");
    if (arguments.isEmpty()) {
      throw wrongUsage("give a file of tasks, or a command after --");
    } else if (send && each == null) {
      throw wrongUsage("--send needs files: give --each GLOB");
    }
    if (command) {
      return each == null
          ? Inputs.commandForEachLine(arguments)
          : Inputs.commandForEachFile(arguments, each, send);
    }
    if (arguments.size() > 1 || each != null) {
      throw wrongUsage("put -- before the command: mesh run --each GLOB -- CMD {}");
    }
    return Inputs.file(arguments.get(0));
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
