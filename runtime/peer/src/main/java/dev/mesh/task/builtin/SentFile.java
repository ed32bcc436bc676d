package dev.mesh.task.builtin;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.failures.Failures;
import dev.mesh.memory.KeyValue;
import dev.mesh.memory.Memory;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.PermanentFailure;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * A file that the submitter has attached to a task. Its chunks are in a namespace of the shared
 * memory, under the keys 0, 1, 2 and so on. This peer copies them into a temporary folder, which
 * {@link #close} deletes.
 */
final class SentFile implements AutoCloseable {
  private final TemporaryFolder folder;
  private final Path path;

  private SentFile(TemporaryFolder folder, Bytes name) {
    this.folder = folder;
    this.path = folder.resolve(name);
  }

  /**
   * Copies the file to this peer.
   *
   * @param file {@code {"name", "namespace", "chunks"}}
   * @param memory returns a namespace of the shared memory
   */
  static SentFile fetch(JsonNode file, Function<String, Memory> memory) throws IOException {
    Bytes rawName = ExecPayload.word(file.path("name"), "the name of the file");
    String name = rawName.asUtf8();
    if (name.isEmpty() || name.contains("/") || name.equals(".") || name.equals("..")) {
      throw new PermanentFailure("'" + name + "' is not the name of a file");
    }
    SentFile sent = new SentFile(TemporaryFolder.create("mesh-file-"), rawName);
    try (OutputStream out = Files.newOutputStream(sent.path)) {
      Memory chunks = memory.apply(file.path("namespace").asText());
      for (int i = 0; i < file.path("chunks").asInt(); i++) {
        out.write(read(chunks, Integer.toString(i), name));
      }
    } catch (IOException | RuntimeException e) {
      sent.close();
      throw e;
    }
    return sent;
  }

  private static byte[] read(Memory chunks, String key, String name) throws IOException {
    try {
      Optional<KeyValue> chunk = chunks.get(key).toCompletableFuture().join();
      return chunk
          .orElseThrow(() ->
              new PermanentFailure("the mesh no longer has the file '" + name + "'; send it again"))
          .value()
          .toArray();
    } catch (CompletionException e) {
      throw new IOException("cannot fetch the file '" + name + "': " + Failures.describe(e), e);
    }
  }

  Bytes path() {
    return TemporaryFolder.bytesOf(path);
  }

  /** Deletes the folder, with everything that the command has left there. */
  @Override
  public void close() {
    folder.close();
  }
}
