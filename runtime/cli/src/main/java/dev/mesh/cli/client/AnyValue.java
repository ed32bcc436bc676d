package dev.mesh.cli.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Stack;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * Lets an option of texts take a name that begins like another option, such as the id {@code -h1}.
 * Picocli refuses such a value even after {@code =}.
 */
public final class AnyValue implements IParameterConsumer {
  @Override
  public void consumeParameters(Stack<String> args, ArgSpec option, CommandSpec command) {
    if (args.isEmpty()
        || (args.peek().startsWith("--") && command.findOption(args.peek()) != null)) {
      throw new ParameterException(
          command.commandLine(), ((OptionSpec) option).longestName() + " needs a value");
    }
    String value = args.pop();
    if (!option.isMultiValue()) {
      option.setValue(value);
      return;
    }
    List<String> values = new ArrayList<>(option.<List<String>>getValue());
    values.addAll(
        option.splitRegex().isEmpty()
            ? List.of(value)
            : List.of(value.split(option.splitRegex(), -1)));
    option.setValue(values);
  }
}
