package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.RawText;
import dev.mesh.cli.run.Inputs.Input;
import dev.mesh.protocols.ShellWords;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the {@code exec} tasks for lines or file names.
 *
 * @param workdir the folder that the user has chosen; it may have replacement strings
 * @param usesPeersFolder whether the default is the peer's folder instead of the current one
 * @param maxArgs the most inputs for one command; 0 uses up one input and passes none
 * @param sendsFiles whether each input is a file that travels with its task
 */
record Commands(
    Template template,
    Optional<String> workdir,
    boolean usesPeersFolder,
    int maxArgs,
    boolean sendsFiles) {
  /** A command takes no further input once its inputs have this size. xargs has the same limit. */
  private static final int MAX_BYTES = 128 * 1024;

  /** The quotes and the comma around an input in the payload. */
  private static final int JSON_BYTES = 3;

  /** Names that a shell does not take for a program unless they are in quotes. */
  private static final Pattern SHELL_SYNTAX =
      Pattern.compile(
          "\\w+=[\\w@%+:,./=-]*|case|coproc|do|done|elif|else|esac|fi|for|function|if|in|select|then|time|until|while");

  /** Returns each task as soon as its inputs have arrived. */
  Stream<Input> forEach(Stream<String> inputs) {
    Iterator<String> rest = inputs.iterator();
    AtomicLong number = new AtomicLong();
    return Stream.generate(() -> take(rest))
        .takeWhile(group -> !group.isEmpty())
        .map(group -> input(group, number.incrementAndGet()))
        .onClose(inputs::close);
  }

  private List<String> take(Iterator<String> inputs) {
    List<String> group = new ArrayList<>();
    int bytes = 0;
    while (group.size() < Math.max(maxArgs, 1) && bytes < MAX_BYTES && inputs.hasNext()) {
      String input = inputs.next();
      group.add(input);
      bytes += RawText.bytes(input).length + JSON_BYTES;
    }
    return group;
  }

  private Input input(List<String> group, long number) {
    List<String> words = template.fill(maxArgs == 0 ? List.of() : group, number);
    if (words.isEmpty()) {
      throw CliException.wrongUsage("with -n 0, the command needs a program; name one after --");
    }
    Optional<String> folder = workdir.map(name -> folder(name, group, number));
    ObjectNode task = Console.MAPPER.createObjectNode().put("kind", "exec");
    ObjectNode payload = task.putObject("payload");
    ArrayNode command = payload.putArray("command");
    (sendsFiles ? template.fillForCopy(group.get(0), number) : words)
        .forEach(word -> command.add(RawText.json(word)));
    if (folder.isPresent() || !usesPeersFolder) {
      payload.set("cwd", RawText.json(folder.orElse(RawText.absolute("."))));
    }
    return new Input(
        number,
        String.join(" ", group),
        task,
        () -> commandLine(words, folder),
        sendsFiles ? Optional.of(RawText.path(group.get(0))) : Optional.empty());
  }

  private static String folder(String name, List<String> group, long number) {
    List<String> filled = Template.ofName(name).fill(group, number);
    if (filled.size() > 1) {
      throw CliException.wrongUsage(
          "--workdir '%s' would name a folder for each input; leave out -n".formatted(name));
    }
    return RawText.absolute(filled.get(0));
  }

  private static String commandLine(List<String> words, Optional<String> folder) {
    String program = words.get(0);
    boolean looksLikeSyntax = SHELL_SYNTAX.matcher(program).matches();
    String line =
        Stream.concat(
                Stream.of(looksLikeSyntax ? "'" + program + "'" : quote(program)),
                words.stream().skip(1).map(Commands::quote))
            .collect(Collectors.joining(" "));
    return folder.map(it -> "(cd %s && %s)".formatted(quote(it), line)).orElse(line);
  }

  private static String quote(String word) {
    return ShellWords.quote(RawText.bytes(word));
  }
}
