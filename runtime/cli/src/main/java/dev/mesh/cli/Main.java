package dev.mesh.cli;

import dev.mesh.cli.client.Arguments;
import dev.mesh.cli.client.ByteWriter;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Hints;
import dev.mesh.cli.client.OnSignal;
import dev.mesh.cli.client.PlainText;
import dev.mesh.cli.client.Terminal;
import dev.mesh.cli.coordination.DecisionCommand;
import dev.mesh.cli.coordination.LockCommand;
import dev.mesh.cli.coordination.LocksCommand;
import dev.mesh.cli.coordination.ProposeCommand;
import dev.mesh.cli.coordination.VoteCommand;
import dev.mesh.cli.operations.BackupCommand;
import dev.mesh.cli.operations.DiscardCommand;
import dev.mesh.cli.operations.DoctorCommand;
import dev.mesh.cli.operations.RestoreCommand;
import dev.mesh.cli.operations.UnsealCommand;
import dev.mesh.cli.operations.UpgradeCommand;
import dev.mesh.cli.operations.WorkersCommand;
import dev.mesh.cli.run.RunCommand;
import dev.mesh.cli.security.KeysCommand;
import dev.mesh.cli.security.QuotaCommand;
import dev.mesh.cli.security.TokenCommand;
import dev.mesh.cli.security.TrustCommand;
import dev.mesh.cli.start.DevCommand;
import dev.mesh.cli.start.NewCommand;
import dev.mesh.cli.start.PrepareCommand;
import dev.mesh.cli.task.CancelCommand;
import dev.mesh.cli.task.ExportCommand;
import dev.mesh.cli.task.HistoryCommand;
import dev.mesh.cli.task.LimitsCommand;
import dev.mesh.cli.task.PauseCommand;
import dev.mesh.cli.task.RepairCommand;
import dev.mesh.cli.task.RetentionCommand;
import dev.mesh.cli.task.RetryCommand;
import dev.mesh.cli.task.ScheduleCommand;
import dev.mesh.cli.task.SerialCommand;
import dev.mesh.cli.task.SignalCommand;
import dev.mesh.cli.task.StreamCommand;
import dev.mesh.cli.task.SubmitCommand;
import dev.mesh.cli.task.TaskCommand;
import dev.mesh.cli.task.TaskGroupCommand;
import dev.mesh.cli.task.TasksCommand;
import dev.mesh.cli.task.TerminateCommand;
import dev.mesh.client.ClientException;
import dev.mesh.client.Release;
import dev.mesh.failures.Failures;
import dev.mesh.protocols.DurationText;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The top-level command {@code mesh}. It lists the subcommands and turns their failures into exit
 * codes.
 *
 * <p>To add a command, write a class with picocli's {@code @Command} and list it in {@link
 * #COMMANDS}. A command that sends requests to a peer has a {@code @Mixin} {@link
 * dev.mesh.cli.client.ClientOptions}, which provides {@code --mesh}, {@code --json}, a client and
 * the console; {@link DrainCommand} is a short example. To fail, throw a {@link CliException} with
 * an {@link ExitCode}.
 */
@Command(
    name = "mesh",
    versionProvider = Main.Version.class,
    description = "Run tasks on a mesh of equal peers, without losing any task.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "",
      "Environment: MESH_URL (HTTP address of a peer, or several separated by commas), MESH_HTTP_TOKEN"
          + " (your token), MESH_KEYS (key file for a secure mesh), MESH_JAVA_OPTS (options for the JVM).",
      "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 no quorum or no peer reachable, 4 timed out,"
          + " 5 some tasks failed."
    })
public final class Main implements Runnable {
  private static final List<Class<?>> COMMANDS =
      Stream.of(
              inOwnJar("demo.DemoCommand"),
              inOwnJar("demo.DemoPeer"),
              NewCommand.class,
              UpCommand.class,
              DevCommand.class,
              RunCommand.class,
              SubmitCommand.class,
              TaskCommand.class,
              TasksCommand.class,
              CancelCommand.class,
              RetryCommand.class,
              SignalCommand.class,
              StreamCommand.class,
              HistoryCommand.class,
              ExportCommand.class,
              RepairCommand.class,
              TerminateCommand.class,
              RetentionCommand.class,
              ScheduleCommand.class,
              TaskGroupCommand.class,
              PauseCommand.class,
              PauseCommand.Resume.class,
              LimitsCommand.class,
              SerialCommand.class,
              SerialCommand.Skip.class,
              SerialCommand.Tenants.class,
              KvCommand.class,
              LockCommand.class,
              LocksCommand.class,
              ProposeCommand.class,
              VoteCommand.class,
              DecisionCommand.class,
              PeersCommand.class,
              WorkersCommand.class,
              EventsCommand.class,
              StatusCommand.class,
              ConsensusCommand.class,
              DrainCommand.class,
              LeaveCommand.class,
              ForgetCommand.class,
              DiscardCommand.class,
              UpgradeCommand.class,
              DoctorCommand.class,
              PrepareCommand.class,
              BackupCommand.class,
              UnsealCommand.class,
              RestoreCommand.class,
              inOwnJar("migrate.MigrateCommand"),
              KeysCommand.class,
              TokenCommand.class,
              QuotaCommand.class,
              TrustCommand.class,
              McpCommand.class,
              LogCommand.class,
              inOwnJar("bench.BenchCommand"),
              CompletionCommand.class,
              HelpCommand.class)
          .filter(Objects::nonNull)
          .toList();

  @Spec private CommandSpec spec;

  /** Returns a command that has a jar of its own; null if an installation has left that jar out. */
  private static Class<?> inOwnJar(String name) {
    try {
      return Class.forName("dev.mesh.cli." + name, false, Main.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      return null;
    }
  }

  /** Runs one command and ends the process with its exit code. */
  public static void main(String[] args) {
    if (System.getProperty("logback.configurationFile") == null) { // no custom configuration
      DefaultLogging.enable();
    }
    // Turns off picocli's support for Groovy and java.sql, which is unused and slows the start.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*");
    if (args.length > 0 && args[0].equals("up")) {
      // By default, Java and Pekko each keep a name's old address for 30 s.
      System.getProperties().putIfAbsent("sun.net.inetaddr.ttl", "10");
      Preloading.start();
    }
    PrintWriter err = new ByteWriter(System.err);
    try {
      exit(execute(new ByteWriter(System.out), err, Arguments.recover(args)));
    } catch (CliException e) {
      err.println("mesh: " + PlainText.of(e.getMessage()));
      exit(ExitCode.of(e));
    }
  }

  /**
   * Ends the process. The JVM would wait 300 ms for the thread of an HTTP client, which is blocked
   * in native code.
   */
  private static void exit(int code) {
    if (!OnSignal.isProcessEnding()) { // after a signal, a hook may still send requests
      Thread.getAllStackTraces().keySet().stream()
          .filter(it -> it.getName().matches("HttpClient-\\d+-SelectorManager"))
          .forEach(Thread::interrupt);
    }
    System.exit(code);
  }

  /** Runs one command in this process and returns its exit code. */
  public static int execute(PrintWriter out, PrintWriter err, String... args) {
    return commandLine(args).setOut(out).setErr(err).execute(args);
  }

  /**
   * Returns the subcommands that picocli needs in order to parse {@code args}, usually just one.
   * Loading all subcommands would take longer than running a typical command.
   */
  private static List<Class<?>> commandsFor(String... args) {
    return COMMANDS.stream()
        .filter(it -> args.length > 0 && it.getAnnotation(Command.class).name().equals(args[0]))
        .filter(it -> it != HelpCommand.class && it != CompletionCommand.class)
        .findFirst()
        .map(List::<Class<?>>of)
        .orElse(COMMANDS);
  }

  static CommandLine commandLine(String... args) {
    CommandLine mesh = new CommandLine(new Main());
    commandsFor(args).forEach(mesh::addSubcommand);
    addHelpOptions(mesh);
    return mesh.setExpandAtFiles(false)
        .registerConverter(Duration.class, Main::parseDuration)
        .setColorScheme(CommandLine.Help.defaultColorScheme(Terminal.ansi()))
        .setParameterExceptionHandler(Main::reportWrongUsage)
        .setExecutionExceptionHandler(Main::reportFailure);
  }

  /** Gives a command, and all commands below it, the options --help and --version. */
  private static void addHelpOptions(CommandLine command) {
    if (!command.getCommandSpec().helpCommand()) {
      // A mixin of its own: picocli takes the standard one for the first arguments of a method.
      command
          .getCommandSpec()
          .addMixin("help", CommandSpec.create().mixinStandardHelpOptions(true));
    }
    command.getSubcommands().values().forEach(Main::addHelpOptions);
  }

  private static Duration parseDuration(String text) {
    return DurationText.parse(text)
        .orElseThrow(() ->
            new CommandLine.TypeConversionException(
                "'%s' is not a duration like 30s, 1m30s or PT30S".formatted(text)));
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "name a command");
  }

  private static int reportWrongUsage(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    PrintWriter err = command.getErr();
    Console.of(command.getCommandSpec()).report("mesh: " + e.getMessage());
    if (command.getCommand() instanceof RunCommand
        && e instanceof CommandLine.UnmatchedArgumentException
        && !List.of(args).contains("--")) {
      err.println("Put -- before the command, as in: ls | mesh run -- wc -l");
    } else {
      CommandLine.UnmatchedArgumentException.printSuggestions(e, err);
    }
    err.println("Try '" + command.getCommandSpec().qualifiedName() + " --help'.");
    return ExitCode.WRONG_USAGE;
  }

  private static int reportFailure(
      Exception e, CommandLine command, CommandLine.ParseResult parseResult) {
    CommandSpec spec = command.getCommandSpec();
    String message = e instanceof CliException ? e.getMessage() : Failures.describe(e);
    if (e instanceof ClientException) {
      message = Hints.withAddress(spec, e.getMessage());
    }
    Console.of(spec).report("mesh: " + message);
    return ExitCode.of(e);
  }

  /** Answers {@code --version}. */
  static final class Version implements CommandLine.IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"mesh " + Release.describe()};
    }
  }
}
