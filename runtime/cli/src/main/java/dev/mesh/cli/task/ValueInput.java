package dev.mesh.cli.task;

import dev.mesh.cli.client.CliException;
import dev.mesh.failures.Failures;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.wire.JsonFields;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the payloads and signals that options name. */
final class ValueInput {
  private ValueInput() {}

  /** Reads TEXT or @FILE; null stands for no bytes. */
  static Bytes of(String option, String given) {
    if (given == null) {
      return Bytes.EMPTY;
    }
    return given.startsWith("@")
        ? read(option + " " + given, Path.of(given.substring(1)))
        : Bytes.utf8(JsonFields.wellFormed(option.substring(2), given));
  }

  /** Reads a file or a pipe, but never more than a value can have. */
  static Bytes read(String words, Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] content = in.readNBytes(LargeValue.MAX_BYTES + 1);
      if (content.length > LargeValue.MAX_BYTES) {
        throw CliException.wrongUsage(
            "%s has more than %d bytes; store the file elsewhere, and send its name"
                .formatted(words, LargeValue.MAX_BYTES));
      }
      return Bytes.wrap(content);
    } catch (IOException e) {
      throw CliException.wrongUsage("cannot read %s: %s".formatted(words, Failures.describe(e)));
    }
  }
}
