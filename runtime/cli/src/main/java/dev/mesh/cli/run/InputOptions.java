package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.Terminal;
import dev.mesh.cli.run.Lines.Line;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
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
      description = "Run the command for each matching file, such as 'logs/**/*.gz'.")
  private String each;

  @Option(
      names = "--send",
      description =
          "With --each: send each file (up to 64 MiB) with its task. Use this if the peers cannot read the files. The command"
              + " gets the path of a temporary copy.")
  private boolean send;

  @Option(
      names = {"-a", "--arg-file"},
      paramLabel = "FILE",
      description = "Read the inputs from this file, not from standard input.")
  private String argFile;

  @Option(
      names = {"-0", "--null"},
      description = "Each input ends with a zero byte, as from 'find -print0'.")
  private boolean endsWithZero;

  @Option(
      names = {"-n", "--max-args"},
      paramLabel = "N",
      description = "Give up to N inputs to each command (1).")
  private Integer maxArgs;

  @Option(
      names = "-I",
      paramLabel = "TEXT",
      description =
          "Replace only TEXT with the input. Without -I, {} is the input, {.} the input without its"
              + " extension, {/} its file name, {//} its folder, {/.} its file name without the"
              + " extension, and {#} the number of the command.")
  private String marker;

  @Option(
      names = "--plain-braces",
      description = "Replace only {}. Without {}, the input becomes the last argument.")
  private boolean plainBraces;

  @Option(
      names = {"--workdir", "--wd"},
      paramLabel = "DIR",
      description = "Run the commands in this folder, not in the current one.")
  private String workdir;

  @Option(
      names = "--no-workdir",
      description = "Run the commands in the working folder of their peer.")
  private boolean noWorkdir;

  @Option(names = "--dry-run", description = "Print the commands and run nothing. Needs no peer.")
  private boolean dryRun;

  @Parameters(paramLabel = "CMD|FILE", description = "The command, or the file of tasks.")
  private List<String> arguments = List.of();

  /** Returns whether the user has given a command, a file or any of these options. */
  boolean areGiven() {
    return !arguments.isEmpty() || needsCommand() || dryRun;
  }

  boolean isDryRun() {
    return dryRun;
  }

  private boolean needsCommand() {
    return send
        || endsWithZero
        || plainBraces
        || noWorkdir
        || Stream.of(each, argFile, maxArgs, marker, workdir).anyMatch(Objects::nonNull);
  }

  /** Checks the options and opens the inputs. */
  Inputs open() {
    refuseIf(arguments.isEmpty(), "give a file of tasks, or a command after --");
    refuseIf(send && each == null, "--send needs files: give --each GLOB");
    if (!spec.commandLine().getParseResult().originalArgs().contains("--")) {
      refuseIf(
          arguments.size() > 1 || needsCommand(),
          "put -- before the command: mesh run --each GLOB -- CMD {}. A file of tasks takes none of"
              + " --each, -a, -0, -n, -I, --plain-braces, --workdir and --no-workdir");
      return Inputs.ofTasks(new Source(arguments.get(0)));
    }
    if (arguments.contains(":::") || arguments.contains("::::")) {
      warn("':::' is a word of the command here; pipe the inputs in, or give -a FILE");
    }
    Commands commands = commands();
    if (each == null) {
      return lines(commands);
    }
    refuseIf(argFile != null || endsWithZero, "--each reads no list; leave out -a and -0");
    Glob glob = Glob.find(each, this::warn);
    return new Inputs(() -> commands.forEach(glob.files()), true);
  }

  private Commands commands() {
    int most = maxArgs == null ? 1 : maxArgs;
    refuseIf(most < 0, "-n is %d; give 0 or more".formatted(most));
    refuseIf(send && most != 1, "--send carries one file for each command; leave out -n");
    refuseIf("".equals(marker), "-I is empty; give the text to replace, such as {}");
    refuseIf("".equals(workdir), "--workdir is empty; name a folder");
    refuseIf(
        noWorkdir && workdir != null, "--workdir and --no-workdir exclude each other; give one");
    refuseIf(plainBraces && marker != null, "-I and --plain-braces exclude each other; give one");
    return new Commands(template(), Optional.ofNullable(workdir), noWorkdir || send, most, send);
  }

  private Template template() {
    if (marker != null) {
      return Template.withMarker(arguments, marker);
    }
    return plainBraces ? Template.plain(arguments) : Template.of(arguments);
  }

  private Inputs lines(Commands commands) {
    if (argFile == null && Terminal.isStdin()) {
      throw CliException.wrongUsage(
          "there is no input: pipe lines in, as in 'ls | mesh run -- CMD {}', or use -a FILE or --each GLOB");
    }
    Source list = argFile == null ? Source.STANDARD_INPUT : new Source(argFile);
    ListCheck check = new ListCheck(this::warn);
    return new Inputs(
        () -> commands.forEach(read(list, check).map(Line::text)), list.isRepeatable());
  }

  private Stream<Line> read(Source list, ListCheck check) {
    return endsWithZero
        ? list.read(Lines::endedByZero)
        : list.read(Lines::ofText).peek(check::check);
  }

  private void warn(String warning) {
    Console.of(spec).report("mesh: " + warning);
  }

  private void refuseIf(boolean isWrong, String message) {
    if (isWrong) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
