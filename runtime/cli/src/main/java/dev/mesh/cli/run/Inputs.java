package dev.mesh.cli.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The inputs of {@code mesh run}, and a task for each. Creates tasks lazily. Not thread-safe.
 *
 * <p>{@link Lines} splits lists and files of tasks, and {@link Glob} finds files. {@link Commands}
 * and {@link TaskLine} make the tasks.
 */
final class Inputs implements AutoCloseable {
  /**
   * An input with its task.
   *
   * @param number the position of the task in the run, from 1
   * @param name the input line or the path of the input file; for a task read from a file, the file
   *     name and line number
   * @param description makes the {@link #commandLine}
   * @param fileToSend the file that travels with the task, for {@code --send}
   */
  record Input(
      long number,
      String name,
      ObjectNode task,
      Supplier<String> description,
      Optional<Path> fileToSend) {
    /** Returns the command as a shell reads it, or the JSON of a task that was read from a file. */
    String commandLine() {
      return description.get();
    }
  }

  private final Supplier<Stream<Input>> opener;
  private final boolean isRepeatable;
  private LongPredicate isSkipped = number -> false;
  private OptionalInt count = OptionalInt.empty();
  private Stream<Input> opened = Stream.empty();

  /**
   * @param isRepeatable whether the inputs can be read twice. If so, all are checked and counted
   *     before the first task runs
   */
  Inputs(Supplier<Stream<Input>> opener, boolean isRepeatable) {
    this.opener = opener;
    this.isRepeatable = isRepeatable;
    if (isRepeatable) {
      count = checkAndCount();
    } else {
      opened = opener.get();
    }
  }

  /** Reads one task from each line of a file. */
  static Inputs ofTasks(Source file) {
    return new Inputs(() -> readTasks(file), file.isRepeatable());
  }

  private static Stream<Input> readTasks(Source file) {
    AtomicLong number = new AtomicLong();
    return file.read(Lines::ofText)
        .map(line ->
            new Input(
                number.incrementAndGet(),
                line.place(),
                TaskLine.parse(line),
                () -> TaskLine.parse(line).toString(),
                Optional.empty()));
  }

  private OptionalInt checkAndCount() {
    try (Stream<Input> all = opener.get()) {
      return OptionalInt.of(all.mapToInt(input -> isSkipped.test(input.number()) ? 0 : 1).sum());
    }
  }

  /** Leaves out the inputs with these numbers. The other inputs keep their numbers. */
  void skip(LongPredicate isDone) {
    isSkipped = isDone;
    if (isRepeatable) {
      count = checkAndCount();
    }
  }

  /** Returns the tasks. Each task gets an id, and is then passed to {@code prepare}. */
  Iterator<ObjectNode> tasks(Consumer<Input> prepare) {
    return remaining().map(Inputs::withId).peek(prepare).map(Input::task).iterator();
  }

  private static Input withId(Input input) {
    if (!input.task().hasNonNull("id")) {
      input.task().put("id", UUID.randomUUID().toString());
    }
    return input;
  }

  /** Prints what would run, until the inputs end or nobody reads the output any more. */
  void print(Console console, boolean asJson) {
    remaining()
        .takeWhile(input -> !console.isClosed())
        .forEach(input -> console.print(asJson, input.task(), input.commandLine()));
  }

  private Stream<Input> remaining() {
    if (isRepeatable) {
      opened = opener.get();
    }
    return opened.filter(input -> !isSkipped.test(input.number()));
  }

  /** Returns the number of tasks, if it is known. */
  OptionalInt count() {
    return count;
  }

  @Override
  public void close() {
    opened.close();
  }
}
