package dev.mesh.surface;

import dev.mesh.cli.Main;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Reads the lines of {@code commands.txt} from picocli's model of the command line. */
final class Commands {
  private Commands() {}

  static Set<String> offered() throws ReflectiveOperationException {
    Method model = Main.class.getDeclaredMethod("commandLine", String[].class);
    model.setAccessible(true);
    Set<String> lines = new TreeSet<>();
    add("mesh", ((CommandLine) model.invoke(null, (Object) new String[0])).getCommandSpec(), lines);
    return lines;
  }

  private static void add(String name, CommandSpec command, Set<String> lines) {
    if (command.usageMessage().hidden()) {
      return;
    }
    lines.add(name);
    for (OptionSpec option : command.options()) {
      for (String flag : option.names()) {
        String arity = option.arity().min() == 0 ? " [VALUE]" : " VALUE";
        add(name + " | option " + flag, option.arity().max() == 0 ? "" : arity, option, lines);
      }
    }
    command
        .positionalParameters()
        .forEach(it -> add(name + " | argument " + it.index(), " x" + it.arity(), it, lines));
    command.subcommands().forEach((sub, it) -> add(name + " " + sub, it.getCommandSpec(), lines));
  }

  private static void add(String subject, String value, ArgSpec argument, Set<String> lines) {
    lines.add(subject + value + (argument.required() ? " required" : ""));
    if (argument.isMultiValue()) {
      lines.add(subject + " repeats");
    }
    if (!argument.splitRegex().isEmpty()) {
      lines.add(subject + " splits at " + argument.splitRegex());
    }
    argument.command().interpolateVariables(false); // a default may name an environment variable
    String preset = argument.defaultValue();
    argument.command().interpolateVariables(true);
    if (preset != null && !preset.isEmpty()) {
      lines.add(subject + " default " + preset);
    }
    if (argument.completionCandidates() != null) {
      argument.completionCandidates().forEach(choice -> lines.add(subject + " choice " + choice));
    }
  }
}
