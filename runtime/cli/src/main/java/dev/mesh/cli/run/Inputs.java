package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.InputLine;
import dev.mesh.cli.client.Terminal;
import dev.mesh.http.api.Problem;
import dev.mesh.http.json.TaskJson;
import dev.mesh.persistence.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The inputs of {@code mesh run}, and a task for each. Creates tasks lazily. Not thread-safe. */
final class Inputs implements AutoCloseable {
  /**
   * An input with its task.
   *
   * @param name the input line or the path of the input file; for a task read from a file, the file
   *     name and line number
   * @param fileToSend the file that travels with the task, for {@code --send}
   */
  record Input(String name, ObjectNode task, Optional<Path> fileToSend) {
    Input(String name, ObjectNode task) {
      this(name, task, Optional.empty());
    }
  }

  private static final String PLACEHOLDER = "{}";
  private static final String STANDARD_INPUT = "standard input";

  private final Stream<Input> inputs;
  private final OptionalInt count;

  private Inputs(Stream<Input> inputs, OptionalInt count) {
    this.inputs = inputs;
    this.count = count;
  }

  /** Returns tasks that run the command, one for each line of standard input that is not blank. */
  static Inputs commandForEachLine(List<String> command) {
    if (Terminal.isStdin()) {
      throw CliException.wrongUsage(
          "there is no input: pipe lines in, as in 'ls | mesh run -- CMD {}', or use --each GLOB");
    }
    return new Inputs(
        lines(System.in, STANDARD_INPUT)
            .map(line -> new Input(line.text(), exec(command, line.text()))),
        OptionalInt.empty());
  }

  /**
   * Returns tasks that run the command, one for each matching file, ordered by path.
   *
   * @param sent whether the files are sent with their tasks. If so, the peer that runs a task adds
   *     the path of its copy to the command; otherwise the file's absolute path is added here
   */
  static Inputs commandForEachFile(List<String> command, String glob, boolean sent) {
    List<String> files = Glob.files(glob);
    if (files.isEmpty()) {
      throw CliException.wrongUsage("--each '%s' matches no file".formatted(glob));
    }
    return new Inputs(
        files.stream()
            .map(
                file ->
                    sent
                        ? new Input(file, exec(command), Optional.of(Path.of(file)))
                        : new Input(file, exec(command, file))),
        OptionalInt.of(files.size()));
  }

  /**
   * Reads one task from each line of a file. Checks all lines before the first task runs. This
   * early check is skipped for a pipe and for standard input ({@code -}), which can be read only
   * once.
   */
  static Inputs file(String name) {
    if (name.equals("-")) {
      return new Inputs(tasks(System.in, STANDARD_INPUT), OptionalInt.empty());
    }
    try {
      if (Files.exists(Path.of(name)) && !Files.isRegularFile(Path.of(name))) {
        return open(name, OptionalInt.empty());
      }
      int count;
      try (Inputs first = open(name, OptionalInt.empty())) {
        count = first.inputs.mapToInt(input -> 1).sum(); // reads and checks each line
      }
      return open(name, OptionalInt.of(count));
    } catch (NoSuchFileException e) {
      throw CliException.wrongUsage("there is no file '%s'".formatted(name));
    } catch (IOException | UncheckedIOException e) {
      throw CliException.wrongUsage("cannot read '%s': %s".formatted(name, Failures.describe(e)));
    }
  }

  private static Inputs open(String name, OptionalInt count) throws IOException {
    InputStream file = Files.newInputStream(Path.of(name));
    return new Inputs(tasks(file, name).onClose(() -> close(file)), count);
  }

  private static Stream<Input> tasks(InputStream in, String name) {
    return lines(in, name).map(line -> new Input(line.place(), parse(line)));
  }

  /** Returns the lines that are not blank. */
  private static Stream<Line> lines(InputStream in, String name) {
    return InputLine.allOf(in)
        .map(line -> Line.of(name + ":" + line.number(), line))
        .filter(line -> !line.text().isBlank());
  }

  private record Line(String place, String text) {
    static Line of(String place, InputLine line) {
      String problem = ": this line is not UTF-8; convert the input, for example with iconv";
      return new Line(
          place, line.text().orElseThrow(() -> CliException.wrongUsage(place + problem)));
    }
  }

  /** Returns the tasks. Each task gets an id, and is then passed to {@code prepare}. */
  Iterator<ObjectNode> tasks(Consumer<Input> prepare) {
    return inputs
        .map(
            input -> {
              addId(input.task());
              prepare.accept(input);
              return input.task();
            })
        .iterator();
  }

  /** Returns the number of inputs, if it is known. */
  OptionalInt count() {
    return count;
  }

  @Override
  public void close() {
    inputs.close();
  }

  private static void close(InputStream file) {
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void addId(ObjectNode task) {
    if (!task.hasNonNull("id")) {
      task.put("id", UUID.randomUUID().toString());
    }
  }

  /** Replaces {@code {}} in the command with the input. Without {@code {}}, appends the input. */
  private static ObjectNode exec(List<String> command, String input) {
    List<String> words = new ArrayList<>();
    command.forEach(word -> words.add(word.replace(PLACEHOLDER, input)));
    if (words.equals(command)) {
      words.add(input);
    }
    return exec(words);
  }

  private static ObjectNode exec(List<String> words) {
    ObjectNode task = Console.MAPPER.createObjectNode().put("kind", "exec");
    words.forEach(task.putObject("payload").putArray("command")::add);
    return task;
  }

  private static ObjectNode parse(Line line) {
    try {
      return TaskJson.checked(line.text());
    } catch (Problem e) {
      throw CliException.wrongUsage(line.place() + ": " + e.getMessage());
    }
  }
}
