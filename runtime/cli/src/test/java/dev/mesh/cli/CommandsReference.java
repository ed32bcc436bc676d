package dev.mesh.cli;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import java.lang.reflect.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Renders the help of all visible commands, with the options that they share only once. */
final class CommandsReference {
  /** The headings of the shared options, by the class that declares these options. */
  private static final Map<String, String> SHARED =
      Map.of(
          "BenchOptions", "Benchmark options",
          "CertificateOptions", "Certificate options",
          "ClientOptions", "Client options",
          "PeerOptions", "Peer options",
          "RepairOptions", "Repair options",
          "TurnOptions", "Key and tenant options");

  private CommandsReference() {}

  static String render(CommandLine root) {
    List<CommandSpec> commands = below(root.getCommandSpec()).toList();
    List<String> blocks = new ArrayList<>();
    commands.forEach(it -> blocks.addAll(section(it)));
    Map<String, Set<String>> sharedRows = new TreeMap<>();
    for (OptionSpec option : commands.stream().flatMap(CommandsReference::options).toList()) {
      sharedHeading(option)
          .ifPresent(
              it -> sharedRows.computeIfAbsent(it, any -> new LinkedHashSet<>()).add(row(option)));
    }
    sharedRows.forEach((heading, rows) -> blocks.add("### " + heading + "\n\n" + table(rows)));
    return String.join("\n\n", blocks);
  }

  private static List<String> section(CommandSpec command) {
    List<String> rows =
        Stream.concat(
                arguments(command), options(command).filter(it -> sharedHeading(it).isEmpty()))
            .map(CommandsReference::row)
            .toList();
    String shared =
        options(command)
            .flatMap(it -> sharedHeading(it).stream())
            .distinct()
            .sorted()
            .map(it -> it.toLowerCase(Locale.ROOT))
            .map(it -> "[%s](#%s)".formatted(it, it.replace(' ', '-')))
            .collect(joining(" and the "));
    return Stream.of(
            "### " + command.qualifiedName(),
            prose(command.usageMessage().description()),
            synopsis(command),
            rows.isEmpty() ? "" : table(rows),
            shared.isEmpty() ? "" : "Takes the " + shared + ".",
            prose(command.usageMessage().footer()))
        .filter(it -> !it.isEmpty())
        .toList();
  }

  private static Optional<String> sharedHeading(OptionSpec option) {
    return option.userObject() instanceof Member member
        ? Optional.ofNullable(SHARED.get(member.getDeclaringClass().getSimpleName()))
        : Optional.empty();
  }

  private static String table(Collection<String> rows) {
    return Markdown.table(List.copyOf(rows), "Option", "Meaning");
  }

  /** Returns the usage as a block of code; nothing if it would only repeat the command's name. */
  private static String synopsis(CommandSpec command) {
    String[] custom = command.usageMessage().customSynopsis();
    if (custom.length > 0) {
      return Stream.of(custom).map(it -> "    " + it.strip()).collect(joining("\n"));
    }
    String needed =
        Stream.concat(options(command).filter(ArgSpec::required), arguments(command))
            .map(it -> " " + usage(it))
            .collect(joining());
    return needed.isEmpty() ? "" : "    " + command.qualifiedName() + needed;
  }

  private static String row(ArgSpec argument) {
    boolean repeats = argument.isOption() && argument.isMultiValue();
    return Markdown.row(
        Markdown.code(argument.isOption() ? usage(argument) : argument.paramLabel())
            + (repeats ? " (repeats)" : ""),
        prose(argument.description()));
  }

  /** Returns an option or an argument as the help shows it, such as {@code --wait=DURATION}. */
  private static String usage(ArgSpec argument) {
    Help help = new Help(argument.command(), Help.defaultColorScheme(Help.Ansi.OFF));
    String names = argument instanceof OptionSpec option ? String.join(", ", option.names()) : "";
    return names
        + help.parameterLabelRenderer().renderParameterLabel(argument, Help.Ansi.OFF, List.of());
  }

  /** Joins the lines of a help text, each of which picocli takes as a format. */
  private static String prose(String[] lines) {
    return Markdown.text(String.join(" ", lines).replace("%n", " ").replace("%%", "%").strip());
  }

  /** Returns the options in the order of their names, because reflection promises no order. */
  private static Stream<OptionSpec> options(CommandSpec command) {
    return command.options().stream()
        .filter(it -> !it.hidden() && !it.usageHelp() && !it.versionHelp())
        .sorted(comparing(OptionSpec::longestName));
  }

  private static Stream<ArgSpec> arguments(CommandSpec command) {
    return command.positionalParameters().stream()
        .filter(it -> !it.hidden())
        .map(ArgSpec.class::cast);
  }

  /** Returns the visible commands below a command, in the order of their names. */
  private static Stream<CommandSpec> below(CommandSpec parent) {
    return new TreeMap<>(parent.subcommands())
        .values().stream()
            .map(CommandLine::getCommandSpec)
            .filter(it -> !it.usageMessage().hidden())
            .flatMap(it -> Stream.concat(Stream.of(it), below(it)));
  }
}
