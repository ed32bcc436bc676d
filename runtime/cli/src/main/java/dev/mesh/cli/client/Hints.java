package dev.mesh.cli.client;

import dev.mesh.protocols.ShellWords;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Leads the commands that messages suggest to the mesh that the user has named. A peer does not
 * know how it was reached, so its {@code 'mesh status'} alone would ask the default address.
 */
public final class Hints {
  /** Leaves out {@code mesh forget}, which must be sent to another peer. */
  private static final Pattern COMMAND =
      Pattern.compile(
          "(?<='|: )mesh (status|peers|workers|tasks?|retry(?= )|skip|cancel|discard|resume|schedule show|schedule run|drain|leave|upgrade|consensus evidence|consensus unpin|kv usage|token add|token list|trust status|trust list)(?=[ ']|$)");

  private Hints() {}

  /**
   * Returns the options {@code --mesh} and {@code --keys} as the user gave them, each after a
   * space. Leaves out those that come from the environment.
   */
  static String address(CommandSpec command) {
    StringBuilder options = new StringBuilder();
    for (String name : List.of("--mesh", "--keys")) {
      OptionSpec given = command.commandLine().getParseResult().matchedOption(name);
      if (given != null) {
        String value = String.join(",", given.originalStringValues());
        options.append(' ').append(ShellWords.option(name, value));
      }
    }
    return options.toString();
  }

  /** Adds the {@link #address} to the commands in a message, unless they are the user's text. */
  public static String withAddress(CommandSpec command, String message) {
    String typed = String.join("\n", command.commandLine().getParseResult().originalArgs());
    return COMMAND
        .matcher(message)
        .replaceAll(it ->
            typed.contains(it.group()) ? "$0" : "$0" + Matcher.quoteReplacement(address(command)));
  }
}
