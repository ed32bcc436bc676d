package dev.mesh.cli.run;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.RawText;
import dev.mesh.failures.Failures;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * A file that {@code mesh run} reads.
 *
 * @param name {@link RawText}; {@code -} is standard input
 */
record Source(String name) {
  static final Source STANDARD_INPUT = new Source("-");

  /** Returns whether the file can be read twice, which a pipe cannot. */
  boolean isRepeatable() {
    return !equals(STANDARD_INPUT) && Files.isRegularFile(RawText.path(name));
  }

  /**
   * Opens the file. Closing the returned stream closes the file.
   *
   * @param reader gets the content, and the name for messages
   */
  <T> Stream<T> read(BiFunction<InputStream, String, Stream<T>> reader) {
    if (equals(STANDARD_INPUT)) {
      return reader.apply(System.in, "standard input");
    }
    try {
      InputStream file = Files.newInputStream(RawText.path(name));
      return reader.apply(file, name).onClose(() -> close(file));
    } catch (NoSuchFileException e) {
      throw CliException.wrongUsage("there is no file '%s'".formatted(name));
    } catch (IOException e) {
      throw CliException.wrongUsage("cannot read '%s': %s".formatted(name, Failures.describe(e)));
    }
  }

  private static void close(InputStream file) {
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
