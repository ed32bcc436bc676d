package dev.mesh.task.builtin;

import dev.mesh.failures.Failures;
import dev.mesh.persistence.FileTrees;
import dev.mesh.protocols.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A new folder for one command. Names pass through URIs here, because only these carry any bytes to
 * and from a {@link Path} in every locale.
 */
record TemporaryFolder(Path path) implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TemporaryFolder.class);

  static TemporaryFolder create(String prefix) throws IOException {
    return new TemporaryFolder(Files.createTempDirectory(prefix));
  }

  Path resolve(Bytes name) {
    String escaped = HexFormat.of().withPrefix("%").formatHex(name.toArray());
    return path.resolve(Path.of(URI.create("file:///" + escaped)).getFileName());
  }

  /** Returns the bytes of an absolute path. */
  static Bytes bytesOf(Path path) {
    String escaped = path.toUri().getRawPath().replace("+", "%2B");
    return Bytes.wrap(
        URLDecoder.decode(escaped, StandardCharsets.ISO_8859_1)
            .getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Deletes the folder with its contents. A failure is only logged: the command has run. */
  @Override
  public void close() {
    try {
      FileTrees.delete(path);
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("Cannot delete the folder {} of a command: {}", path, Failures.describe(e));
    }
  }
}
